"""Gives each node, worker, coordinator and database a host of its own, and cuts links while clients work.

See docs/internals/testing.md.

Variables:
    BRAID, TIKV_TEST_SERVER, BRAID_HISTORY  the programs; `make test-hosts` builds them
    KV, PD        the key-value store, as in installation.py. With neither, PostgreSQL runs first and then the mock.
    CUTS          the names of some cuts, separated by spaces (all)
    CUT_SECONDS   the least time for which a link stays cut (8)
    DELAY_MS      delay of each packet between two hosts (1)
    LOSS_PERCENT  the packets that are lost at random (0.5)
    SEED          decides the clients' requests (1)
    KEEP          1 keeps the logs and the histories. They are also kept after a failure.
"""

import contextlib
import os
import time
from collections import Counter
from dataclasses import dataclass
from itertools import product

from harness import Cluster, Failure, counts, figure, program, run, setting, wait_until
from harness.cluster import shared_store
from harness.history import Client, Load
from harness.ledger import Ledger
from installation import Installation, Places, name_buckets, require_namespaces
from network import Network

NODES = ["node1", "node2"]
WORKERS = ["worker1", "worker2"]
COORDINATORS = ["coordinator1", "coordinator2", "coordinator3"]
HOSTS = [*NODES, *WORKERS, *COORDINATORS, "database", "standby"]
PLACES = Places(NODES, WORKERS, COORDINATORS, database="database", standby="standby")
# The nodes that each client knows, by their index. The clients and the bucket are outside.
CLIENTS = [[0], [0], [1], [1], [0, 1], [1, 0]]
SERVED_SECONDS = 90


def one_way(sources: list[str], targets: list[str]) -> list[tuple[str, str]]:
    return list(product(sources, targets))


def both_ways(some: list[str], others: list[str]) -> list[tuple[str, str]]:
    return one_way(some, others) + one_way(others, some)


@dataclass(frozen=True)
class Cut:
    links: list[tuple[str, str]]
    # The clients that know only one of these nodes must be served while the links are cut.
    spared: list[str]
    needs_standby: bool = False


# Without a majority of the coordinators, or without workers, nodes read from the bucket.
CUTS = {
    "node_and_database": Cut(both_ways(["node1"], ["database"]), ["node2"]),
    "node_to_database": Cut(one_way(["node2"], ["database"]), ["node1"]),
    "database_to_node": Cut(one_way(["database"], ["node1"]), ["node2"]),
    "database_to_all": Cut(one_way(["database"], NODES + WORKERS), []),
    "node_to_node": Cut(one_way(["node1"], ["node2"]), NODES),
    "node_to_outside": Cut(one_way(["node2"], ["outside"]), ["node1"]),
    "workers_to_all": Cut(one_way(WORKERS, NODES + COORDINATORS), NODES),
    "two_coordinators": Cut(both_ways(COORDINATORS[:2], HOSTS), NODES),
    "standby_to_database": Cut(one_way(["standby"], ["database"]), [], needs_standby=True),
}
FAIL_OVER = "fail_over"


class Trial:
    """An installation under load."""

    def __init__(self, label: str, installation: Installation, seconds: float) -> None:
        self.label, self.installation, self.network = label, installation, installation.network
        installation.command("repo", "create", "lake")
        self.ledger = Ledger([self.new_client([0]), self.new_client([1])])
        self.load = Load([self.new_client(nodes) for nodes in CLIENTS], seconds, counts("SEED", "1", least=0)[0])

    def new_client(self, nodes: list[int]) -> Client:
        return self.installation.client(self.network.outside, "lake", [self.installation.nodes[n] for n in nodes])

    def wait_until_served(self, name: str, clients: list[int] | None = None) -> None:
        since = time.monotonic_ns()

        def are_served() -> bool:
            self.installation.check_survivors()
            return self.load.has_served(since, clients)

        wait_until(f"the clients are served ({name})", are_served, SERVED_SECONDS)
        figure(f"{self.label}.{name}", (time.monotonic_ns() - since) / 1e9, "s")

    def cut(self, name: str, seconds: float) -> None:
        network, cut = self.network, CUTS[name]
        dropped, end = network.dropped, time.monotonic() + seconds
        network.cut((network.site(source), network.site(target)) for source, target in cut.links)
        if cut.spared:
            spared = [number for number, nodes in enumerate(CLIENTS) if {NODES[n] for n in nodes} <= set(cut.spared)]
            self.wait_until_served(f"{name}.served_while_cut", spared)
        wait_until(f"the cut {name} has dropped a packet", lambda: network.dropped > dropped)
        time.sleep(max(0, end - time.monotonic()))
        network.heal()
        self.wait_until_served(f"{name}.served_after")

    def fail_over(self) -> None:
        """The primary goes on running, but nobody hears from it again."""
        self.network.cut_off(self.network.site("database"))
        self.installation.databases[1].promote()
        self.wait_until_served(f"{FAIL_OVER}.served_after")

    def finish(self) -> list[str]:
        """Returns what is wrong."""
        self.network.loss = 0
        self.ledger.stop()
        self.load.stop(SERVED_SECONDS)
        self.installation.check_survivors()
        self.installation.close()
        self.load.stop(5)
        for outcome, count in sorted((self.load.outcomes() + self.ledger.outcomes()).items()):
            figure(f"{self.label}.calls.{outcome}", count, "calls")
        errors = Counter(call.response["error"] for call in self.load.calls() if not call.was_served())
        for error, count in errors.most_common(5):
            print(f"{count} times: {error}")
        figure(f"{self.label}.packets.lost", self.network.lost, "packets")
        figure(f"{self.label}.packets.dropped", self.network.dropped, "packets")
        return self.installation.judge(self.load.used()) + self.ledger.check(self.new_client([0]))


def check(cluster: Cluster, kv: str, names: list[str]) -> list[str]:
    """Returns what is wrong."""
    seconds, network = setting("CUT_SECONDS", 8), Network(HOSTS, setting("DELAY_MS", 1) / 1000)
    with contextlib.closing(Installation(cluster, program("BRAID_HISTORY"), network, PLACES, kv)) as installation:
        installation.start_nodes(with_zone=False)
        trial = Trial(f"hosts.{kv}", installation, len(names) * seconds)
        network.loss = setting("LOSS_PERCENT", 0.5) / 100
        trial.wait_until_served("served_at_first")
        for name, cut in CUTS.items():
            if name in names and (installation.databases or not cut.needs_standby):
                trial.cut(name, seconds)
        if FAIL_OVER in names and installation.databases:
            trial.fail_over()
        return trial.finish()


def main() -> None:
    require_namespaces()
    known = [*CUTS, FAIL_OVER]
    names = os.environ.get("CUTS", "").split() or known
    if unknown := set(names) - set(known):
        raise Failure(f"CUTS names {' '.join(sorted(unknown))}, but only these exist: {' '.join(known)}")
    name_buckets()
    for kv in [shared_store()] if os.environ.get("KV") or os.environ.get("PD") else ["postgres", "tikv"]:
        with Cluster(program("BRAID")) as cluster:
            if wrong := check(cluster, kv, names):
                raise Failure("\n  ".join([f"the check of several hosts on {kv} found:", *wrong]))
    print("passed")


if __name__ == "__main__":
    run(main)
