"""fsspec's callbacks for transfers that run in several threads."""

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any


class TransferCallbacks:
    """Makes one call at a time to a callback and its branches, because they expect no threads."""

    def __init__(self, callback: Any, files: int) -> None:
        self._callback = callback
        self._lock = threading.RLock()
        callback.set_size(files)

    def count_files(self, count: int = 1) -> None:
        with self._lock:
            for _ in range(count):
                self._callback.relative_update(1)

    @contextmanager
    def branch(self, source: Any, destination: Any, size: int | None) -> Iterator[Callable[[int], None]]:
        """Gives the block a function that takes the size of each transferred piece. A directory has no size."""

        def count_bytes(count: int) -> None:
            with self._lock:
                child.relative_update(count)

        with self._lock, self._callback.branched(source, destination) as child:
            if size is not None:
                child.set_size(size)
            self._lock.release()
            try:
                yield count_bytes
            finally:
                self._lock.acquire()
