"""Gets URLs for many uploads, and stages them, in batches that go to the server while the data of others is sent."""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial

from braid import _upload
from braid._connection import Place
from braid._parallel import beside
from braid._transaction import Transaction, stage
from braid._upload import Target
from braid._warnings import held_in, warn
from braid.v1 import object_pb2

# The server asks the store about each upload that it stages, so the last batch is a wait that nothing hides.
_FILES = 128
# An upload must be staged before its intent expires.
_BYTES = 256 << 20
_SIGNED_AHEAD = 2
_STAGED_AT_ONCE = 8


def uploads(place: Place, targets: Iterable[tuple[Target, int]]) -> Iterator[object_pb2.Upload]:
    """Yields a URL for each target and size."""
    batches = _batches(targets, lambda target: target[1])
    for batch in _overlapping(partial(_upload.create_uploads, place), batches, _SIGNED_AHEAD):
        yield from batch


def stage_all(
    place: Place, links: Iterable[object_pb2.Link], transaction: Transaction | None, staged: Callable[[int], None]
) -> None:
    """Stages uploads as they come, and tells `staged` the number of each batch."""

    def stage_batch(batch: list[object_pb2.Link]) -> None:
        stage(place, batch, transaction)
        staged(len(batch))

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
