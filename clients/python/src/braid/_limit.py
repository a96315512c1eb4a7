"""The limit on the files and bytes that the transfer of a folder has in flight."""

import os
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace

from braid._connection import Connection, Place
from braid._parallel import as_completed
from braid._window import Window

# Each file in flight has a thread. More of them would only wait for the interpreter's lock.
_SMALL_FILES = 128
_LARGE_FILES = 16
_FIRST_REQUESTS = 64
# The most that one file counts for. A larger one is streamed, so it takes no more memory.
_LARGE_BYTES = 2 << 20
# Two multipart uploads use up the default limit. Each has three requests beside its first.
MULTIPART_BYTES = 16 << 20
_EXTRA_REQUESTS = 6
# A file and a connection, and as many for the rest of the program.
_DESCRIPTORS_PER_FILE = 4


class Limit:
    """Lets `parallel` files through at once, or else many small ones and few large ones. It serves one transfer."""

    def __init__(self, connection: Connection, parallel: int | None) -> None:
        self.files = max(min(parallel or _SMALL_FILES, _free_descriptors() // _DESCRIPTORS_PER_FILE), 1)
        self._bytes = max(parallel or 0, _LARGE_FILES) * _LARGE_BYTES
        most = self.files + _EXTRA_REQUESTS
        self._window = Window(connection.http, most if parallel else min(_FIRST_REQUESTS, most), most)
        # Data that is transferred over this connection counts against the limit.
        self.connection = connection.over(self._window)

    def apply_to(self, place: Place) -> Place:
        return replace(place, connection=self.connection)

    def check_running(self) -> None:
        """Ends the calling work if the transfer has ended."""
        self._window.check_running()

    @contextmanager
    def running[T, R](
        self, work: Callable[[T], R], items: Iterable[T], weight: Callable[[T], int]
    ) -> Iterator[Iterator[R]]:
        """Gives the block the results as they come. No work outlives the block."""
        results = as_completed(work, items, self.files, weight, self._bytes, self._window.stop)
        try:
            yield results
        finally:
            results.close()


def weight_of(size: int) -> int:
    """Returns the bytes that a file counts for, unless it is sent in parts."""
    return min(size, _LARGE_BYTES)


def _free_descriptors() -> int:
    """The limit belongs to the program, so it is not raised."""
    if sys.platform == "win32":
        return sys.maxsize
    most = os.sysconf("SC_OPEN_MAX")
    if most < 0:
        return sys.maxsize
    with suppress(OSError):
        return most - len(os.listdir("/dev/fd"))
    return most
