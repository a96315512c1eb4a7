"""Counts the bytes between three zones, then cuts one off and loses it while clients work.

See docs/internals/testing.md.

Variables:
    BRAID, TIKV_TEST_SERVER, BRAID_HISTORY  the programs; `make test-zones` builds them
    BEFORE      an older program, which is checked first; what is wrong with it is only printed
    BEFORE_HISTORY  a braid-history with the client library of BEFORE (BRAID_HISTORY)
    KV, PD      the key-value store, as in installation.py (tikv)
    PARTS       `traffic`, `loss`, or both (the default)
    DELAY_MS    delay of each packet between two sites (1)
    SEED        decides the clients' requests (1)
    DURABILITY  the servers' --durability (durable)
    KEEP        1 keeps the logs and the histories. They are also kept after a failure.
"""

import contextlib
import os
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

from harness import Cluster, Failure, counts, figure, program, programs, run, setting
from harness.cluster import shared_store
from harness.history import KINDS, Call, Load
from installation import Installation, Places, name_buckets, require_namespaces
from network import Network

ZONES = ["a", "b", "c"]
TREES = 36
OBJECTS = 1000
SERVICES = ["workers", "express", "coordinators", "nodes"]

HEALTHY_SECONDS = 6
CUT_SECONDS = 14
LOST_SECONDS = 14
LONGEST_WAIT_SECONDS = 10


def report_bytes(label: str, name: str, crossed: Counter[str]) -> None:
    for service in SERVICES:
        figure(f"{label}.{name}.{service}", crossed[service] / 1024, "KiB")
    figure(f"{label}.{name}.all", crossed.total() / 1024, "KiB")


def write_trees(installation: Installation) -> list[str]:
    """Commits branches that share no file of their trees, and returns their names."""
    installation.command("repo", "create", "trees")
    client = installation.client(installation.zones[0], "trees")
    client.must(kind="put", branch="main", path="seed", value="seed")
    paths = [f"data/{number:05}" for number in range(OBJECTS)]
    client.must(kind="copy", branch="main", source="seed", paths=paths)
    client.must(kind="commit", branch="main")
    branches = [f"tree-{number}" for number in range(TREES)]
    for branch in branches:
        client.must(kind="branch", branch=branch)
        client.must(kind="copy", branch=branch, source="seed", paths=[f"data/{branch}"])
        client.must(kind="commit", branch=branch)
    client.kill()
    return branches


def read_trees(installation: Installation, branches: list[str]) -> Counter[str]:
    """Lists each branch once in each zone, at the zone's node. Returns the bytes that crossed zones."""

    def read(place: int) -> None:
        client = installation.client(installation.zones[place], "trees", [installation.nodes[place]])
        for branch in branches:
            if (found := int(client.must(kind="count", branch=branch)["value"])) != OBJECTS + 2:
                raise Failure(f"{branch} has {found} objects, not {OBJECTS + 2}")
        client.kill()

    installation.crossed_bytes()
    with ThreadPoolExecutor() as pool:
        list(pool.map(read, range(len(installation.zones))))
    return installation.crossed_bytes()


def count_traffic(label: str, installation: Installation) -> list[str]:
    """Reads the same trees from the same workers without and with --zone. Returns what is wrong."""
    branches, crossed = write_trees(installation), {}
    for name, with_zone in [("read_without_zone", False), ("read_with_zone", True)]:
        installation.start_nodes(with_zone)
        crossed[with_zone] = read_trees(installation, branches)
        report_bytes(label, name, crossed[with_zone])
    # With two owners among three zones, one half is to be expected.
    share = crossed[True]["workers"] / crossed[False]["workers"]
    figure(f"{label}.read_with_zone.share", share, "times")
    return [] if share < 0.75 else [f"with --zone, {share:.0%} of the workers' bytes still cross zones"]


def longest_wait(calls: list[Call], begin: int, end: int) -> float:
    """Returns the longest time between two instants in which none of these calls was answered, in seconds."""
    instants = sorted([begin, *(call.answered for call in calls if call.answered > begin)])
    return max(later - earlier for earlier, later in pairwise([*instants, max(end, instants[-1])])) / 1e9


