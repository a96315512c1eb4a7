"""Gets URLs for many uploads, and stages them, in batches that go to the server while the data of others is sent."""

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from functools import partial
from itertools import chain
from typing import NamedTuple

from braid import _upload
from braid._connection import Place
from braid._limit import MULTIPART_BYTES, Limit, weight_of
from braid._parallel import beside
from braid._transaction import Transaction
from braid._upload import Body, Target
from braid._warnings import held_in, warn
from braid.v1 import object_pb2

# The server asks the store about each upload that it stages, so the last batch is a wait that nothing hides.
_FILES = 128
# An upload must be staged before its intent expires.
_BYTES = 256 << 20
_SIGNED_AHEAD = 2
_STAGED_AT_ONCE = 8


class Outgoing(NamedTuple):
    """A file to upload. Its body is opened when its turn comes, and may have another size by then."""

    target: Target
    size: int
    open_body: Callable[[], AbstractContextManager[Body]]


class Staging(NamedTuple):
    """How uploads get their paths: with the transaction, or else by `stage_links`."""

    transaction: Transaction | None
    stage_links: Callable[[list[object_pb2.Link]], None]
    # Uploads and stages a file that is too large for a batch, with or without the transaction.
    store_large: Callable[[Place, Target, Body], None]
    # Is told how many more files are done, by any thread.
    count_files: Callable[[int], None]


# A file that is sent in parts has no URL yet.
_Job = tuple[Outgoing, object_pb2.Upload | None]


def upload_all(place: Place, files: Sequence[Outgoing], staging: Staging, parallel: int | None) -> None:
    """Stages files whose paths all differ. Small ones get their URLs, and are staged, in batches."""
    limit = Limit(place.connection, parallel)
    limited = limit.apply_to(place)
    warnings: list[str] = []

    def put(job: _Job) -> object_pb2.Link | None:
        file, to = job
        with file.open_body() as body, held_in(warnings):
            if body.size > _upload.IN_PARTS_ABOVE:
                staging.store_large(limited, file.target, body)
            else:
                link = _upload.put(limited, file.target, body, to if body.size == file.size else None)
                if not staging.transaction:
                    return link
                staging.transaction.put(place, link, body)
        staging.count_files(1)
        return None

    def weigh(job: _Job) -> int:
        file, to = job
        return MULTIPART_BYTES if to is None else weight_of(file.size)

    # Large files come first, because they take longest.
    large = [(file, None) for file in files if file.size > _upload.IN_PARTS_ABOVE]
    small = [file for file in files if file.size <= _upload.IN_PARTS_ABOVE]
    uploads = _create_uploads(place, [(file.target, file.size) for file in small])
    jobs: Iterator[_Job] = chain(large, zip(small, uploads, strict=True))
    with limit.running(put, jobs, weigh) as links:
        _stage_all(filter(None, links), staging)
    for warning in warnings:
        warn(warning)


def _create_uploads(place: Place, targets: Iterable[tuple[Target, int]]) -> Iterator[object_pb2.Upload]:
    """Yields a URL for each target and size."""
    batches = _batches(targets, lambda target: target[1])
    for batch in _overlapping(partial(_upload.create_uploads, place), batches, _SIGNED_AHEAD):
        yield from batch


def _stage_all(links: Iterable[object_pb2.Link], staging: Staging) -> None:
    """Stages uploads as they come."""

    def stage_batch(batch: list[object_pb2.Link]) -> None:
        staging.stage_links(batch)
        staging.count_files(len(batch))

    for _ in _overlapping(stage_batch, _batches(links, lambda link: link.size), _STAGED_AT_ONCE):
        pass


def _batches[T](items: Iterable[T], size: Callable[[T], int]) -> Iterator[list[T]]:
    batch: list[T] = []
    total = 0
    for item in items:
        batch.append(item)
        total += size(item)
        if len(batch) >= _FILES or total >= _BYTES:
            yield batch
            batch, total = [], 0
    if batch:
        yield batch


def _overlapping[T, R](call: Callable[[T], R], items: Iterable[T], most: int) -> Iterator[R]:
    """Yields the results of calls, of which `most` run at once. Their warnings are given in this thread.

    After an error it waits for the other calls, so that nothing is staged once the caller has that error.
    """

    def holding_warnings(item: T) -> tuple[R, list[str]]:
        warnings: list[str] = []
        with held_in(warnings):
            return call(item), warnings

    def oldest() -> R:
        result, warnings = running.popleft()()
        for warning in warnings:
            warn(warning)
        return result

    running: deque[Callable[[], tuple[R, list[str]]]] = deque()
    try:
        for item in items:
            running.append(beside(partial(holding_warnings, item)))
            if len(running) >= most:
                yield oldest()
        while running:
            yield oldest()
    except (Exception, KeyboardInterrupt):
        for wait in running:
            with suppress(Exception):
                wait()
        raise
