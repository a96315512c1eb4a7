"""Turns objects into local files. Every download passes through here."""

import os
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

from braid import _held_back
from braid._download import WHOLE_BYTES, Download
from braid._ignores import IGNORE_FILE
from braid._new_names import find_flaw
from braid._own_files import OwnFiles, unfinished_beside
from braid._resumed_saving import MIN_RESUMED_BYTES, fill, is_passing
from braid._unfinished import locate_unfinished, open_locked, remove_abandoned
from braid._warnings import Names, warn
from braid.errors import BraidError, ErasedError, InvalidArgumentError

# lakectl stores a symlink as an empty object with this metadata.
_SYMLINK_TARGET = "::lakefs::symlink-target"
_MOST_NAMED = 100


class _UnfitError(InvalidArgumentError):
    """An object cannot become a file here, which does not concern the other objects of its download."""


class Failures:
    """Holds back the errors of single objects until all others are transferred."""

    def __init__(self) -> None:
        self._named: list[BraidError] = []
        self._others = 0
        self._lock = threading.Lock()

    @contextmanager
    def noting(self) -> Iterator[None]:
        try:
            yield
        except (ErasedError, _UnfitError) as error:
            with self._lock:
                if len(self._named) < _MOST_NAMED:
                    self._named.append(error)
                else:
                    self._others += 1

    def raise_any(self) -> None:
        if not self._named:
            return
        message = "\n".join(sorted(map(str, self._named)) + ([f"and {self._others} more"] if self._others else []))
        if erased := [error.subject for error in self._named if isinstance(error, ErasedError)]:
            raise ErasedError(message, subject=min(erased), reason="erased")
        raise InvalidArgumentError(message, subject=min(error.subject for error in self._named))


class Folder:
    """The folder of a download. Ask it about each object before anything is written into that object's folders."""

    def __init__(self, root: Path, follows_links: bool) -> None:
        self._root, self._follows_links = root, follows_links
        self._own = OwnFiles(root)
        self._skipped = Names()

    def admits(self, name: str, path: str) -> bool:
        """Returns whether the object at a path is written under a relative name. Raises an error if it cannot be."""
        check_name(name, path)
        own = self._own.find(name, may_be_folder=path.endswith("/"), follows_link=self._follows_links)
        if own and own.is_folder:
            message = f"'{path}' was not saved, because '{self._root / own.entry}' is {own.what}: save it elsewhere"
            raise _UnfitError(message, subject=path)
        if own:
            self._skipped.add(path)
        return not own

    def warn_of_skipped(self) -> None:
        if self._skipped:
            warn(f"the download leaves out objects that would become Braid's own files: {self._skipped}")


def check_name(name: str, path: str) -> None:
    """Refuses a relative name that would lead out of its folder, or to the file of another path."""
    if find_flaw(name) or (os.sep != "/" and any(Path(part).name != part for part in name.split("/"))):
        raise _UnfitError(f"'{path}' cannot be the name of a file: move it, or read it", subject=path)


def save(source: Download, file: Path, received: Callable[[int], object]) -> None:
    """Writes an object to a file, which appears once all of it has been verified."""
    entry, unfinished = source.entry, unfinished_beside(file)
    if not entry.size and _SYMLINK_TARGET in entry.metadata:
        message = f"'{entry.path}' is a symlink, and no file: download its target '{entry.metadata[_SYMLINK_TARGET]}'"
        raise _UnfitError(message, subject=entry.path)
    if entry.size >= MIN_RESUMED_BYTES and _save_resumably(source, file, received):
        return
    try:
        with _created(unfinished) as output:
            _write(source, output, received)
        _keep(unfinished, file)
    except BaseException:
        with suppress(OSError):
            unfinished.unlink()
        raise


def _save_resumably(source: Download, file: Path, received: Callable[[int], object]) -> bool:
    """Goes on with an earlier download of the file. Returns `False` if the file cannot have one that stays."""
    unfinished = locate_unfinished(file)
    file.parent.mkdir(parents=True, exist_ok=True)
    if not (output := open_locked(unfinished)):
        return False
    # The lock must last until the file has lost its temporary name.
    with output:
        try:
            remove_abandoned(file.parent)
            fill(source, output, received)
            # A network file system may report a failed write only when a descriptor is closed.
            os.close(os.dup(output.fileno()))
            _keep(unfinished, file)
        except BaseException as error:
            if not is_passing(error):
                with suppress(OSError):
                    unfinished.unlink()
            raise
    return True


def _keep(unfinished: Path, file: Path) -> None:
    if file.name == IGNORE_FILE:
        _held_back.replace_rules(file, unfinished)
    else:
        unfinished.replace(file)


def _created(file: Path) -> IO[bytes]:
    try:
        return file.open("xb")
    except (FileNotFoundError, NotADirectoryError):
        file.parent.mkdir(parents=True, exist_ok=True)
        return file.open("xb")


def save_through(source: Download, file: Path, received: Callable[[int], object]) -> None:
    """Like `save`, but writes to the target of a link, and into a pipe or a device."""
    if file.exists() and not file.is_file():
        with file.open("wb") as output:
            _write(source, output, received)
    else:
        save(source, file.resolve(), received)


def _write(source: Download, output: IO[bytes], received: Callable[[int], object]) -> None:
    size = source.entry.size
    for chunk in [source.read()] if size <= WHOLE_BYTES else source.chunks(0, size):
        output.write(chunk)
        received(len(chunk))
