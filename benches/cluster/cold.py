"""A commit, a diff and a merge on servers that have just started, by REST on Braid and on lakeFS.

Both use one local S3 with latency. The changes are scattered over the whole repository, and the merge has as many on
each side. Each call has a restart of its own, which also removes lakeFS's cache on the disk.

Variables, besides those of tests/harness/cluster.py:
    BRAID, LAKEFS  the programs
    BRAID_BENCH    the load generator, which fills the repositories
    LATENCIES_MS   median latencies of S3: "5 30"
    OBJECTS        50000
    CHANGES        2000
    ROUNDS         3, of which the median counts
"""

import json
import statistics
import time
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from harness import BUCKET, Cluster, Failure, Key, LakeFs, counts, figure, program, run
from harness.client import at_once
from rest import Rest

REPOSITORY = "cold"
WRITERS = 16


@dataclass(frozen=True)
class Side:
    name: str
    address: str
    key: Key
    restart: Callable[[], None]

    def connect(self) -> Rest:
        return Rest(self.address, self.key, REPOSITORY)


def start_braid(cluster: Cluster) -> Side:
    node = cluster.node()

    def restart() -> None:
        nonlocal node
        node.stop()
        node = cluster.node(like=node)

    return Side("braid", node.http, node.first_key(), restart)


def start_lakefs(cluster: Cluster) -> Side:
    server = LakeFs(cluster, {"logging.level": "ERROR"})
    return Side("lakefs", server.http, server.key, server.restart_cold)


def pages(client: Rest, query: str) -> list[Any]:
    """Returns the results of all pages."""
    results: list[Any] = []
    after = ""
    while True:
        page = json.loads(client.call(f"{query}&amount=1000&after={after}"))
        results += page["results"]
        if not page["pagination"]["has_more"]:
            return results
        after = page["pagination"]["next_offset"]


def fill(cluster: Cluster, side: Side) -> list[str]:
    """Creates the repository, and returns the paths of its objects."""
    command = [program("BRAID_BENCH"), "load", "--target", f"side=lakefs+http://{side.address}"]
    command += ["--repository", REPOSITORY, "--namespace", f"side=s3://{BUCKET}/braid/{side.name}"]
    command += ["--objects", str(counts("OBJECTS", "50000")[0])]
    cluster.execute(command, {"SIDE_ACCESS_KEY_ID": side.key.id, "SIDE_SECRET_ACCESS_KEY": side.key.secret})
    return [item["path"] for item in pages(side.connect(), "refs/main/objects/ls?prefix=lake/")]


def change(side: Side, branch: str, paths: list[str]) -> None:
    """Creates a branch on which these paths are overwritten."""
    side.connect().call("branches", {"name": branch, "source": "main"})

    def write(first: int) -> None:
        client = side.connect()
        for path in paths[first::WRITERS]:
            client.call(f"branches/{branch}/objects?path={path}", branch.encode())

    at_once(write, range(WRITERS))


def measure(cluster: Cluster, side: Side, paths: list[str], latency_ms: int, name: str) -> dict[str, float]:
    """Returns the seconds of each operation."""
    changes = counts("CHANGES", "2000")[0]
    step = len(paths) // changes
    if step < 2:
        raise Failure("OBJECTS must be at least twice CHANGES")
    ours = f"ours-{name}"
    theirs = f"theirs-{name}"
    change(side, ours, paths[::step][:changes])
    change(side, theirs, paths[1::step][:changes])
    side.connect().call(f"branches/{ours}/commits", {"message": name})

    def check_diff(client: Rest, branch: str, expected: int) -> None:
        if (found := len(pages(client, f"refs/main/diff/{branch}?type=two_dot"))) != expected:
            raise Failure(f"{side.name} finds {found} changes on {branch} instead of {expected}")

    operations: dict[str, Callable[[Rest], object]] = {
        "commit": lambda client: client.call(f"branches/{theirs}/commits", {"message": name}),
        "diff": lambda client: check_diff(client, theirs, changes),
        "merge": lambda client: client.call(f"refs/{theirs}/merge/{ours}", {}),
    }
    seconds = {}
    cluster.set_s3(latency_ms=latency_ms)
    for operation, perform in operations.items():
        side.restart()
        client = side.connect()
        # This opens the connection and authenticates, but reads no tree.
        client.call("branches/main")
        began = time.monotonic()
        perform(client)
        seconds[operation] = time.monotonic() - began
    cluster.set_s3(latency_ms=0)
    check_diff(side.connect(), ours, 2 * changes)
    return seconds


def main() -> None:
    with Cluster(program("BRAID")) as cluster:
        cluster.s3()
        sides = [start_braid(cluster), start_lakefs(cluster)]
        paths = {side.name: fill(cluster, side) for side in sides}
        for latency_ms in counts("LATENCIES_MS", "5 30"):
            rounds: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
            for number in range(counts("ROUNDS", "3")[0]):
                for side in sides:
                    measured = measure(cluster, side, paths[side.name], latency_ms, f"{latency_ms}-{number}")
                    for operation, seconds in measured.items():
                        rounds[operation][side.name].append(seconds)
            for operation, by_side in rounds.items():
                name = f"cold.{latency_ms}ms.{operation}"
                medians = {side: statistics.median(times) for side, times in by_side.items()}
                for side_name, median in medians.items():
                    figure(f"{name}.{side_name}", median * 1000, "ms")
                figure(f"{name}.ratio", medians["lakefs"] / medians["braid"], "x")


if __name__ == "__main__":
    run(main)
