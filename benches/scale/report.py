"""The files of a run, which are written again after each cell."""

import json
from dataclasses import asdict
from pathlib import Path

import capacity
import plot
import tables
from cells import Cell, Settings
from harness import Failure
from results import Result


class Report:
    def __init__(self, folder: Path, settings: Settings) -> None:
        self.folder, self.settings = folder, settings
        self.results: list[Result] = []
        self.failures: list[str] = []

    def load(self) -> None:
        """Takes over the results and failures in the folder."""
        file = self.folder / "scale.json"
        if not file.exists():
            raise Failure(f"APPEND needs the results of an earlier run in {file}")
        saved = json.loads(file.read_text())
        if saved["settings"] != asdict(self.settings):
            raise Failure(f"{file} was measured with other settings: {saved['settings']}")
        for result in saved["results"]:
            del result["limit"]
            self.results.append(Result(**result | {"cell": Cell(**result["cell"])}))
        self.failures = saved["failures"]

    def summary(self) -> str:
        plan = capacity.plan(self.results) if self.settings.store == "tikv" else []
        parts = [tables.curves(self.results), tables.comparisons(self.results), *plan]
        return "\n\n".join([*filter(None, parts), *self.failures])

    def save(self) -> None:
        results = [asdict(result) | {"limit": result.limit} for result in self.results]
        saved = {"settings": asdict(self.settings), "results": results, "failures": self.failures}
        self.folder.mkdir(parents=True, exist_ok=True)
        (self.folder / "scale.json").write_text(json.dumps(saved, indent=2) + "\n")
        (self.folder / "scale.svg").write_text(plot.draw(self.results), encoding="utf-8")
        cells = tables.table(tables.CELL_HEADER, [tables.cell_row(result) for result in self.results])
        page = f"{tables.conditions(self.settings)}\n\n{cells}\n\n{self.summary()}\n"
        (self.folder / "scale.md").write_text(page, encoding="utf-8")
