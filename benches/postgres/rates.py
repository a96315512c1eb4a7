"""The parts that `braid-bench` measures: rates by the number of nodes, and the time of a commit by its staged rows.

Variables:
    NODES         the sizes of clusters, which take turns on one database server: "1 2 4"
    WORKLOADS     stat,put,spotify
    CLIENTS       for each node: 16
    OBJECTS       5000
    SECONDS_EACH  time of a turn: 2
    QUOTA         limits each node to this percentage of a core, so that a small machine can show scaling; needs root
    STAGED        the smaller number of staged rows: 2000
    ROUNDS        3, of which the median counts
"""

import json
import os
import statistics
from collections import defaultdict
from contextlib import ExitStack
from typing import Any

from harness import Cluster, CpuQuotas, Failure, Key, Server, counts, figure, program, setting

# The place of the median among a round's quantiles.
MEDIAN = 3


def bench(cluster: Cluster, key: Key, nodes: list[Server], *arguments: str) -> None:
    target = f"--target=braid=grpc://{','.join(node.grpc for node in nodes)}"
    # Otherwise each client reads all of the system's certificates at its first upload.
    variables = key.variables() | {"SSL_CERT_FILE": os.devnull, "SSL_CERT_DIR": ""}
    cluster.execute([program("BRAID_BENCH"), *arguments, target], variables)


def rounds_of(cluster: Cluster, key: Key, nodes: list[Server], workload: str, *options: str) -> Any:
    """Runs a workload, and returns its rounds. Fails if a call has failed."""
    results = cluster.folder / "results.json"
    bench(cluster, key, nodes, "run", workload, f"--json={results}", *options)
    rounds = json.loads(results.read_text())["workloads"][0]["targets"][0]["rounds"]
    if errors := [turn["errors"] for turn in rounds if turn["failed"]]:
        raise Failure(f"calls of {workload} failed: {errors}")
    return rounds


def by_nodes(cluster: Cluster) -> None:
    sizes, clients = counts("NODES", "1 2 4"), counts("CLIENTS", "16")[0]
    objects = f"--objects={counts('OBJECTS', '5000')[0]}"
    with ExitStack() as stack:
        quotas = stack.enter_context(CpuQuotas(20)) if os.environ.get("QUOTA") else None
        if quotas:
            cluster.variables["TOKIO_WORKER_THREADS"] = "1"
        database = cluster.postgres(max_connections=100 + 10 * sum(sizes))
        cluster.s3()
        storage = cluster.variables["BRAID_STORAGE"]
        installations = {}
        for size in sizes:
            name = f"nodes_{size}"
            cluster.variables |= {"BRAID_KV": database.url_with(schema=name), "BRAID_STORAGE": f"{storage}/{name}"}
            key, nodes = cluster.create_key(), [cluster.node() for _ in range(size)]
            bench(cluster, key, nodes, "load", objects)
            installations[size] = key, nodes
        every = [node for _, nodes in installations.values() for node in nodes]
        if quotas:
            for node in every:
                quotas.add(node.pid)
            # The cgroups can be removed only when their processes have ended.
            for node in every:
                stack.callback(node.kill)
            stack.callback(quotas.limit, None)
            quotas.limit(setting("QUOTA", 100) / 100)
        options = [objects, "--rounds=1", "--warm-up=0.3", f"--seconds={setting('SECONDS_EACH', 2)}"]
        for workload in (os.environ.get("WORKLOADS") or "stat,put,spotify").split(","):
            turns: dict[int, list[Any]] = defaultdict(list)
            for _ in range(counts("ROUNDS", "3")[0]):
                for size, (key, nodes) in installations.items():
                    turns[size] += rounds_of(cluster, key, nodes, workload, f"--clients={clients * size}", *options)
            report_rates(workload, turns)


def report_rates(workload: str, turns: dict[int, list[Any]]) -> None:
    rates = {size: statistics.median(turn["calls"] / turn["seconds"] for turn in own) for size, own in turns.items()}
    first = next(iter(rates))
    for size, own in turns.items():
        name = f"postgres.{workload}.nodes_{size}"
        figure(f"{name}.rate", rates[size], "1/s")
        figure(f"{name}.p50", statistics.median(turn["latency"]["quantiles"][MEDIAN] for turn in own), "ms")
        if size != first:
            figure(f"{name}.to_nodes_{first}", rates[size] / rates[first], "x")


def by_staged_rows(cluster: Cluster) -> None:
    """Each commit replaces all objects of its lake, so the tree grows tenfold with the staged rows."""
    cluster.postgres()
    cluster.s3()
    key, node = cluster.create_key(), cluster.node()
    smaller, times = counts("STAGED", "2000")[0], []
    for rows in (smaller, 10 * smaller):
        options = [f"--objects={rows}", f"--changes={rows}", "--calls=1", "--seconds=3600"]
        options += [f"--process=braid={node.pid}", f"--rounds={counts('ROUNDS', '3')[0]}"]
        rounds = rounds_of(cluster, key, [node], "commit", *options)
        times.append(statistics.median(turn["latency"]["quantiles"][MEDIAN] for turn in rounds))
        figure(f"postgres.commit.staged_{rows}", times[-1], "ms")
    figure("postgres.commit.tenfold", times[1] / times[0], "x")
