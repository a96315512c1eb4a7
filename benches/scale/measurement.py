"""Measures a cell on a new cluster, so that no cell inherits another's rows or background work."""

import math
import os
import string
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from cells import Cell, Settings
from harness import Cluster, CpuQuotas, Failure, Process, Server, program, setting
from harness.cluster import with_settings
from rendezvous import Rendezvous
from results import Result

READS = ["KvGet", "KvBatchGet", "KvScan"]
WRITES = ["KvPrewrite", "KvCommit", "KvPessimisticLock", "KvBatchRollback", "KVPessimisticRollback"]
# A filler ends with the benchmark, even if that is killed.
FILLER = "import os\nwhile os.getppid() == {parent}: pass"


def measure(cell: Cell, settings: Settings) -> Result:
    with ExitStack() as stack:
        rendezvous = Rendezvous(stack, setting("CELL_SECONDS", 25 + 5 * math.ceil(cell.seconds)))
        quotas = stack.enter_context(CpuQuotas(settings.period_ms)) if cell.has_quota else None
        cluster = stack.enter_context(Cluster(program("BEFORE" if cell.variant == "before" else "BRAID")))
        processes, nodes = start(cluster, cell, settings, rendezvous.address)
        rendezvous.accept(processes["generators"])
        processes["fillers"] = start_fillers(cluster, quotas) if quotas and settings.fill else []
        # The first turn is the warm-up.
        rendezvous.run_until("begin")
        rendezvous.run_until("begin")
        with ExitStack() as limited:
            counted, quota = counters(nodes), None
            if quotas:
                quota = settings.quota_percent / 100
                for node in nodes:
                    quotas.add(node.pid)
                limited.callback(quotas.limit, None)
                quotas.limit(quota)
            usage = Usage(processes)
            tallies = [turn["tally"] for turn in rendezvous.run_until("end")]
            seconds, cores, idle_cores = usage.since_start()
        counted = {name: value - counted[name] for name, value in counters(nodes).items()}
        # The first generator checks what was written.
        rendezvous.run_until("ready")
        cluster.check_logs()
        calls = sum(count for tally in tallies for buckets in tally["kinds"].values() for _, count in buckets)
        errors = sorted({error for tally in tallies for error in tally["errors"]})
        if not calls:
            raise Failure(f"no call succeeded: {errors}")
    machine = len(os.sched_getaffinity(0))
    return Result(
        cell=cell,
        seconds=seconds,
        calls=calls,
        failed=sum(tally["failed"] for tally in tallies),
        errors=errors,
        quota=quota,
        node_cores=cores["nodes"],
        generator_cores=cores["generators"],
        database_cores=sum(cores["database"]),
        s3_cores=sum(cores["s3"]),
        idle=(idle_cores + sum(cores["fillers"])) / machine,
        other_cores=max(0, machine - idle_cores - sum(map(sum, cores.values()))),
        counters=counted,
    )


def start(
    cluster: Cluster, cell: Cell, settings: Settings, rendezvous: str
) -> tuple[dict[str, list[Process]], list[Server]]:
    """Starts the stores, the nodes and a generator for each node. Returns all of them by role, and the nodes."""
    # A node that starts under a quota of up to one core has one thread too.
    cluster.variables["TOKIO_WORKER_THREADS"] = "1"
    database, s3 = start_database(cluster, cell, settings), cluster.s3(latency_ms=settings.s3_latency_ms)
    address = cluster.variables["BRAID_KV"]
    if cell.variant == "batch-commands" and "batch-commands=on" not in address:
        cluster.variables["BRAID_KV"] = with_settings(address, "batch-commands=on")
    # The first node sets up the store.
    nodes = [cluster.node()]
    nodes += [cluster.node(wait=False) for _ in range(cell.nodes - 1)]
    cluster.variables |= cluster.create_key().variables()
    for node in nodes:
        node.wait_until("is ready", node.ready)
    # Otherwise each client reads all of the system's certificates at its first upload.
    cluster.variables |= {"SSL_CERT_FILE": os.devnull, "SSL_CERT_DIR": ""}
    command = generator_command(cell, rendezvous)
    generators = [cluster.start(f"load-{node.name}", [*command, f"--target=grpc://{node.grpc}"]) for node in nodes]
    return {"nodes": [*nodes], "generators": generators, "database": database, "s3": [s3]}, nodes


