"""The CPU time of nodes for one call, with 32 clients: over the embedded store, and over TiKV without workers.

All installations run side by side and take turns, so a ratio is one of the same round. Each has an S3 without latency.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the program, and optionally an older one
    BRAID_BENCH    the load generator
    NODES          numbers of nodes over TiKV: "1 4"
    WORKLOADS      stat,spotify
    OBJECTS        20000
    SECONDS_EACH   time of a turn: 3
    ROUNDS         3, of which the median counts
"""

import json
import os
import statistics
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any

from harness import Cluster, Failure, Key, Server, counts, figure, program, programs, run, setting

CLIENTS = 32


@dataclass(frozen=True)
class Installation:
    label: str
    store: str
    cluster: Cluster
    key: Key
    nodes: list[Server]


def start(cluster: Cluster, label: str, tikv_nodes: int | None) -> Installation:
    """Starts nodes over TiKV, or one server over the embedded store."""
    if tikv_nodes:
        cluster.tikv()
    cluster.s3()
    nodes = [cluster.node() for _ in range(tikv_nodes or 1)]
    if tikv_nodes:
        return Installation(label, f"tikv_{tikv_nodes}", cluster, cluster.create_key(), nodes)
    return Installation(label, "embedded", cluster, nodes[0].first_key(), nodes)


def load(installations: list[Installation]) -> Any:
    """Runs the load generator on all installations, and returns its results."""
    cluster = installations[0].cluster
    results = cluster.folder / "results.json"
    command = [program("BRAID_BENCH"), "run", os.environ.get("WORKLOADS") or "stat,spotify", "--json", str(results)]
    command += ["--clients", str(CLIENTS), "--objects", os.environ.get("OBJECTS") or "20000", "--warm-up", "1"]
    command += ["--rounds", str(counts("ROUNDS", "3")[0]), "--seconds", str(setting("SECONDS_EACH", 3))]
    variables = {}
    for number, installation in enumerate(installations):
        name = f"target{number}"
        command += ["--target", f"{name}=grpc://{','.join(node.grpc for node in installation.nodes)}"]
        for node in installation.nodes:
            command += ["--process", f"{name}={node.pid}"]
        variables[f"{name.upper()}_ACCESS_KEY_ID"] = installation.key.id
        variables[f"{name.upper()}_SECRET_ACCESS_KEY"] = installation.key.secret
    cluster.execute(command, variables)
    return json.loads(results.read_text())


def report(workload: Any, installations: list[Installation]) -> None:
    costs: dict[tuple[str, str], list[float]] = {}
    for installation, target in zip(installations, workload["targets"], strict=True):
        label, rounds = installation.label, target["rounds"]
        name = f"{label}cpu.{workload['workload']}.{installation.store}"
        if errors := [turn["errors"] for turn in rounds if turn["failed"]]:
            raise Failure(f"calls of {name} failed: {errors}")
        own = [turn["server_seconds"] / turn["calls"] for turn in rounds]
        figure(f"{name}.per_call", statistics.median(own) * 1e6, "us")
        figure(f"{name}.rate", statistics.median(turn["calls"] / turn["seconds"] for turn in rounds), "1/s")
        for store in ("embedded", "tikv_1"):
            if base := costs.get((label, store)):
                figure(f"{name}.to_{store}", statistics.median(a / b for a, b in zip(own, base, strict=True)), "x")
        costs[label, installation.store] = own


def main() -> None:
    stores = [None, *counts("NODES", "1 4")]
    with ExitStack() as stack:
        installations = [
            start(stack.enter_context(Cluster(braid)), label, nodes)
            for label, braid in programs().items()
            for nodes in stores
        ]
        for workload in load(installations)["workloads"]:
            report(workload, installations)


if __name__ == "__main__":
    run(main)
