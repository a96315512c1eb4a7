"""Merges and puts into one branch, by clients that each stay with one node. S3 takes 30 ms.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the program, and optionally an older one
    NODES          numbers of nodes: "1 2 4". Each rate is also given as a share of that of the first.
    WORKERS        numbers of workers: "0 1"
    CLIENTS        16
    SECONDS_EACH   longest time for the merges, and time for the puts: 3
    MERGES         branches that each client has to merge: 30. The measurement ends when one client has no more.
    ROUNDS         runs of each cluster, of which the median counts: 1
"""

import itertools
import statistics
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass

from harness import Cluster, Failure, Server, counts, figure, programs, run, setting
from harness.client import Client, at_once

S3_MS = 30
DATA = b"x" * 1024

# Values with their units, by name.
Figures = dict[str, tuple[float, str]]


@dataclass(frozen=True)
class Call:
    """A successful call. Times are in seconds, and `ended` counts from the start of the measurement."""

    node: int
    wait: float
    ended: float


@dataclass(frozen=True)
class Cell:
    """The nodes and their clients. Client `n` calls node `n % len(nodes)`."""

    nodes: Sequence[Server]
    clients: Sequence[Client]

    def measure(self, call: Callable[[Client, str], object], numbers: Callable[[], Iterable[int]]) -> Figures:
        """Has each client make its calls, until the time is over or one client has no more."""
        before = self._costs()
        over = threading.Event()
        started = time.monotonic()
        until = started + setting("SECONDS_EACH", 3)

        def drive(client: int) -> list[Call]:
            calls: list[Call] = []
            try:
                for number in numbers():
                    begun = time.monotonic()
                    if calls and (begun > until or over.is_set()):
                        break
                    call(self.clients[client], f"{client}-{number}")
                    ended = time.monotonic()
                    calls.append(Call(client % len(self.nodes), ended - begun, ended - started))
            finally:
                over.set()
            return calls

        by_client = at_once(drive, range(len(self.clients)))
        calls = list(itertools.chain(*by_client))
        # The rate counts only while all clients work. Waits count to their end, or a starved client would have none.
        seconds = min(own[-1].ended for own in by_client)
        waits = [statistics.mean(each.wait for each in calls if each.node == node) for node in range(len(self.nodes))]
        tikv_calls, cpu, retries = (after - earlier for after, earlier in zip(self._costs(), before, strict=True))
        return {
            "rate": (sum(each.ended <= seconds for each in calls) / seconds, "1/s"),
            "wait_ratio": (max(waits) / min(waits), "x"),
            "longest_wait": (max(each.wait for each in calls) * 1000, "ms"),
            "tikv_calls": (tikv_calls / len(calls), "calls"),
            "node_cpu": (cpu / len(calls) * 1000, "ms"),
            "retries": (retries, "calls"),
            "acknowledged": (len(calls), "calls"),
        }

    def _costs(self) -> tuple[float, float, float]:
        return (
            sum(node.metric("braid_tikv_calls_total") for node in self.nodes),
            sum(node.cpu_seconds() for node in self.nodes),
            sum(client.retries for client in self.clients),
        )

    def prepare(self, branches: int) -> None:
        """Has each client make branches with one new object each."""

        def prepare(number: int) -> None:
            client = self.clients[number]
            for name in (f"{number}-{branch}" for branch in range(branches)):
                source = f"source-{name}"
                client.call("CreateBranch", name=source, source="main")
                client.call("CopyObject", reference="main", source="seed", branch=source, path=f"merges/{name}")
                client.call("Commit", branch=source, message=name)

        at_once(prepare, range(len(self.clients)))

    def check(self, kind: str, acknowledged: float) -> None:
        found = self.clients[-1].call("GetUsage", reference="main", prefix=f"{kind}/").objects
        if found != acknowledged:
            raise Failure(f"{acknowledged} {kind} were acknowledged, but the branch has {found}")


def merge(client: Client, name: str) -> None:
    client.call("Merge", source=f"source-{name}", destination="main")


def put(client: Client, name: str) -> None:
    client.put("main", f"puts/{name}", DATA)


def measure(braid: str, workers: int, node_count: int) -> Figures:
    """Measures a new cluster."""
    client_count, branches = counts("CLIENTS", "16", least=node_count)[0], counts("MERGES", "30")[0]
    with Cluster(braid) as cluster, ExitStack() as stack:
        cluster.tikv()
        cluster.s3()
        key = cluster.create_key()
        cluster.workers(workers)
        nodes = [cluster.node() for _ in range(node_count)]
        homes = itertools.islice(itertools.cycle(nodes), client_count)
        clients = [stack.enter_context(Client([node.grpc], key)) for node in homes]
        clients[0].create_repository()
        cell = Cell(nodes, clients)
        cell.prepare(branches)
        cluster.set_s3(latency_ms=S3_MS)
        kinds = {"merges": cell.measure(merge, lambda: range(branches)), "puts": cell.measure(put, itertools.count)}
        for kind, figures in kinds.items():
            cell.check(kind, figures.pop("acknowledged")[0])
        return {f"{kind}.{name}": value for kind, figures in kinds.items() for name, value in figures.items()}


def main() -> None:
    node_counts, rounds = counts("NODES", "1 2 4"), counts("ROUNDS", "1")[0]
    for workers, (label, braid) in itertools.product(counts("WORKERS", "0 1", least=0), programs().items()):
        first: dict[str, float] = {}
        for nodes in node_counts:
            cell = f"{label}hot_branch.workers_{workers}.nodes_{nodes}"
            measured = [measure(braid, workers, nodes) for _ in range(rounds)]
            for name, (_, unit) in measured[0].items():
                value = statistics.median(figures[name][0] for figures in measured)
                figure(f"{cell}.{name}", value, unit)
                if name.endswith(".rate") and nodes != node_counts[0]:
                    figure(f"{cell}.{name}_to_nodes_{node_counts[0]}", value / first[name], "x")
                first.setdefault(name, value)


if __name__ == "__main__":
    run(main)
