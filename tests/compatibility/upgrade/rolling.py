"""A rolling upgrade of two nodes under load, and back. Run by `make test-upgrade`.

Clients put, commit and merge, and repeat a call on the other node with the same request id. Afterwards the branches
and the change feed must have exactly what was acknowledged, by both programs, and `fsck` must be clean. Then the new
program makes a backup. An old program with data format 4 must go on serving, and any other must refuse the
installation. Each without data format 5 must refuse it after `braid kv upgrade`, and one without permissions also with
a restricted user.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the new program, and release 0.2 or later
    SECONDS_EACH   time of load on each mix of versions: 3
    KILL           1 kills the nodes instead of stopping them
"""

import os
import subprocess
import time
from contextlib import ExitStack

from harness import Cluster, Failure, Key, Server, figure, program, run, setting, wait_until
from harness.client import Client
from harness.writers import Consumer, Load, Writer, check_branches, create_repository, fsck

WRITERS = 8


def observe(mix: str, load: Load, writers: list[Writer]) -> None:
    """Lets the load run until each writer has made a whole round on this mix of versions."""
    begun = [writer.rounds for writer in writers]

    def all_went_on() -> bool:
        load.check()
        return all(writer.rounds > rounds + 1 for writer, rounds in zip(writers, begun, strict=True))

    load.go_on(setting("SECONDS_EACH", 3))
    wait_until(f"each writer has made a round on {mix}", all_went_on)
    waits = load.take_waits()
    for kind in ("put", "commit", "merge"):
        figure(f"upgrade.{mix}.{kind}s", len(waits[kind]), "calls")
    figure(f"upgrade.{mix}.longest_wait", max(map(max, waits.values())) * 1000, "ms")


def replace(mix: str, cluster: Cluster, node: Server, braid: str) -> Server:
    node.check()
    if os.environ.get("KILL") == "1":
        node.kill()
    else:
        begun = time.monotonic()
        node.stop()
        figure(f"upgrade.{mix}.stop", time.monotonic() - begun, "s")
        if node.child.returncode != 0:
            raise Failure(f"{node.name} stopped with {node.child.returncode}:\n{node.last_lines()}")
    return cluster.node(braid=braid, like=node)


def install(cluster: Cluster) -> Key:
    cluster.tikv()
    # With latency, merges of both nodes overlap.
    cluster.s3(latency_ms=5)
    return cluster.create_key()


def upgrade_and_go_back(old: str, new: str) -> None:
    with Cluster(old) as cluster, ExitStack() as stack:
        key = install(cluster)
        nodes = [cluster.node(), cluster.node()]

        def client(first: int) -> Client:
            return stack.enter_context(Client([nodes[first % 2].grpc, nodes[(first + 1) % 2].grpc], key))

        create_repository(client(0))
        with Load() as load:
            writers = [Writer(f"writer{at}", client(at), client(at + 1), load) for at in range(WRITERS)]
            for writer in writers:
                load.repeat(writer.round)
            observe("old_old", load, writers)
            steps = [("new_old", 0, new), ("new_new", 1, new), ("old_new", 0, old), ("old_old_again", 1, old)]
            for mix, place, braid in steps:
                nodes[place] = replace(mix, cluster, nodes[place], braid)
                observe(mix, load, writers)
        figure("upgrade.retries", sum(writer.client.retries + writer.other.retries for writer in writers), "calls")
        for braid in (old, new):
            # A new node has nothing in its caches.
            node = cluster.node(braid=braid)
            checker = stack.enter_context(Client([node.grpc], key))
            check_branches(checker, writers)
            Consumer(checker).check(writers)
            checker.call("DeleteConsumer", name="check")
            fsck(cluster, node, key, braid)
    print("ok: nothing acknowledged was lost or made twice, and fsck is clean")


def has_permissions(braid: str) -> bool:
    return subprocess.run([braid, "help", "grant"], capture_output=True).returncode == 0


def has_format_4(braid: str) -> bool:
    return subprocess.run([braid, "help", "kv", "upgrade"], capture_output=True).returncode == 0


def has_format_5(braid: str) -> bool:
    return subprocess.run([braid, "help", "reflog"], capture_output=True).returncode == 0


def refuses_format(cluster: Cluster, node: Server, key: Key) -> bool:
    try:
        cluster.command(node, key, "repo", "list")
    except Failure as failure:
        return "format" in str(failure)
    return False


def old_program_refuses(old: str, new: str, what: str, *command: str) -> None:
    with Cluster(old) as cluster:
        key = install(cluster)
        upgraded = cluster.node(braid=new)
        running = cluster.node()
        cluster.command(upgraded, key, *command, braid=new)
        running.wait_until(f"is no longer ready after {what}", lambda: not running.ready())
        if has_permissions(old):
            wait_until("the old node refuses callers", lambda: refuses_format(cluster, running, key))
        starting = cluster.server("metadata", wait=False)
        wait_until("the old program has ended or is ready", lambda: not starting.runs() or starting.ready())
        if starting.runs() or starting.child.returncode <= 0 or "format" not in starting.last_lines():
            raise Failure(f"the old program did not refuse the format after {what}:\n{starting.last_lines()}")
        cluster.node(braid=new)
        print(f"ok: after {what} the old program says: {starting.last_lines(1)}")


def old_program_serves(old: str, new: str, what: str, *command: str) -> None:
    with Cluster(old) as cluster:
        key = install(cluster)
        upgraded = cluster.node(braid=new)
        running = cluster.node()
        cluster.command(upgraded, key, *command, braid=new)
        cluster.command(running, key, "repo", "create", "by-running-node")
        cluster.command(cluster.node(), key, "repo", "create", "by-new-node")
    print(f"ok: after {what} the old program still starts and writes")


def main() -> None:
    old, new = program("BEFORE"), program("BRAID")
    upgrade_and_go_back(old, new)
    if has_format_4(old):
        old_program_serves(old, new, "a backup", "backup")
    else:
        old_program_refuses(old, new, "a backup", "backup")
    outcome = old_program_serves if has_format_5(old) else old_program_refuses
    outcome(old, new, "raising the format", "kv", "upgrade")
    if not has_permissions(old):
        old_program_refuses(old, new, "a restricted user", "user", "create", "ada", "--role", "none")


if __name__ == "__main__":
    run(main)
