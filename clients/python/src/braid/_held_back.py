"""Files that were ignored until a download changed the rules. They stay out of uploads until the user takes them in."""

import json
import os
import threading
from collections.abc import Iterator
from contextlib import suppress
from itertools import accumulate
from pathlib import Path

from braid import _ignores
from braid._own_files import HELD_BACK_FILE, OwnFiles, unfinished_beside
from braid.errors import InvalidArgumentError

_HEADING = (
    "# Braid uploads none of these files, because they were ignored until it changed a .braidignore.\n"
    "# Delete a line to take its file in.\n"
)

# A change of one ignore file is judged by the others. Each process has a lock, because a fork may copy a held one.
_locks: dict[int, threading.Lock] = {}


class HeldBack:
    """The lists in a folder, below it and above it, each read when it first matters."""

    def __init__(self, root: Path) -> None:
        self._root = root = root.resolve()
        self._above = [
            (folder, f"{root.relative_to(folder).as_posix()}/", listed)
            for folder in root.parents
            if (listed := _read(folder))
        ]
        self._lists: dict[str, set[str]] = {}

    def find_list(self, path: str) -> Path | None:
        """Returns the list that has a relative path, or a symlink on the way to it."""
        folders = ["", *accumulate(f"{name}/" for name in path.split("/")[:-1])]
        entries = [path, *(folder[:-1] for folder in folders[1:])]
        for folder in folders:
            if folder not in self._lists:
                self._lists[folder] = _read(self._root / folder)
            if (listed := self._lists[folder]) and any(entry[len(folder) :] in listed for entry in entries):
                return self._root / folder / HELD_BACK_FILE
        for above, way_down, listed in self._above:
            if any(way_down + entry in listed for entry in entries):
                return above / HELD_BACK_FILE
        return None


def replace_rules(file: Path, new: Path) -> None:
    """Renames `new` to an ignore file, once the files that this uncovers are on the list beside it."""
    folder = file.parent.resolve()
    with _locks.setdefault(os.getpid(), threading.Lock()):
        if is_uncovered := _ignores.uncovering(folder / file.name, new):
            entries = _entries(folder, "", OwnFiles(folder))
            if uncovered := {path for path, is_folder in entries if is_uncovered(path, is_folder)} - {file.name}:
                _write(folder, uncovered | _read(folder))
        new.replace(file)


def _entries(root: Path, prefix: str, own: OwnFiles) -> Iterator[tuple[str, bool]]:
    """Yields all but folders and own files, each with whether it leads to a folder."""
    with os.scandir(root / prefix) as found:
        entries = [(prefix + entry.name, entry.is_dir(follow_symlinks=False), entry.is_dir()) for entry in found]
    for path, is_folder, leads_to_folder in entries:
        if own.find(path, is_folder):
            continue
        if is_folder:
            # An upload cannot read such a folder either.
            with suppress(PermissionError, FileNotFoundError):
                yield from _entries(root, f"{path}/", own)
        else:
            yield path, leads_to_folder


def _read(folder: Path) -> set[str]:
    """A fault is an error, because any file may be one that the list holds back."""
    file, paths = folder / HELD_BACK_FILE, set()
    if not os.path.lexists(file) or os.path.isdir(file):
        return set()
    try:
        lines = _ignores.read_lines(file)
    except (OSError, ValueError) as error:
        raise InvalidArgumentError(f"'{file}' cannot be read: {error}; repair it", subject=str(file)) from None
    for number, line in enumerate(lines, 1):
        if line.strip() and not line.startswith("#"):
            path = None
            with suppress(ValueError):
                path = json.loads(line)
            if not isinstance(path, str):
                message = f"line {number} of '{file}' is not a path in double quotes: correct it"
                raise InvalidArgumentError(message, subject=str(file))
            paths.add(path)
    return paths


def _write(folder: Path, paths: set[str]) -> None:
    """The list must be on the disk before the rule is gone. A name that is not UTF-8 is never uploaded anyway."""
    names = sorted(path for path in paths if path.encode(errors="ignore").decode() == path)
    unfinished = unfinished_beside(folder / HELD_BACK_FILE)
    try:
        with unfinished.open("x", encoding="utf-8", newline="") as file:
            file.writelines([_HEADING, *(json.dumps(name, ensure_ascii=False) + "\n" for name in names)])
            file.flush()
            os.fsync(file.fileno())
        unfinished.replace(folder / HELD_BACK_FILE)
    finally:
        unfinished.unlink(missing_ok=True)
    if os.name == "posix":
        descriptor = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