def start_database(cluster: Cluster, cell: Cell, settings: Settings) -> list[Process]:
    """Returns the process of PostgreSQL or of the TiKV mock, and none for a real TiKV."""
    if settings.store == "postgres":
        return [cluster.postgres(max_connections=100 + 10 * cell.nodes).process]
    # Each key begins with `B` and the letter of its table.
    options = [f"--split-at=B{table}" for table in string.ascii_letters]
    options += ["--balance-leaders", f"--delay-ms={settings.delay_ms}", f"--pd-delay-ms={settings.delay_ms}"]
    mock = cluster.tikv(*options)
    return [mock] if mock else []


def start_fillers(cluster: Cluster, quotas: CpuQuotas) -> list[Process]:
    """Starts a process on each core that takes only the time that no other process wants.

    A call costs more CPU time on a mostly idle machine. Without fillers, that slows a single node more than eight.
    """
    fillers = []
    for core in os.sched_getaffinity(0):
        filler = cluster.start(f"filler{core}", [sys.executable, "-c", FILLER.format(parent=os.getpid())])
        os.sched_setaffinity(filler.pid, {core})
        quotas.add_idle(filler.pid)
        fillers.append(filler)
    return fillers


def generator_command(cell: Cell, rendezvous: str) -> list[str]:
    # A turn with a fixed number of calls lasts until all are made.
    seconds = 86_400 if "--calls" in cell.load else cell.seconds
    command = [program("BRAID_BENCH"), "run", *cell.load.split(), f"--join={rendezvous}", f"--objects={cell.objects}"]
    return [*command, f"--clients={cell.clients_per_node}", "--rounds=1", f"--seconds={seconds}", "--warm-up=0.5"]


def counters(nodes: list[Server]) -> dict[str, float]:
    """Returns sums over all nodes."""
    pages = [node.metrics() for node in nodes]

    def total(name: str, **labels: str) -> float:
        return sum(page.total(name, **labels) for page in pages)

    return {
        "reads": sum(total("braid_tikv_calls_total", call=call) for call in READS),
        "writes": sum(total("braid_tikv_calls_total", call=call) for call in WRITES),
        "timestamps": total("braid_tikv_timestamp_batch_sum"),
        "timestamp_requests": total("braid_tikv_timestamp_batch_count"),
        "transactions": total("braid_tikv_commits_total"),
        "conflicts": total("braid_tikv_commits_total", outcome="conflict"),
    }


class Usage:
    """Measures the CPU time of processes, and the idle time of the cores that they may use."""

    def __init__(self, processes: dict[str, list[Process]]) -> None:
        self._used = {role: [(each, each.cpu_seconds()) for each in group] for role, group in processes.items()}
        self._idle, self._start = idle_seconds(), time.monotonic()

    def since_start(self) -> tuple[float, dict[str, list[float]], float]:
        """Returns the seconds, the cores that each process used, and the idle cores."""
        seconds = time.monotonic() - self._start
        cores = {
            role: [(process.cpu_seconds() - before) / seconds for process, before in group]
            for role, group in self._used.items()
        }
        return seconds, cores, (idle_seconds() - self._idle) / seconds


def idle_seconds() -> float:
    """Returns the time that the cores have been idle, also while waiting for a disk."""
    cores = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    lines = map(str.split, Path("/proc/stat").read_text().splitlines())
    return sum(int(line[4]) + int(line[5]) for line in lines if line[0] in cores) / os.sysconf("SC_CLK_TCK")
