"""Saves and reads many files of the file system at once."""

import os
import threading
from collections.abc import Callable, Iterable, Iterator
from copy import copy
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from braid import _saving
from braid._connection import Connection
from braid._download import WHOLE_BYTES, Download
from braid._fs_callbacks import TransferCallbacks
from braid._limit import Limit, weight_of
from braid._own_files import refuse_own
from braid._parallel import in_order
from braid._paths import Location
from braid._states import LostStateError

# Their sizes are not known in advance, so there are fewer than for the small files of a folder.
_PARALLEL_READS = 64


class LocalTarget(NamedTuple):
    """A file or a directory, under the name that the caller knows, and where it is saved."""

    name: str
    at: Location
    file: Any


class ByteRange(NamedTuple):
    """The bounds of a slice."""

    start: int | None
    end: int | None

    def read_from(self, download: Download) -> bytes:
        start, end, _step = slice(self.start, self.end).indices(download.entry.size)
        return download.read(start, end)


def admit_copies(
    copies: Iterable[tuple[str, Any]], named: set[str], destination: str | list[Any], failures: _saving.Failures
) -> list[tuple[str, Any]]:
    """Returns the names and local files that a download may write. It refuses before anything is written."""
    folder = _saving.Folder(Path(destination), follows_links=True) if isinstance(destination, str) else None
    pairs = []
    for name, file in copies:
        inside = file[len(str(destination).rstrip("/")) + 1 :].removesuffix("/") if folder else ""
        if inside:
            _saving.check_name(inside, name)
        if isinstance(file, str | os.PathLike) and (name in named or not folder):
            refuse_own(os.fspath(file))
        with failures.noting():
            if not (folder and inside) or folder.admits(inside, name):
                pairs.append((name, file))
    if folder:
        folder.warn_of_skipped()
    return pairs


def save_one(at: Location, file: Path, callback: Any) -> None:
    if download := _begin_saving(at, file):
        callback.set_size(download.entry.size)
        _saving.save_through(download, file, callback.relative_update)


def save_all(
    limit: Limit, targets: Iterable[LocalTarget], callbacks: TransferCallbacks, failures: _saving.Failures
) -> None:
    """Saves to local paths that all differ."""

    def find_downloads() -> Iterator[tuple[LocalTarget, Download]]:
        for target in targets:
            download = None
            with failures.noting():
                download = _begin_saving(target.at, Path(target.file))
            if download:
                download.use_connection(limit.connection)
                yield target, download
            else:
                with callbacks.branch(target.name, target.file, None):
                    callbacks.count_files()

    def note_received(count_bytes: Callable[[int], None], size: int) -> None:
        # After a failure or an interrupt, the caller must not wait for the rest of a large file.
        limit.check_running()
        count_bytes(size)

    def save(job: tuple[LocalTarget, Download]) -> None:
        target, download = job
        with callbacks.branch(target.name, target.file, download.entry.size) as count_bytes, failures.noting():
            _saving.save_through(download, Path(target.file), partial(note_received, count_bytes))

    with limit.running(save, find_downloads(), lambda job: weight_of(job[1].entry.size)) as saved:
        for _ in saved:
            callbacks.count_files()


def _begin_saving(at: Location, file: Path) -> Download | None:
    """Returns the version of a file. For a directory, it makes the folder."""
    try:
        return at.download()
    except IsADirectoryError:
        os.makedirs(file, exist_ok=True)
        return None


class _RangeReader:
    """Reads the ranges of one file. A small file is always fetched whole, so its ranges share that request."""

    def __init__(self, locate: Callable[[], Location], connection: Connection) -> None:
        self._locate, self._connection = locate, connection
        self._lock = threading.Lock()
        self._first: Download | None = None

    def read(self, part: ByteRange) -> bytes:
        with self._lock:
            if not self._first:
                self._first = self._locate().download()
                self._first.use_connection(self._connection)
            if self._first.entry.size <= WHOLE_BYTES:
                return part.read_from(self._first)
        return part.read_from(copy(self._first))


def read_ranges(
    connection: Connection,
    files: Iterable[tuple[Callable[[], Location], dict[int, ByteRange]]],
    parallel: int | None,
    returns_errors: bool,
) -> list[bytes | Exception]:
    """Takes each file with its ranges by their numbers, and returns the data in the order of those."""
    limit = Limit(connection, parallel or _PARALLEL_READS)

    def list_jobs() -> Iterator[tuple[int, _RangeReader, ByteRange]]:
        for locate, parts in files:
            reader = _RangeReader(locate, limit.connection)
            yield from ((number, reader, part) for number, part in parts.items())

    def read(job: tuple[int, _RangeReader, ByteRange]) -> tuple[int, bytes | Exception]:
        number, reader, part = job
        try:
            return number, reader.read(part)
        except Exception as error:
            if not returns_errors or isinstance(error, LostStateError):
                raise
            return number, error

    found = dict(in_order(read, list_jobs(), limit.files))
    return [found[number] for number in sorted(found)]
