"""Mixed load on two nodes and a worker for a long time, with memory and latency for each minute.

Four writers put, commit and merge. Four readers look up, list and read the log. A consumer follows the change feed.
A collection, a pack and a backup take turns. No call may fail. At the end the branches and the feed must have exactly
what was acknowledged, and `fsck` must be clean.

Variables, besides those of tests/harness/cluster.py:
    BRAID        the program
    MINUTES      60
    RATE         rounds a second of all writers, each with two puts, two commits and a merge: 4
    READ_RATE    rounds a second of all readers, each with three reads: 40
    MAINTENANCE  seconds between a collection, a pack and a backup: 60, and less in a short run
    WORKERS      1

TiKV's protocol server keeps all versions in memory, and the local S3 keeps its data in the temporary folder.
"""

import functools
import itertools
import json
import time
from collections.abc import Callable
from contextlib import ExitStack

from harness import MIB, Cluster, Failure, Key, Process, Server, counts, figure, program, quantile, run, setting
from harness.client import Client
from harness.writers import SHARED, Consumer, Load, Writer, check_branches, create_repository, fsck

WRITERS = 4
READERS = 4
PATHS = 25


def read(client: Client, load: Load) -> None:
    with load.timed("stat"):
        client.call("StatObject", reference="main", path="seed")
    with load.timed("list"):
        listed = client.call("ListObjects", reference=SHARED, page_size=1000).items
    with load.timed("log"):
        pages = list(client.stream("Log", reference="main", limit=20))
    if not listed or not pages:
        raise Failure("a list or a log was empty")


def follow(consumer: Consumer, load: Load) -> None:
    with load.timed("feed"):
        consumer.catch_up()


class Maintenance:
    """Runs the next of its tasks at each step, on the nodes in turn."""

    def __init__(self, cluster: Cluster, nodes: list[Server], key: Key, load: Load) -> None:
        self.cluster, self.key, self.load = cluster, key, load
        self.nodes = itertools.cycle(nodes)
        self.tasks: itertools.cycle[Callable[[], None]] = itertools.cycle([self.gc, self.pack, self.backup])
        self.backups: list[str] = []

    def step(self) -> None:
        task = next(self.tasks)
        with self.load.timed(task.__name__):
            task()

    def command(self, *arguments: str) -> str:
        return self.cluster.command(next(self.nodes), self.key, *arguments)

    def gc(self) -> None:
        self.command("gc", "run", "lake", "--quarantine", "1m")

    def pack(self) -> None:
        self.command("pack", "lake")

    def backup(self) -> None:
        """Keeps only the newest, since a backup holds back collections."""
        self.backups.append(json.loads(self.command("backup", "-o", "json"))["name"])
        if len(self.backups) > 1:
            self.command("backup", "delete", self.backups.pop(0), "--yes")


def report(name: str, load: Load, processes: dict[str, Process]) -> None:
    for kind, waits in load.take_waits().items():
        figure(f"{name}.{kind}.count", len(waits), "calls")
        figure(f"{name}.{kind}.p50", quantile(waits, 0.5) * 1000, "ms")
        if len(waits) > 1:
            figure(f"{name}.{kind}.p99", quantile(waits, 0.99) * 1000, "ms")
    for role, process in processes.items():
        figure(f"{name}.{role}.memory", process.resident_bytes() / MIB, "MiB")


def main() -> None:
    seconds = setting("MINUTES", 60) * 60
    with Cluster(program("BRAID")) as cluster, ExitStack() as stack:
        cluster.tikv()
        cluster.s3("--data", str(cluster.folder / "s3"))
        key = cluster.create_key()
        workers = cluster.workers(counts("WORKERS", "1", least=0)[0])
        nodes = [cluster.node(), cluster.node()]
        processes: dict[str, Process] = {f"node_{number}": node for number, node in enumerate(nodes, 1)}
        processes |= {f"worker_{number}": worker for number, worker in enumerate(workers, 1)}
        clients: list[Client] = []

        def client(number: int) -> Client:
            clients.append(stack.enter_context(Client([nodes[number % 2].grpc], key)))
            return clients[-1]

        create_repository(client(0))
        cluster.command(nodes[0], key, "gc", "rules", "lake", "--days", "0")
        consumer = Consumer(client(1))
        with Load() as load:
            writers = [Writer(f"writer{at}", client(at), client(at + 1), load, PATHS) for at in range(WRITERS)]
            for writer in writers:
                load.repeat(writer.round, WRITERS / setting("RATE", 4))
            for number in range(READERS):
                load.repeat(functools.partial(read, client(number), load), READERS / setting("READ_RATE", 40))
            load.repeat(functools.partial(follow, consumer, load), 1)
            load.repeat(Maintenance(cluster, nodes, key, load).step, setting("MAINTENANCE", min(60, seconds / 8)))
            started = time.monotonic()
            for minute, begins in enumerate(range(0, round(seconds), 60), 1):
                load.go_on(started + min(begins + 60, seconds) - time.monotonic())
                report(f"soak.minute_{minute}", load, processes)
        figure("soak.retries", sum(each.retries for each in clients), "calls")
        check_branches(client(1), writers)
        consumer.check(writers)
        fsck(cluster, nodes[0], key)
        figure("soak.checked.puts", sum(len(writer.puts) for writer in writers), "puts")
        figure("soak.checked.commits", len(consumer.heads), "commits")


if __name__ == "__main__":
    run(main)
