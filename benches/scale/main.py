"""Measures the cells one by one. With --check it only checks the settings, which needs no build."""

import os
import sys
import time
from collections.abc import Callable
from pathlib import Path

import tables
from cells import COMPARISONS, Cell, Settings, selected
from harness import CpuQuotas, Failure, program, run
from measurement import measure
from report import Report
from results import Result


def measure_all(cells: list[Cell], report: Report, measure_one: Callable[[Cell, Settings], Result]) -> int:
    """Prints and saves each result at once. Returns the number of cells that failed."""
    earlier = len(report.failures)
    for cell in cells:
        try:
            result = measure_one(cell, report.settings)
            report.results.append(result)
            print(tables.row(tables.cell_row(result)), flush=True)
            if result.failed:
                raise Failure(f"{result.failed} calls had errors, such as: {result.errors[0]}")
        # Whatever went wrong, the next cell has a new cluster.
        except Exception as error:
            report.failures.append(f"{cell.name} failed: {error}")
            print(report.failures[-1], flush=True)
        report.save()
    return len(report.failures) - earlier


def main() -> None:
    settings = Settings.from_environment()
    cells, report = selected(settings), Report(Path(os.environ["REPORTS"]), settings)
    if any(cell.has_quota for cell in cells):
        try:
            CpuQuotas(settings.period_ms)
        except Failure as failure:
            raise Failure(f"{failure}. PARTS='{' '.join(COMPARISONS)}' runs without quotas.") from None
    if os.environ.get("BEFORE"):
        program("BEFORE")
    if os.environ.get("APPEND") == "1":
        report.load()
    if "--check" in sys.argv:
        return
    print(f"{tables.conditions(settings)}\n\n{tables.table(tables.CELL_HEADER, [])}", flush=True)
    started = time.monotonic()
    try:
        failed = measure_all(cells, report, measure)
    finally:
        report.save()
        print(f"\n{report.summary()}\n\nThis took {time.monotonic() - started:.0f} s. Results are in {report.folder}.")
    if failed:
        raise Failure(f"{failed} of {len(cells)} cells")


if __name__ == "__main__":
    run(main)
