"""Which files an upload of a folder leaves out, by the same rule as `braid put`."""

import os
import re
from collections.abc import Sequence
from contextlib import suppress
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

from braid import _text_files
from braid._globs import Rule, rule_of
from braid._warnings import warn
from braid.errors import InvalidArgumentError

_IGNORE_FILE = ".braidignore"
_GIT_IGNORE_FILE = ".gitignore"
# What the top of a Git repository has, and that of a working copy.
_MARKS_OF_TOP = (".git", ".lakefs_ref.yaml")
_UNFINISHED_DOWNLOAD = re.compile(r"\.braid-[0-9a-fA-F]{16}\.part")
_NAMED_ENTRIES = 5


class _Rules:
    """The rules of one ignore file. The last one that matches decides."""

    def __init__(self, rules: Sequence[Rule]) -> None:
        self._rules = rules[::-1]
        self._expressions = {is_folder: self._joined(is_folder) for is_folder in (False, True)}

    def _joined(self, is_folder: bool) -> re.Pattern[bytes]:
        """Returns one expression with a group for each rule, which is much faster than to try them in turn."""
        each = (rule.expression if is_folder or not rule.only_folders else b"(?!)" for rule in self._rules)
        return re.compile(b"|".join(b"(?:%s)()" % expression for expression in each), re.DOTALL)

    def decisive(self, path: str, is_folder: bool) -> Rule | None:
        found = self._expressions[is_folder].fullmatch(os.fsencode(path))
        return self._rules[found.lastindex - 1] if found and found.lastindex else None


class _Match(NamedTuple):
    """An ignored file, or folder with its slash, and the ignore file as a message names it."""

    entry: str
    source: str


class Ignores:
    """The `.braidignore` files of a folder, each read when it first matters. Paths are relative, with slashes."""

    _name = _IGNORE_FILE

    def __init__(self, root: Path) -> None:
        self._root = root
        self._rules: dict[str, _Rules | None] = {}
        self._folders: dict[str, str | None] = {}

    def leaves_out(self, path: str, is_folder: bool) -> bool:
        is_unfinished = not is_folder and _UNFINISHED_DOWNLOAD.fullmatch(path.rpartition("/")[2])
        return bool(self.match(path, is_folder) or is_unfinished)

    def match(self, path: str, is_folder: bool) -> _Match | None:
        """Returns the outermost ignored folder around the path with its slash, or else the path if it is ignored."""
        around = ["", *accumulate(f"{name}/" for name in path.split("/")[:-1])]
        for depth, folder in enumerate(around[1:], 1):
            if folder not in self._folders:
                self._folders[folder] = self._source(around[:depth], folder[:-1], is_folder=True)
            if source := self._folders[folder]:
                return _Match(folder, source)
        return _Match(path, source) if (source := self._source(around, path, is_folder)) else None

    def _source(self, around: list[str], path: str, is_folder: bool) -> str | None:
        """Names the ignore file that leaves out a path, if one does. The nearest one with a match decides."""
        for folder in reversed(around):
            if folder not in self._rules:
                found = self._read(self._root / folder)
                self._rules[folder] = _Rules(found) if found else None
            if (rules := self._rules[folder]) and (rule := rules.decisive(path[len(folder) :], is_folder)):
                return None if rule.keeps else self._name
        return self._source_above(path, is_folder)

    def _source_above(self, path: str, is_folder: bool) -> str | None:
        """The folders above the uploaded one leave out nothing."""
        return None

    def _read(self, folder: Path) -> list[Rule]:
        """A fault is an error, because any file of the folder may be one to leave out."""
        if not _has_ignore_file(folder):
            return []
        file, rules = folder / _IGNORE_FILE, []
        try:
            lines = _lines_in(file)
        except (OSError, ValueError) as error:
            message = f"'{file}' cannot be read: {error}; nothing was uploaded, so repair or remove it"
            raise InvalidArgumentError(message, subject=str(file)) from None
        for number, line in enumerate(lines, 1):
            try:
                rules.append(rule_of(line))
            except ValueError as error:
                message = (
                    f"line {number} of '{file}' is an invalid pattern: {error}; nothing was uploaded, so correct it"
                )
                raise InvalidArgumentError(message, subject=str(file)) from None
        return [rule for rule in rules if rule]


class _Hints(Ignores):
    """The ignore files of one name, in a folder and above it. They lead only to a warning, so faults are passed over.

    Only what is inside the folder is matched, because whoever uploads an ignored folder has chosen it.
    """

    def __init__(self, root: Path, name: str, above: Sequence[Path]) -> None:
        super().__init__(root)
        self._name = name
        self._above = [
            (folder / name, root.relative_to(folder).as_posix(), _Rules(found))
            for folder in above
            if (found := self._read(folder))
        ]

    def _source_above(self, path: str, is_folder: bool) -> str | None:
        for file, way_down, rules in self._above:
            if rule := rules.decisive(f"{way_down}/{path}", is_folder):
                return None if rule.keeps else f"'{file}'"
        return None

    def _read(self, folder: Path) -> list[Rule]:
        rules = []
        with suppress(OSError, ValueError):
            for line in _lines_in(folder / self._name):
                with suppress(ValueError):
                    rules.append(rule_of(line))
        return [rule for rule in rules if rule]


def _hints_for(root: Path) -> list[_Hints]:
    """Looks up to the top of the project. Outside of one, a `.gitignore` above the folder means nothing."""
    above = list(root.parents)
    tops = (
        index for index, folder in enumerate(above) if any(os.path.lexists(folder / mark) for mark in _MARKS_OF_TOP)
    )
    in_project = above[: next(tops, -1) + 1]
    return [_Hints(root, _IGNORE_FILE, in_project or above), _Hints(root, _GIT_IGNORE_FILE, in_project)]


def warn_of_unwanted(root: Path, files: Sequence[str]) -> None:
    """Names the files of an upload that Git would not take, or an upload of a folder above.

    A `.braidignore` at the folder's top shows that someone has chosen.
    """
    if _has_ignore_file(root):
        return
    hints, own = _hints_for(root.resolve()), root / _IGNORE_FILE
    by_source: dict[str, list[str]] = {}
    for file in files:
        matches = (match for each in hints if (match := each.match(file, is_folder=False)))
        if ".git" not in file.lower().split("/") and (first := next(matches, None)):
            by_source.setdefault(first.source, []).append(first.entry)
    for source, matched in by_source.items():
        entries = sorted(set(matched))
        named = ", ".join(map(repr, entries[:_NAMED_ENTRIES]))
        more = f" and {len(entries) - _NAMED_ENTRIES:,} more" if len(entries) > _NAMED_ENTRIES else ""
        warn(
            f"the upload includes {len(matched):,} {'file' if len(matched) == 1 else 'files'} that {source} names: "
            f"{named}{more}. To leave them out, put them in '{own}'; an empty one ends this warning"
        )
    if any(file.startswith(".git/") for file in files):
        warn(f"the upload includes '.git/'. To leave it out, put it in '{own}'; an empty one ends this warning")


def _has_ignore_file(folder: Path) -> bool:
    file = folder / _IGNORE_FILE
    return os.path.islink(file) or (os.path.exists(file) and not os.path.isdir(file))


def _lines_in(file: Path) -> list[str]:
    # Reading a named pipe would wait for a writer.
    if not file.is_file():
        raise ValueError("it is not a file")
    try:
        return re.split("\r?\n", _text_files.decode(file.read_bytes()))
    except ValueError as error:
        raise ValueError(f"it {error}") from None
