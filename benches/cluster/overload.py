"""One node over TiKV at three times its capacity for pages of 1,000 staged objects, and a quiet user beside that.

Capacity is the best rate of 2, 8 and 32 clients that each wait for their page. Then pages are requested at fixed
times whatever the responses do, on 64 connections, with a deadline and without retries. The quiet user has a key, a
repository and a process of its own, and looks up one object 100 times a second. Times count from when a call was due.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the program, and optionally an older one
    FACTOR         load as a multiple of capacity: 3
    DURATION       seconds of overload: 30
    DEADLINE       seconds in which a response must arrive: 2
    NODE_CPUS      numbers of CPUs, such as "0 1", for the node alone. The other processes get the rest.
"""

import functools
import multiprocessing
import os
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from threading import Event
from typing import Any

from harness import MIB, Cluster, Failure, Key, Server, counts, figure, programs, quantile, run, setting, wait_until
from harness.client import Client, at_once

PAGE = 1000
CONNECTIONS = 64
CAPACITY_SECONDS = 2
QUIET_RATE = 100
QUIET_SECONDS = 5
# The share of capacity is also given for the worst part of this length.
PART_SECONDS = 5


@dataclass(frozen=True)
class Outcome:
    """A call. `due` counts from the start of the load, and `wait` from `due`, in seconds."""

    due: float
    wait: float
    status: str

    def in_time(self) -> bool:
        return self.status == "ok" and self.wait <= deadline()


@functools.cache
def deadline() -> float:
    return setting("DEADLINE", 2)


def offer(clients: Sequence[Client], method: str, request: Any, rate: float, seconds: float) -> list[Outcome]:
    """Makes calls at a fixed rate, without decoding their responses."""
    outcomes: list[Outcome] = []
    total = max(int(rate * seconds), 1)
    started = time.monotonic()

    def note(due: float, call: Any) -> None:
        outcomes.append(Outcome(due, time.monotonic() - started - due, call.code().name.lower()))

    for number in range(total):
        due, client = number / rate, clients[number % len(clients)]
        time.sleep(max(started + due - time.monotonic(), 0))
        left = started + due + deadline() - time.monotonic()
        if left <= 0:
            raise Failure(f"this machine cannot send {rate:.0f} calls a second")
        call = client.method(method).send.future(request, timeout=left, metadata=client.login)
        call.add_done_callback(functools.partial(note, due))
    wait_until("all calls have ended", lambda: len(outcomes) == total, deadline() + 30)
    return outcomes


def look_up(node: str, key: Key, seconds: float) -> list[Outcome]:
    """The quiet user's calls."""
    with Client([node], key, "quiet") as client:
        client.call("StatObject", reference="main", path="seed")
        request = client.request("StatObject", reference="main", path="seed")
        return offer([client], "StatObject", request, QUIET_RATE, seconds)


def closed_loop(clients: Sequence[Client], request: Any) -> float:
    """Returns the pages a second of clients that each wait for their page."""
    started = time.monotonic()

    def drive(client: Client) -> int:
        pages = 0
        while time.monotonic() < started + CAPACITY_SECONDS:
            call = client.method("ListObjects").send.future(request, timeout=60, metadata=client.login)
            pages += call.exception() is None
        return pages

    return sum(at_once(drive, clients)) / (time.monotonic() - started)


@contextmanager
def sampled[Sample](read: Callable[[], Sample], interval: float) -> Iterator[list[Sample]]:
    """Yields a list, to which a thread adds readings until the block ends."""
    samples: list[Sample] = []
    over = Event()

    def sample() -> None:
        samples.append(read())
        while not over.wait(interval):
            samples.append(read())

    with ThreadPoolExecutor(1) as pool:
        sampling = pool.submit(sample)
        try:
            yield samples
        finally:
            over.set()
        sampling.result()


def stage_page(client: Client) -> Any:
    """Stages the objects, and returns the request for their page."""
    client.create_repository()
    copies = [{"source": "seed", "path": f"staged/{number:04}"} for number in range(PAGE)]
    client.call("Apply", operations=[{"repository": "lake", "branch": "main", "copy": copy} for copy in copies])
    page = {"reference": "main", "prefix": "staged/", "page_size": PAGE}
    if (found := len(client.call("ListObjects", **page).items)) != PAGE:
        raise Failure(f"the page has {found} objects")
    return client.request("ListObjects", **page)


