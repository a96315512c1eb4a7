"""Computes the capacity plan of the report. docs/internals/resources.md describes its method and assumptions."""

import math

from results import Result, medians
from tables import number, table

RATE = 1_600_000
# The mix's weights are in benches/load/src/workload/mix.rs.
WRITE_RATE = RATE * 528 / 10_002
NODE_CORES, NODE_BUSY = 8, 0.7
STORE_CORES, STORE_READS, STORE_WRITES, REPLICAS = 16, 100_000, 10_000, 3
DOLLARS_PER_CORE_MONTH = 0.04 * 730
# Assumed for one repository's feed.
FEED_EVENTS_PER_SECOND = 40_000

# The parts whose largest cluster gives an estimate.
SOURCES = {"cpu": "mix on a busy node", "spotify": "mix on {nodes} small nodes", "cpu-commit": "`stat` at a commit id"}
COUNTERS = ["reads", "writes", "timestamps", "timestamp_requests"]


def machines(component: str, calculation: str, count: float, cores: int) -> list[str]:
    whole = math.ceil(count)
    return [component, calculation, f"{whole:,}", f"${round(whole * cores * DOLLARS_PER_CORE_MONTH, -2):,.0f}"]


def components(name: str, result: Result) -> list[list[str]]:
    cores, reads, writes = NODE_CORES * NODE_BUSY, result.per_call("reads"), result.per_call("writes")
    needs = [
        ("nodes", f"{result.cpu_ms:.3f} ms ÷ {cores:g} cores", result.cpu_ms / 1000 / cores, NODE_CORES),
        ("TiKV stores for reads", f"{reads:.3f} ÷ {STORE_READS:,}", reads / STORE_READS, STORE_CORES),
    ]
    if result.cell.load == "spotify":
        calculation = f"{writes:.3f} × {REPLICAS} replicas ÷ {STORE_WRITES:,}"
        needs.append(("TiKV stores for writes", calculation, writes * REPLICAS / STORE_WRITES, STORE_CORES))
    return [machines(f"{name}: {what}", f"{RATE:,} × {text}", RATE * each, size) for what, text, each, size in needs]


def loads(mix: Result) -> list[list[str]]:
    writes, hour = f"{number(WRITE_RATE)} writes/s", WRITE_RATE * 3600 / 1e9
    stamps, requests = mix.per_call("timestamps"), mix.per_call("timestamp_requests")
    feeds = math.ceil(WRITE_RATE / FEED_EVENTS_PER_SECOND)
    return [
        ["timestamps from PD", f"{RATE:,} × {stamps:.3f}", f"{number(RATE * stamps)}/s"],
        ["requests to PD for them", f"{RATE:,} × {requests:.3f}", f"{number(RATE * requests)}/s"],
        ["request results in TiKV", f"{writes} × 26 to 52 hours", f"{26 * hour:.1f} to {52 * hour:.1f} billion rows"],
        ["audit log in TiKV", f"{writes} × up to 90 minutes", f"{number(hour * 1000 * 1.5)} million records"],
        ["audit log in the bucket", f"{writes} × 1 day", f"{24 * hour:.1f} billion records a day"],
        ["change feed", f"{writes} ÷ {FEED_EVENTS_PER_SECOND:,} events/s", f"at least {feeds} repositories"],
    ]


def plan(results: list[Result]) -> list[str]:
    """Returns the measured inputs, the machines and the other loads. It needs a result of the Spotify mix."""
    sources = {}
    for part, name in SOURCES.items():
        if cells := [each for each in medians(results, part) if each.cell.variant == "now"]:
            sources[name.format(nodes=cells[-1].cell.nodes)] = cells[-1]
    mix = next((each for each in sources.values() if each.cell.load == "spotify"), None)
    if not mix:
        return []
    header = ["per call", "node CPU time", "TiKV reads", "TiKV writes", "timestamps", "requests to PD"]
    inputs = [
        [name, f"{each.cpu_ms:.3f} ms", *(f"{each.per_call(counter):.3f}" for counter in COUNTERS)]
        for name, each in sources.items()
    ]
    rows = [row for name, each in sources.items() for row in components(name, each)]
    return [
        table(header, inputs),
        table(["component", "calculation", "machines", "monthly cost"], rows),
        table(["load", "calculation", "result"], loads(mix)),
    ]
