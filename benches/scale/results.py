"""The result of a cell, and what limited it."""

from dataclasses import dataclass

from cells import Cell

# Nodes are the limit if they use this share of their quota. Another process is one if it uses this share of its thread.
SATURATED = 0.85
# With less of the machine idle, processes wait for a core.
LEAST_IDLE = 0.1


@dataclass(frozen=True)
class Result:
    cell: Cell
    seconds: float
    calls: int
    failed: int
    errors: list[str]
    # The cores that each process may use or did use, on average.
    quota: float | None
    node_cores: list[float]
    generator_cores: list[float]
    database_cores: float
    s3_cores: float
    # The share of the machine that was idle or ran fillers, and the cores that other programs and the hypervisor took.
    idle: float
    other_cores: float
    # The growth of the nodes' counters, by the names in `measurement.counters`.
    counters: dict[str, float]

    @property
    def rate(self) -> float:
        return self.calls / self.seconds

    @property
    def cpu_ms(self) -> float:
        """The nodes' CPU time per call."""
        return 1000 * sum(self.node_cores) / self.rate

    @property
    def quota_use(self) -> float:
        return sum(self.node_cores) / len(self.node_cores) / self.quota if self.quota else 0

    @property
    def conflicts(self) -> float:
        """The share of transactions that conflicted."""
        return self.counters["conflicts"] / max(self.counters["transactions"], 1)

    def per_call(self, counter: str) -> float:
        return self.counters[counter] / self.calls

    @property
    def limit(self) -> str:
        """What limited the rate. Only `nodes` and `waiting` are properties of Braid."""
        causes = {
            "errors": self.failed > 0,
            "generator": max(self.generator_cores) >= SATURATED,
            "database": self.database_cores >= SATURATED,
            "S3": self.s3_cores >= SATURATED,
            "machine": self.idle < LEAST_IDLE,
            "nodes": (self.quota_use if self.quota else max(self.node_cores)) >= SATURATED,
        }
        return next((cause for cause, holds in causes.items() if holds), "waiting")


def medians(results: list[Result], part: str) -> list[Result]:
    """Returns the median round of each cell of a part, by number of nodes. Of two, the worse one counts."""
    rounds: dict[str, list[Result]] = {}
    for result in results:
        if result.cell.part == part:
            rounds.setdefault(result.cell.name, []).append(result)

    def cost(result: Result) -> float:
        costs = {"cpu": result.cpu_ms, "cpu-commit": result.cpu_ms, "conflicts": result.conflicts}
        return costs.get(part, -result.rate)

    chosen = [sorted(each, key=cost)[len(each) // 2] for each in rounds.values()]
    return sorted(chosen, key=lambda result: result.cell.nodes)


def speedups(results: list[Result], part: str) -> list[tuple[Result, float]]:
    """Returns the points of a curve, each with its rate divided by that of one node; none without that rate."""
    points = medians(results, part)
    return [(point, point.rate / points[0].rate) for point in points if points[0].cell.nodes == 1]