def judge_waits(label: str, calls: list[Call], survivors: list[int], cut: int, end: int) -> list[str]:
    """Each surviving client must be served, and each kind of call too, without a long pause."""
    calls = [call for call in calls if call.client in survivors]
    served = [call for call in calls if call.was_served()]
    figure(f"{label}.calls_failed", len(calls) - len(served), "calls")
    for error, count in Counter(call.response["error"] for call in calls if not call.was_served()).most_common(5):
        print(f"{count} times: {error}")
    own = ([call for call in served if call.client == client] for client in survivors)
    waits = {"client": max(longest_wait(calls, cut, end) for calls in own)}
    waits |= {kind: longest_wait([call for call in served if call.request["kind"] == kind], cut, end) for kind in KINDS}
    for name, wait in waits.items():
        figure(f"{label}.longest_wait.{name}", wait, "s")
    long = {name: wait for name, wait in waits.items() if wait > LONGEST_WAIT_SECONDS}
    wrong = [f"the longest wait ({name}) is {wait:.1f} s" for name, wait in long.items()]
    later = [call for call in served if call.called > cut]
    return wrong + [f"no {kind} succeeded after the cut" for kind in KINDS if not any(call.did(kind) for call in later)]


def lose_zone(label: str, installation: Installation) -> list[str]:
    """Returns what is wrong."""
    doomed = installation.zones[0]
    installation.command("repo", "create", "lake")
    clients = [installation.client(zone, "lake") for zone in installation.zones for _ in range(2)]
    load = Load(clients, HEALTHY_SECONDS + CUT_SECONDS + LOST_SECONDS, counts("SEED", "1", least=0)[0])
    installation.crossed_bytes()
    time.sleep(HEALTHY_SECONDS)
    report_bytes(label, "clients", installation.crossed_bytes())
    if not any(node.metric("braid_express_writes_total", outcome="written") for node in installation.nodes):
        raise Failure("nothing was written to the Express bucket")

    installation.network.cut_off(doomed)
    cut = time.monotonic_ns()
    print(f"zone {doomed.name} is cut off", flush=True)
    time.sleep(CUT_SECONDS)
    installation.lose(doomed)
    print(f"zone {doomed.name} is lost", flush=True)
    time.sleep(LOST_SECONDS)
    end = time.monotonic_ns()
    load.stop(LONGEST_WAIT_SECONDS + 1)
    installation.check_survivors()
    installation.close()
    load.stop(5)

    calls = load.calls()
    for name, some in [
        ("before", [call for call in calls if call.called < cut]),
        ("after", [call for call in calls if call.called >= cut]),
    ]:
        figure(f"{label}.calls_served.{name}_cut", sum(call.was_served() for call in some), "calls")
    survivors = [number for number, client in enumerate(clients) if client.prefix != doomed.prefix]
    return judge_waits(label, calls, survivors, cut, end) + installation.judge(load.used())


PARTS = {"traffic": count_traffic, "loss": lose_zone}


def check(label: str, cluster: Cluster, client: str, parts: list[str]) -> list[str]:
    """Returns what is wrong."""
    cluster.variables["BRAID_DURABILITY"] = os.environ.get("DURABILITY") or "durable"
    network = Network(ZONES, setting("DELAY_MS", 1) / 1000)
    places = Places(nodes=ZONES, workers=ZONES, coordinators=ZONES, express=ZONES[0])
    with contextlib.closing(Installation(cluster, client, network, places, shared_store())) as installation:
        installation.start_nodes(with_zone=True)
        return [fault for name, part in PARTS.items() if name in parts for fault in part(label, installation)]


def main() -> None:
    require_namespaces()
    parts = os.environ.get("PARTS", "").split() or list(PARTS)
    if not set(parts) <= set(PARTS):
        raise Failure(f"PARTS must be `traffic`, `loss` or both, but is '{' '.join(parts)}'")
    clients = {"": program("BRAID_HISTORY")}
    clients["before."] = program("BEFORE_HISTORY") if os.environ.get("BEFORE_HISTORY") else clients[""]
    name_buckets()
    for prefix, braid in programs().items():
        with Cluster(braid) as cluster:
            wrong = check(f"{prefix}zones", cluster, clients[prefix], parts)
            if wrong and not prefix:
                raise Failure("\n  ".join(["the zones' check found:", *wrong]))
            for fault in wrong:
                print(f"before: {fault}", flush=True)
    print("passed")


if __name__ == "__main__":
    run(main)
