"""What is measured. A part has cells, and a cell is one workload on one cluster."""

import math
import os
from dataclasses import dataclass, replace

from harness import Failure, counts, setting
from harness.cluster import shared_store

CLIENTS_PER_NODE = 16
FILES_PER_DIRECTORY = 100


@dataclass(frozen=True)
class Settings:
    """The conditions that all cells of a report share."""

    quota_percent: float
    period_ms: float
    delay_ms: int
    s3_latency_ms: int
    objects: int
    seconds: float
    pd: str
    kv_options: str
    node_options: str
    # `tikv` or `postgres`.
    store: str = "tikv"
    # Whether fillers keep the cores busy while nodes have a quota.
    fill: bool = True

    @staticmethod
    def from_environment() -> Settings:
        quota, period = setting("QUOTA", 6), setting("PERIOD_MS", 20)
        if quota * period < 100 or not 1 <= period <= 1000:
            raise Failure("PERIOD_MS must be 1 to 1000, and QUOTA percent of it at least 1 ms")
        if quota > 100:
            raise Failure("QUOTA must be at most 100, because each node has one thread")
        return Settings(
            quota_percent=quota,
            period_ms=period,
            delay_ms=counts("DELAY_MS", "1", least=0)[0],
            s3_latency_ms=counts("LATENCY_MS", "5", least=0)[0],
            objects=counts("OBJECTS", "5000")[0],
            seconds=setting("SECONDS_EACH", 3),
            pd=os.environ.get("PD", ""),
            kv_options=os.environ.get("KV_OPTIONS", ""),
            node_options=os.environ.get("NODE_OPTIONS", ""),
            store=shared_store(),
            fill=os.environ.get("FILL") != "0",
        )


@dataclass(frozen=True)
class Cell:
    part: str
    # The workload and its options for `braid-bench run`.
    load: str
    nodes: int
    objects: int
    seconds: float
    clients_per_node: int = CLIENTS_PER_NODE
    has_quota: bool = True
    # One of `now`, `before`, `batch-commands` and `one-program`.
    variant: str = "now"

    @property
    def name(self) -> str:
        return f"{self.part}.{self.variant}.nodes_{self.nodes}"


# The title and the load of each curve. Commits and merges are prepared, so their number is fixed and their time is not.
CURVES = {
    "stat": ("stat at a branch", "stat"),
    "stat-tag": ("stat at a tag", "stat --at tag"),
    "stat-commit": ("stat at a commit id", "stat --at commit"),
    "list": ("lists of 1,000", "list"),
    "put": ("puts, one branch", "put"),
    "spotify": ("Spotify mix, one branch", "spotify"),
    "branch": ("new branches", "branch"),
    "commit-many": ("commits, many branches", "commit --changes 10 --calls {calls}"),
    "merge-many": ("merges, many branches", "merge-train --branches {clients} --calls {calls}"),
    "merge": ("merges, one branch", "merge-train --calls {calls}"),
    "rename-many": ("renames, many branches", "rename --branches {clients}"),
    "rename": ("renames, one branch", "rename"),
}
COMPARISONS = ["conflicts", "hot-renames", "cpu", "cpu-commit"]


def curve(part: str, sizes: list[int], settings: Settings) -> list[Cell]:
    load = CURVES[part][1]
    # A commit takes about 10 ms of CPU time. A client's first merge is trivial, so there are at least two.
    calls = max(2, math.ceil(settings.seconds * settings.quota_percent / CLIENTS_PER_NODE))
    largest = max(8, *sizes)
    # On one branch, each client renames another directory.
    least = largest * CLIENTS_PER_NODE * FILES_PER_DIRECTORY if part == "rename" else 0
    objects = max(settings.objects, least)

    def cell(nodes: int) -> Cell:
        # Merges into one branch take turns, so every cluster makes as many, and meets as much periodic work.
        own_calls = math.ceil(calls * largest / nodes) if part == "merge" else calls
        options = load.format(calls=own_calls, clients=nodes * CLIENTS_PER_NODE)
        return Cell(part, options, nodes, objects, settings.seconds)

    return [cell(nodes) for nodes in sizes]


def comparison(part: str, settings: Settings, has_before: bool) -> list[Cell]:
    versions = ["before", "now"] if has_before else ["now"]
    if part == "conflicts":
        cell = Cell(part, "put", 16, settings.objects, 3 * settings.seconds, clients_per_node=2, has_quota=False)
        return [replace(cell, variant=variant) for variant in versions]
    if part == "hot-renames":
        objects = max(settings.objects, 4 * CLIENTS_PER_NODE * FILES_PER_DIRECTORY)
        cell = Cell(part, "rename", 1, objects, settings.seconds, has_quota=False)
        return [replace(cell, nodes=nodes, variant=variant) for nodes in (1, 4) for variant in versions]
    cell = Cell(part, "spotify", 1, settings.objects, settings.seconds / 2, clients_per_node=32, has_quota=False)
    if part == "cpu-commit":
        return [replace(cell, load="stat --at commit", variant=variant) for variant in versions]
    # These differences are small beside a machine's noise, so the variants take three short turns.
    turns = 3 * [replace(cell, variant=variant) for variant in [*versions, "batch-commands"]]
    return [*turns, replace(cell, load="spotify --connections 1", variant="one-program")]


def selected(settings: Settings) -> list[Cell]:
    """Returns the cells to measure, in order."""
    # The comparisons count the calls and conflicts of TiKV.
    known = [*(COMPARISONS if settings.store == "tikv" else []), *CURVES]
    parts = os.environ.get("PARTS", "").replace("curves", " ".join(CURVES)).split() or known
    if unknown := [part for part in parts if part not in known]:
        raise Failure(f"PARTS has '{unknown[0]}', but there are only: curves {' '.join(known)}")
    sizes, has_before = counts("NODES", "1 8 2 4"), bool(os.environ.get("BEFORE"))
    cells = []
    for part in parts:
        one_round = curve(part, sizes, settings) if part in CURVES else comparison(part, settings, has_before)
        cells += counts("ROUNDS", "1")[0] * one_round
    return cells
