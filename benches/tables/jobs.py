"""Each writer appends one row to the same table with pyiceberg, in a process of its own. All begin at once.

A job branches, appends, commits and merges. A writer that retries appends to `main` itself, and makes no commit of
Braid. Its waits are Iceberg's defaults, but end at 1 s instead of 60 s, and it does not give up.

Variables:
    WRITERS       32
    LATENCIES_MS  of S3, such as '0 30': 30
"""

import logging
import multiprocessing
import time
from collections.abc import Callable
from multiprocessing.synchronize import Barrier

from engines import append, create, load, read, rows
from harness import Failure, counts, figure, setting
from lakes import Lake

RETRIES = {"commit.retry.num-retries": "10000", "commit.retry.max-wait-ms": "1000"}
Work = Callable[[Lake, int], None]


def merging(lake: Lake, n: int) -> None:
    lake.branch(f"job-{n}")
    append(lake, f"job-{n}", n)
    lake.merge(f"job-{n}")


def retrying(lake: Lake, n: int) -> None:
    load(lake).append(rows(n))


def rate(lake: Lake, work: Work, writers: int) -> float:
    """Returns appends a second."""
    # Each retry would be logged.
    logging.disable(logging.WARNING)
    forks = multiprocessing.get_context("fork")

    def writer(n: int, ready: Barrier) -> None:
        ready.wait()
        work(lake, n)

    ready = forks.Barrier(writers + 1)
    processes = [forks.Process(target=writer, args=(n, ready), daemon=True) for n in range(writers)]
    for process in processes:
        process.start()
    ready.wait()
    began = time.perf_counter()
    for process in processes:
        process.join()
    elapsed = time.perf_counter() - began
    if any(process.exitcode for process in processes) or read(lake) != list(range(writers)):
        raise Failure(f"{lake.name} does not have each writer's row once")
    return writers / elapsed


def measure(server: Lake) -> None:
    writers = int(setting("WRITERS", 32))
    for latency in counts("LATENCIES_MS", "30", least=0):
        server.cluster.set_s3(latency_ms=latency)
        rates = []
        for work in (merging, retrying):
            lake = server.create_repository(f"{work.__name__}-{latency}")
            create(lake, properties=RETRIES)
            rates.append(rate(lake, work, writers))
            figure(f"tables.jobs.s3_{latency}ms.{work.__name__}", rates[-1], "appends/s")
        figure(f"tables.jobs.s3_{latency}ms.merging_to_retrying", rates[0] / rates[1], "x")
