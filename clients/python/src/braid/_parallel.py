"""Work in threads, with the results in order or as they come.

A `ThreadPoolExecutor` would take a quarter of the time of a small read.
"""

import os
import threading
from collections import deque
from collections.abc import Callable, Generator, Iterable
from queue import SimpleQueue

from braid.errors import InvalidArgumentError, UnsupportedError

# Items that are taken ahead for each thread, and how many while a slow one is the next: it must not stop the others.
_AHEAD = 4
_MOST_AHEAD = 16
_AHEAD_BYTES = 256 << 20


class _Task[T, R]:
    result: R

    def __init__(self, item: T, size: int) -> None:
        self.item, self.size = item, size
        self.error: BaseException | None = None
        self.unfinished = threading.Lock()
        self.unfinished.acquire()


class _Pool[T, R]:
    def __init__(self, work: Callable[[T], R], most_threads: int) -> None:
        self.tasks: deque[_Task[T, R]] = deque()
        self.held_bytes = 0
        self._work, self._most_threads = work, most_threads
        self._queue: SimpleQueue[_Task[T, R] | None] = SimpleQueue()
        self._threads: list[threading.Thread] = []
        self._process = os.getpid()
        self._is_stopped = False

    def add(self, item: T, size: int) -> None:
        task: _Task[T, R] = _Task(item, size)
        self.tasks.append(task)
        self.held_bytes += size
        self._queue.put(task)
        if len(self._threads) < min(self._most_threads, len(self.tasks)):
            self._add_thread()

    def _add_thread(self) -> None:
        thread = threading.Thread(target=self._serve, name="braid", daemon=True)
        try:
            thread.start()
        except RuntimeError:
            # The process may have no more threads. Those that run can do all the work.
            if not self._threads:
                raise
            self._most_threads = len(self._threads)
        else:
            self._threads.append(thread)

    def has_result(self) -> bool:
        return bool(self.tasks) and not self.tasks[0].unfinished.locked()

    def take(self) -> R:
        if os.getpid() != self._process:
            raise UnsupportedError("this iterator was begun before a fork: make a new one in this process")
        task = self._next()
        self.held_bytes -= task.size
        task.unfinished.acquire()
        if task.error:
            raise task.error
        return task.result

    def stop(self) -> None:
        self._is_stopped = True
        self.end_when_idle()

    def end_when_idle(self) -> None:
        for _ in self._threads:
            self._queue.put(None)

    def join(self) -> None:
        for thread in self._threads:
            thread.join()

    def _serve(self) -> None:
        while (task := self._queue.get()) and not self._is_stopped:
            try:
                task.result = self._work(task.item)
            except BaseException as error:
                task.error = error
            self._finish(task)

    def _finish(self, task: _Task[T, R]) -> None:
        task.unfinished.release()

    def _next(self) -> _Task[T, R]:
        return self.tasks.popleft()


class _UnorderedPool[T, R](_Pool[T, R]):
    def __init__(self, work: Callable[[T], R], most_threads: int) -> None:
        super().__init__(work, most_threads)
        self._finished: SimpleQueue[_Task[T, R]] = SimpleQueue()

    def has_result(self) -> bool:
        return not self._finished.empty()

    def _finish(self, task: _Task[T, R]) -> None:
        super()._finish(task)
        self._finished.put(task)

    def _next(self) -> _Task[T, R]:
        task = self._finished.get()
        self.tasks.remove(task)
        return task


def in_order[T, R](
    work: Callable[[T], R], items: Iterable[T], threads: int, size: Callable[[T], int] = lambda _: 0
) -> Generator[R]:
    """Yields the result for each item. The first error ends it, once the work in progress has ended.

    `size` is the memory that the result of an item will take, in bytes.
    """
    if threads < 1:
        raise InvalidArgumentError(f"parallel must be at least 1, but is {threads}")
    pool = _Pool(work, threads)
    try:
        for item in items:
            needed = size(item)
            if len(pool.tasks) >= threads * (_AHEAD if pool.has_result() else _MOST_AHEAD):
                yield pool.take()
            while pool.tasks and pool.held_bytes + needed > _AHEAD_BYTES:
                yield pool.take()
            pool.add(item, needed)
        while pool.tasks:
            yield pool.take()
    except (Exception, KeyboardInterrupt):
        pool.stop()
        pool.join()
        raise
    finally:
        # An iterator that is dropped does not wait: the garbage collector may do that in any thread.
        pool.stop()


def as_completed[T, R](
    work: Callable[[T], R],
    items: Iterable[T],
    threads: int,
    size: Callable[[T], int],
    most_bytes: int,
    interrupt: Callable[[], None],
) -> Generator[R]:
    """Yields results as they come. The sizes of the items in progress add up to at most `most_bytes`.

    The first error ends it. The caller must close it, which calls `interrupt` and waits for the work in progress.
    """
    pool = _UnorderedPool(work, threads)
    try:
        for item in items:
            needed = size(item)
            while pool.has_result() or len(pool.tasks) >= threads * _AHEAD:
                yield pool.take()
            while pool.tasks and pool.held_bytes + needed > most_bytes:
                yield pool.take()
            pool.add(item, needed)
        while pool.tasks:
            yield pool.take()
    finally:
        pool.stop()
        interrupt()
        pool.join()


def beside[R](work: Callable[[], R]) -> Callable[[], R]:
    """Begins work in another thread. The returned function waits for its result, and is called at most once."""
    pool: _Pool[None, R] = _Pool(lambda _: work(), 1)
    try:
        pool.add(None, 0)
    except RuntimeError:
        # No thread can start while the program ends.
        return work
    pool.end_when_idle()
    return pool.take
