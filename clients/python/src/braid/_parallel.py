"""Work in threads, with the results in order."""

import os
from collections import deque
from collections.abc import Callable, Generator, Iterable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import TypeVar

from braid.errors import InvalidArgumentError, UnsupportedError

T = TypeVar("T")
R = TypeVar("R")

# Results that may wait for each thread, so that one slow item does not stop the others.
_AHEAD = 4
_AHEAD_BYTES = 256 << 20


def in_order(
    work: Callable[[T], R], items: Iterable[T], threads: int, size: Callable[[T], int] = lambda _: 0
) -> Generator[R, None, None]:
    """Yields the result for each item. The first error ends it, once the work in progress has ended.

    `size` is the memory that the result of an item will take, in bytes.
    """
    if threads < 1:
        raise InvalidArgumentError(f"parallel must be at least 1, but is {threads}")
    process, pool = os.getpid(), ThreadPoolExecutor(threads, thread_name_prefix="braid")
    waiting: deque[tuple[Future[R], int]] = deque()
    held = 0

    def take() -> R:
        nonlocal held
        if os.getpid() != process:
            raise UnsupportedError("this iterator was begun before a fork: make a new one in this process")
        future, needed = waiting.popleft()
        held -= needed
        return future.result()

    try:
        for item in items:
            needed = size(item)
            while waiting and (
                len(waiting) >= threads * _AHEAD or held + needed > _AHEAD_BYTES or waiting[0][0].done()
            ):
                yield take()
            waiting.append((pool.submit(work, item), needed))
            held += needed
        while waiting:
            yield take()
    except GeneratorExit:
        # The garbage collector may run this in any thread, even in one of the pool.
        if os.getpid() == process:
            pool.shutdown(wait=False, cancel_futures=True)
        raise
    except BaseException:
        if os.getpid() == process:
            pool.shutdown(cancel_futures=True)
        raise
    pool.shutdown()
