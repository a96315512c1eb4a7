"""Two nodes of the last release are replaced one by one, under load. Run by `make test-upgrade`.

Clients put, commit and merge, and repeat a call on the other node with the same request id. The old command line
uploads files with its default retries. Afterwards the branches and the change feed must have exactly what was
acknowledged, and `fsck` must be clean. Before the upgrade, a check and a node with a mistyped bucket must leave the old
nodes running. A third old node is paused throughout the upgrade, and must acknowledge nothing afterwards.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the new program, and release 0.6 or later with an older data format
    SECONDS_EACH   time of load on each mix of versions: 3
    KILL           1 kills the nodes instead of stopping them
"""

import os
import signal
import time
from contextlib import ExitStack

from harness import Cluster, Failure, Key, Server, figure, program, run, setting, wait_until
from harness.client import Client
from harness.cluster import shared_store
from harness.writers import Consumer, Load, Writer, check_branches, compare, create_repository, fsck

WRITERS = 8
# What the last release says of PostgreSQL's new schema: when it starts, and when it writes.
NEWER_SCHEMA, NEWER_FUNCTION = "use a newer release", "function braid.write("


class CommandLine:
    """Uploads a file after another to the repository `files`, through either node."""

    def __init__(self, cluster: Cluster, nodes: list[Server], key: Key, load: Load) -> None:
        self.cluster, self.load = cluster, load
        self.variables = key.variables() | {"BRAID_ENDPOINT": ",".join(node.endpoint for node in nodes)}
        self.paths: list[str] = []
        (cluster.folder / "file").write_text("data")
        self.run("repo", "create", "files")

    def run(self, *arguments: str) -> str:
        return self.cluster.execute([self.cluster.braid, *arguments], self.variables)

    def put(self) -> None:
        with self.load.timed("command"):
            self.run("put", "file", f"braid://files/main/{len(self.paths)}")
        self.paths.append(str(len(self.paths)))


def observe(mix: str, load: Load, writers: list[Writer]) -> None:
    """Lets the load run until each writer has made a whole round on this mix of versions."""
    begun = [writer.rounds for writer in writers]

    def all_went_on() -> bool:
        load.check()
        return all(writer.rounds > rounds + 1 for writer, rounds in zip(writers, begun, strict=True))

    load.go_on(setting("SECONDS_EACH", 3))
    wait_until(f"each writer has made a round on {mix}", all_went_on)
    waits, name = load.take_waits(), f"upgrade.{shared_store()}.{mix}"
    figure(f"{name}.calls", sum(map(len, waits.values())), "calls")
    figure(f"{name}.longest_wait", max(map(max, waits.values())) * 1000, "ms")


def replace(cluster: Cluster, node: Server, braid: str) -> Server:
    if os.environ.get("KILL") == "1":
        node.kill()
    elif node.stop() != 0:
        raise Failure(f"{node.name} stopped with {node.child.returncode}:\n{node.last_lines()}")
    return cluster.node(braid=braid, like=node)


def expect_refusal(cluster: Cluster, words: str, *options: str, braid: str) -> None:
    node = cluster.node(*options, braid=braid, wait=False)
    wait_until(f"{node.name} has refused to start", lambda: not node.runs())
    if node.child.returncode <= 0 or words not in node.last_lines():
        raise Failure(f"{node.name} did not say '{words}':\n{node.last_lines()}")


def expect_failure(cluster: Cluster, command: list[str], variables: dict[str, str]) -> None:
    try:
        cluster.execute(command, variables)
    except Failure as failure:
        if not any(words in str(failure) for words in ("format", NEWER_SCHEMA, NEWER_FUNCTION)):
            raise
    else:
        raise Failure(f"{command} has succeeded after the upgrade")


def check_woken_node(cluster: Cluster, node: Server, key: Key) -> None:
    """The node may still know the key, since it is woken within the time for which it keeps that."""
    node.child.send_signal(signal.SIGCONT)
    for command in ("repo create new", "tag create braid://files/late main", "ls braid://files/main/", "user create x"):
        expect_failure(cluster, [cluster.braid, *command.split()], key.variables() | {"BRAID_ENDPOINT": node.endpoint})
    node.wait_until("is not ready", lambda: not node.ready())


def upgrade_under_load(old: str, new: str) -> None:
    with Cluster(old) as cluster, ExitStack() as stack:
        cluster.kv()
        # With latency, merges of both nodes overlap.
        cluster.s3(latency_ms=5)
        key = cluster.create_key()
        nodes, paused = [cluster.node(), cluster.node()], cluster.node()

        def client(first: int, repository: str = "lake") -> Client:
            return stack.enter_context(Client([nodes[first % 2].grpc, nodes[(first + 1) % 2].grpc], key, repository))

        create_repository(client(0))
        with Load() as load:
            writers = [Writer(f"writer{at}", client(at), client(at + 1), load) for at in range(WRITERS)]
            command_line = CommandLine(cluster, nodes, key, load)
            for step in [command_line.put, *(writer.round for writer in writers)]:
                load.repeat(step)
            cluster.execute([new, "kv", "check"])
            expect_refusal(cluster, "keeps its older data format", "--storage", "s3://mistyped/braid", braid=new)
            worker = cluster.server("worker", braid=new)
            observe("old_old", load, writers)
            cluster.execute([old, "kv", "check"])

            cluster.command(paused, key, "ls", "braid://files/main/")
            paused.child.send_signal(signal.SIGSTOP)
            begun = time.monotonic()
            nodes[0] = replace(cluster, nodes[0], new)
            wait_until("the other old node has stopped by itself", lambda: not nodes[1].runs())
            nodes[0].wait_for("is up")
            figure(f"upgrade.{shared_store()}.stop_and_upgrade", time.monotonic() - begun, "s")
            check_woken_node(cluster, paused, key)
            observe("new_stopped", load, writers)
            expect_refusal(cluster, NEWER_SCHEMA if shared_store() == "postgres" else "format", braid=old)
            expect_failure(cluster, [old, "kv", "check"], {})
            nodes[1] = cluster.node(braid=new, like=nodes[1])
            observe("new_new", load, writers)

            for place in (0, 1):
                nodes[place] = replace(cluster, nodes[place], new)
            observe("same_format", load, writers)
        worker.check()
        # A new node has nothing in its caches.
        node = cluster.node(braid=new)
        checker = stack.enter_context(Client([node.grpc], key))
        check_branches(checker, writers)
        Consumer(checker).check(writers)
        listed = client(0, "files").stream("StreamObjects", reference="main")
        compare("uploaded files", command_line.paths, (item.object.path for page in listed for item in page.items))
        fsck(cluster, node, key, new)
    print("ok: nothing acknowledged was lost or made twice, and fsck is clean")


def main() -> None:
    upgrade_under_load(program("BEFORE"), program("BRAID"))


if __name__ == "__main__":
    run(main)
