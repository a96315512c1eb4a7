"""Times processes that read files."""

import multiprocessing
import os
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from harness import Failure, counts
from lake import FILE_BYTES

# Takes the number of a process and how many there are, and returns the bytes that it has read.
Reader = Callable[[int, int], int]


@dataclass(frozen=True)
class Epoch:
    files_a_second: float
    cpu_micros_a_file: float


def time_epoch(read: Reader, files: int) -> Epoch:
    """Runs the reader in PROCESSES forked processes, which must read so many files together."""
    count, context = counts("PROCESSES", "2")[0], multiprocessing.get_context("fork")
    sizes = context.RawArray("q", count)

    def work(number: int) -> None:
        sizes[number] = read(number, count)

    processes = [context.Process(target=work, args=[number], daemon=True) for number in range(count)]
    start, cpu = time.perf_counter(), _cpu_of_children()
    for process in processes:
        process.start()
    for process in processes:
        process.join()
    seconds = time.perf_counter() - start
    if sum(sizes) != files * FILE_BYTES:
        raise Failure(f"the readers got {sum(sizes)} bytes of {files * FILE_BYTES}")
    return Epoch(files / seconds, (_cpu_of_children() - cpu) / files * 1e6)


def in_threads[T](read: Callable[[Iterable[T]], int], items: list[T], threads: int) -> int:
    """Lets threads take the items from one iterator, and adds up their results."""
    shared = iter(items)
    with ThreadPoolExecutor(threads) as pool:
        return sum(pool.map(read, [shared] * threads))


def _cpu_of_children() -> float:
    times = os.times()
    return times.children_user + times.children_system
