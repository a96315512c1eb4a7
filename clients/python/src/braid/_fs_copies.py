"""Copies in the file system: a request for many files within a repository, and parallel transfers between two."""

import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

from braid import _writes
from braid._batches import Outgoing
from braid._download import Download
from braid._paths import Location, find_kinds, looked_up
from braid._upload import Body, Target
from braid.errors import NotFoundError

Copy = tuple[Location, Location]

_BATCH_COPIES = 1024
_IN_MEMORY_BYTES = 2 << 20


def copy_all(copies: Sequence[Copy], skips_missing: bool = False, parallel: int | None = None) -> None:
    """Copies files, and directories that are empty. What is in a directory needs copies of its own."""
    for batch in _split_into_batches(copies):
        try:
            _copy_batch(batch, skips_missing, parallel)
        except NotFoundError:
            if not skips_missing:
                raise
            # A source has gone since it was looked up, and must not silently take the others with it.
            for copy in batch if len(batch) > 1 else ():
                copy_all([copy], skips_missing)


def _split_into_batches(copies: Sequence[Copy]) -> Iterator[list[Copy]]:
    """A copy that reads or replaces the result of another waits for it."""
    batch: list[Copy] = []
    written: set[str] = set()
    for source, destination in copies:
        if len(batch) >= _BATCH_COPIES or source.name in written or destination.name in written:
            yield batch
            batch, written = [], set()
        batch.append((source, destination))
        written.add(destination.name)
    if batch:
        yield batch


def _copy_batch(copies: list[Copy], skips_missing: bool, parallel: int | None) -> None:
    shared: list[Copy] = []
    transferred: list[Copy] = []
    directories: list[tuple[Location, str]] = []
    for (source, destination), kind in zip(copies, find_kinds([source for source, _ in copies]), strict=True):
        if kind == "file":
            is_shared = source.place.repository == destination.place.repository
            (shared if is_shared else transferred).append((source, destination))
        elif kind == "directory":
            if not source.has_objects(but_marker=True):
                directories.append((destination, source.path))
        elif not skips_missing:
            raise source.not_found()
    _writes.copy_files(shared)
    sources = looked_up([source for source, _ in transferred], with_urls=True)
    files = [(to, _build_transfer(source, to)) for source, (_, to) in zip(sources, transferred, strict=True)]
    _writes.create_files(files, parallel)
    _writes.make_directories(directories, exist_ok=True)


def _build_transfer(source: Location, destination: Location) -> Outgoing:
    download = source.download()
    entry = download.entry
    target = Target(destination.file_path(), entry.content_type, dict(entry.metadata), source=source.path)
    return Outgoing(target, entry.size, partial(_fetch_body, download))


@contextmanager
def _fetch_body(download: Download) -> Iterator[Body]:
    with tempfile.SpooledTemporaryFile(_IN_MEMORY_BYTES) as file:
        for chunk in download.chunks(0, download.entry.size):
            file.write(chunk)
        yield Body(file)