def report_pages(name: str, pages: Sequence[Outcome], capacity: float, seconds: float) -> None:
    answered = [page for page in pages if page.in_time()]
    # By when they arrived: those after the end of the load have had the node to themselves.
    arrived = [page.due + page.wait for page in answered if page.due + page.wait < seconds]
    figure(f"{name}.answered_in_time", len(arrived) / seconds / capacity, "of_capacity")
    if parts := int(seconds // PART_SECONDS):
        by_part = Counter(int(at // PART_SECONDS) for at in arrived)
        worst = min(by_part[part] for part in range(parts))
        figure(f"{name}.answered_in_time_worst_{PART_SECONDS}s", worst / PART_SECONDS / capacity, "of_capacity")
    if answered:
        figure(f"{name}.answered_p50", quantile([page.wait for page in answered], 0.5) * 1000, "ms")
    for status, count in sorted(Counter(page.status for page in pages).items()):
        figure(f"{name}.status.{status}", count, "calls")


def report_quiet(name: str, usual: Sequence[Outcome], during: Sequence[Outcome]) -> None:
    """A call that failed counts as one that took until its deadline."""
    p99 = {}
    for when, calls in (("usual", usual), ("during", during)):
        waits = [call.wait if call.in_time() else deadline() for call in calls]
        p99[when] = quantile(waits, 0.99)
        figure(f"{name}.quiet.p50_{when}", quantile(waits, 0.5) * 1000, "ms")
        figure(f"{name}.quiet.p99_{when}", p99[when] * 1000, "ms")
    figure(f"{name}.quiet.p99_ratio", p99["during"] / p99["usual"], "x")
    figure(f"{name}.quiet.failed", sum(not call.in_time() for call in during), "calls")


def overload(name: str, node: Server, clients: Sequence[Client], quiet_key: Key) -> None:
    seconds, request = setting("DURATION", 30), stage_page(clients[0])
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as quiet:
        usual = quiet.submit(look_up, node.grpc, quiet_key, QUIET_SECONDS).result()
        capacity = max(closed_loop(clients[:count], request) for count in (2, 8, 32))
        rate = capacity * setting("FACTOR", 3)
        figure(f"{name}.capacity", capacity, "pages/s")
        figure(f"{name}.offered", rate, "pages/s")
        figure(f"{name}.memory_at_capacity", node.resident_bytes() / MIB, "MiB")
        shed, requests = node.metric("braid_requests_shed_total"), node.metric("braid_requests_total", api="grpc")
        node_cpu, own_cpu = node.cpu_seconds(), time.process_time()
        with sampled(node.resident_bytes, 0.1) as memory, sampled(node.ready, 0.5) as ready:
            during = quiet.submit(look_up, node.grpc, quiet_key, seconds)
            pages = offer(clients, "ListObjects", request, rate, seconds)
        report_pages(name, pages, capacity, seconds)
        report_quiet(name, usual, during.result())
    figure(f"{name}.memory_peak", max(memory) / MIB, "MiB")
    figure(f"{name}.ready", sum(ready) / len(ready), "of_probes")
    shed = node.metric("braid_requests_shed_total") - shed
    figure(f"{name}.shed_total", shed, "requests")
    # BraidOverloaded fires above 0.01.
    figure(f"{name}.shed", shed / (node.metric("braid_requests_total", api="grpc") - requests), "of_requests")
    figure(f"{name}.node_cpu", (node.cpu_seconds() - node_cpu) / seconds, "cores")
    figure(f"{name}.generator_cpu", (time.process_time() - own_cpu) / seconds, "cores")


def divide_cpus() -> tuple[set[int], set[int]]:
    """Returns the CPUs of the node, and those of the other processes."""
    every, own = os.sched_getaffinity(0), set(counts("NODE_CPUS", "", least=0))
    if not own < every:
        raise Failure(f"NODE_CPUS must be some of {sorted(every)}, and not all")
    return own or every, every - own


def main() -> None:
    node_cpus, other_cpus = divide_cpus()
    os.sched_setaffinity(0, other_cpus)
    for label, braid in programs().items():
        with Cluster(braid) as cluster, ExitStack() as stack:
            cluster.tikv()
            cluster.s3()
            key, quiet_key = cluster.create_key(), cluster.create_key("quiet")
            # A process inherits the CPUs of the thread that starts it.
            os.sched_setaffinity(0, node_cpus)
            node = cluster.node()
            os.sched_setaffinity(0, other_cpus)
            stack.enter_context(Client([node.grpc], quiet_key, "quiet")).create_repository()
            clients = [stack.enter_context(Client([node.grpc], key)) for _ in range(CONNECTIONS)]
            overload(f"{label}overload", node, clients, quiet_key)


if __name__ == "__main__":
    run(main)
