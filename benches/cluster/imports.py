"""An import by a listing and from an inventory, with different numbers of workers. Needs root.

The node and each worker have one thread and the same CPU quota. The source is generated, and has no latency.
All imports must give the same tree. The part `merge` times the merge of such an import instead, and needs no root.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the program, and an earlier one that lists without workers
    OBJECTS        2000000
    WORKERS        "0 1 4"
    PARTS          "listing inventory merge"
    ROUNDS         5 of each merge, of which the median counts
    QUOTA          20, in percent of a core
    CAP_MIB        the memory budget of each process, above which the kernel kills it
"""

import json
import os
import time
from contextlib import ExitStack
from dataclasses import dataclass

from harness import MIB, Cluster, CpuQuotas, Failure, Server, counts, figure, program, programs, run, setting
from harness.cgroup import Cgroup, peak_mebibytes
from import_merge import measure_merges
from import_source import MANIFEST, PREFIX, Source, SourceProxy

OPTIONS = {"listing": [], "inventory": ["--inventory", MANIFEST]}
PARTS = [*OPTIONS, "merge"]
CAP_MIB = os.environ.get("CAP_MIB")


@dataclass(frozen=True)
class Result:
    seconds: float
    tree: str


def limit_memory(server: Server, groups: ExitStack) -> None:
    if CAP_MIB:
        group = Cgroup(int(CAP_MIB) * MIB)
        groups.callback(group.folder.rmdir)
        (group.folder / "cgroup.procs").write_text(str(server.pid))


def measure(name: str, braid: str, source: Source, part: str, workers: int) -> Result:
    with ExitStack() as groups, CpuQuotas(period_ms=20) as quotas, Cluster(braid) as cluster:
        cluster.tikv()
        cluster.s3()
        proxy = SourceProxy(cluster.s3_address, source)
        with proxy:
            cluster.variables |= {"BRAID_S3_ENDPOINT": proxy.url, "TOKIO_WORKER_THREADS": "1"}
            if CAP_MIB:
                cluster.variables["BRAID_MEMORY_BUDGET"] = f"{CAP_MIB}MiB"
            key = cluster.create_key()
            servers = [*cluster.workers(workers), cluster.node()]
            node = servers[-1]
            cluster.command(node, key, "repo", "create", "lake")
            for server in servers:
                quotas.add(server.pid)
                limit_memory(server, groups)
            quotas.limit(setting("QUOTA", 20) / 100)
            before = [server.cpu_seconds() for server in servers]
            began = time.monotonic()
            said = cluster.command(node, key, "import", PREFIX, "braid://lake/main/", "-o", "json", *OPTIONS[part])
            seconds = time.monotonic() - began
            used = [server.cpu_seconds() - earlier for server, earlier in zip(servers, before, strict=True)]
            quotas.limit(None)
            cluster.check_logs()
            if lost := node.metric("braid_worker_parts_total", outcome="failed"):
                raise Failure(f"{name} has repeated the work of {lost:.0f} tasks")
            report = json.loads(said)
            if report["objects"] != len(source.keys):
                raise Failure(f"{name} has {report['objects']} objects instead of {len(source.keys)}")
            figure(f"{name}.time", seconds, "s")
            figure(f"{name}.cpu_of_node", used[-1], "s")
            figure(f"{name}.cpu_of_workers", sum(used[:-1]), "s")
            figure(f"{name}.listings", proxy.listings, "requests")
            figure(f"{name}.largest_process", max(map(peak_mebibytes, servers)), "MiB")
            return Result(seconds, report["metarange_id"])


def main() -> None:
    parts = os.environ.get("PARTS", "").split() or PARTS
    if not set(parts) <= set(PARTS):
        raise Failure(f"PARTS can have only: {' '.join(PARTS)}")
    source = Source(counts("OBJECTS", "2000000")[0])
    trees = set()
    if before := programs().get("before."):
        measure("before.import.listing.workers_0", before, source, "listing", 0)
    if "merge" in parts:
        measure_merges(program("BRAID"), source)
    for part in (part for part in parts if part in OPTIONS):
        results = {}
        for workers in counts("WORKERS", "0 1 4", least=0):
            name = f"import.{part}.workers_{workers}"
            results[workers] = measure(name, program("BRAID"), source, part, workers)
            trees.add(results[workers].tree)
            if workers > 1 and 1 in results:
                figure(f"{name}.against_one", results[1].seconds / results[workers].seconds, "x")
    if len(trees) > 1:
        raise Failure(f"the imports gave different trees: {sorted(trees)}")


if __name__ == "__main__":
    run(main)
