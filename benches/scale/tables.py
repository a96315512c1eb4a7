"""Formats results as Markdown."""

from collections.abc import Sequence

from cells import COMPARISONS, CURVES, Settings
from results import Result, medians, speedups

CELL_HEADER = [
    *["cell", "calls/s", "CPU ms per call", "quota used", "generators", "database", "S3", "other programs"],
    *["machine idle", "TiKV calls per call", "conflicts", "limit"],
]


def number(value: float) -> str:
    """Formats a number with three significant digits, and at most two decimals."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.{0 if rounded >= 100 else 1 if rounded >= 10 else 2}f}"


def percent(share: float, decimals: int = 0) -> str:
    return f"{100 * share:.{decimals}f} %"


def row(cells: Sequence[str]) -> str:
    return f"| {' | '.join(cells)} |"


def table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    return "\n".join([row(header), "|---" * len(header) + "|", *map(row, rows)])


def conditions(settings: Settings) -> str:
    if settings.store == "postgres":
        store = "PostgreSQL has its default settings. Its calls and conflicts are not counted."
    elif settings.pd:
        store = f"TiKV is at {settings.pd}."
    else:
        store = f"The TiKV mock has a region for each table, and delays calls and timestamps by {settings.delay_ms} ms."
    return (
        f"On the curves, each node has {settings.quota_percent:g} % of a core, in periods of {settings.period_ms:g} ms."
        f"\n{store} S3 has {settings.s3_latency_ms} ms of latency."
        "\nThe CPU use of generators, stores and other programs is in cores."
    )


def cell_row(result: Result) -> list[str]:
    return [
        result.cell.name,
        number(result.rate),
        f"{result.cpu_ms:.3f}",
        percent(result.quota_use) if result.quota else "no quota",
        *map(number, [sum(result.generator_cores), result.database_cores, result.s3_cores, result.other_cores]),
        percent(result.idle),
        number(result.per_call("reads") + result.per_call("writes")),
        percent(result.conflicts, 1),
        result.limit,
    ]


def curves(results: list[Result]) -> str:
    """Returns the speed-ups. A cell that the nodes' CPU time did not limit names its limit."""

    def marked(value: float, result: Result) -> str:
        return number(value) + ("" if result.limit == "nodes" else f" ({result.limit})")

    sizes = sorted({result.cell.nodes for result in results if result.quota} - {1})
    rows = []
    for part, (title, _) in CURVES.items():
        if points := speedups(results, part):
            ratios = {result.cell.nodes: marked(ratio, result) for result, ratio in points}
            cells = [result for result, _ in points]
            rates = [marked(cells[0].rate, cells[0]), *(ratios.get(size, "") for size in sizes)]
            least = [min(cell.quota_use for cell in cells), min(cell.idle for cell in cells)]
            rows.append([title, *rates, *map(percent, least)])
    header = ["operation", "1 node, calls/s", *(f"{size} nodes, ratio" for size in sizes)]
    return table([*header, "lowest quota use", "lowest idle share"], rows) if rows else ""


def compared(result: Result) -> tuple[str, float, str]:
    """Returns the title, the value and the unit of a comparison's cell."""
    return {
        "conflicts": ("transactions that conflict, puts on one branch", 100 * result.conflicts, " %"),
        "hot-renames": ("directory renames on one branch", result.rate, "/s"),
        "cpu": ("node CPU time per call of the Spotify mix", 1000 * result.cpu_ms, " µs"),
        "cpu-commit": ("node CPU time per stat at a commit id", 1000 * result.cpu_ms, " µs"),
    }[result.cell.part]


def comparisons(results: list[Result]) -> str:
    rows = []
    for part in COMPARISONS:
        cells = medians(results, part)
        before = {each.cell.nodes: compared(each)[1] for each in cells if each.cell.variant == "before"}
        for result in cells:
            (title, value, unit), cell = compared(result), result.cell
            ratio = number(value / before[cell.nodes]) if before.get(cell.nodes) and cell.variant != "before" else ""
            rows.append([title, str(cell.nodes), cell.variant, number(value) + unit, ratio, result.limit])
            if part == "conflicts":
                # Unlike the share, this does not fall with the number of background transactions.
                per_put = number(100 * result.per_call("conflicts"))
                rows.append(["conflicts per 100 puts", str(cell.nodes), cell.variant, per_put, "", result.limit])
    return table(["measurement", "nodes", "variant", "result", "ratio to before", "limit"], rows) if rows else ""
