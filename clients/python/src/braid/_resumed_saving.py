"""Writes a large object to a file that may have some of it from an earlier run."""

import os
from collections.abc import Callable
from itertools import chain
from typing import IO

from braid._download import Download
from braid._unfinished import BlockRecord
from braid.errors import BraidError, CorruptError, UnauthenticatedError

# A smaller download starts again.
MIN_RESUMED_BYTES = 8 << 20


class _Received:
    """Reports each byte of an object once, even if its download starts again."""

    def __init__(self, report: Callable[[int], object]) -> None:
        self._report = report
        self._count = self._reported = 0

    def add(self, size: int) -> None:
        self._count += size
        new = max(self._count - self._reported, 0)
        self._reported += new
        self._report(new)

    def start_again(self) -> None:
        self._count = 0


def fill(source: Download, file: IO[bytes], report: Callable[[int], object]) -> None:
    """Leaves exactly the verified bytes of the object in the file."""
    received = _Received(report)
    if not (file.seek(0, os.SEEK_END) > source.entry.size and _complete(source, file, received)):
        received.start_again()
        chunks = source.chunks(0, source.entry.size)
        # The title needs the tag of the response.
        first = next(chunks)
        record = BlockRecord(file, source.entry, source.etag)
        record.reset()
        for size in record.write(0, chain([first], chunks)):
            received.add(size)
    file.truncate(source.entry.size)


def is_passing(error: BaseException) -> bool:
    """Returns whether an error says nothing against the data so far. That holds for an interrupt or a cancellation."""
    if isinstance(error, BraidError):
        return (error.retryable and error.code != "conflict") or isinstance(error, UnauthenticatedError)
    return not isinstance(error, OSError)


def _complete(source: Download, file: IO[bytes], received: _Received) -> bool:
    """Fetches the blocks that the file lacks, and returns whether it then has the object's data."""
    check, etag = source.begin_check(), source.etag
    record = BlockRecord(file, source.entry, etag)
    if not (etag and record.has_title()):
        return False
    gaps = record.find_gaps()
    received.add(source.entry.size - sum(map(len, gaps)))
    try:
        for gap in gaps:
            for size in record.write(gap.start, source.chunks(gap.start, gap.stop)):
                if source.etag != etag:
                    return False
                received.add(size)
        for block in record.read_blocks():
            check.update(block)
        source.verify(check)
    except CorruptError:
        return False
    return True
