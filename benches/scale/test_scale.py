"""Tests of the benchmark's verdicts, arithmetic and files. They start no server."""

import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import capacity
import plot
import tables
from cells import Cell, Settings
from harness import CpuQuotas, Failure
from main import measure_all
from report import Report
from results import Result

SETTINGS = Settings(10, 20, 1, 5, 5000, 1, "", "", "")


def result(nodes, calls, **changes):
    counters = dict.fromkeys([*capacity.COUNTERS, "transactions", "conflicts"], calls / 2)
    cell = Cell("spotify", "spotify", nodes, 5000, 1)
    return replace(Result(cell, 1, calls, 0, [], 0.1, [0.1] * nodes, [0.1], 0.1, 0, 0.5, 0, counters), **changes)


class ScaleTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def test_a_cell_with_another_limit_is_marked(self):
        for limit, changes in {
            "errors": {"failed": 1},
            "generator": {"generator_cores": [0.1, 0.9]},
            "database": {"database_cores": 0.9},
            "S3": {"s3_cores": 0.9},
            "machine": {"idle": 0.05},
            "waiting": {"node_cores": [0.1, 0.02]},
        }.items():
            results = [result(2, 150, **changes), result(1, 100)]
            self.assertIn(f"| 100 | 1.50 ({limit}) |", tables.curves(results))
            points = ElementTree.fromstring(plot.draw(results)).findall(".//{*}circle")
            self.assertEqual([point.get("fill") for point in points], [plot.BLUE, "white"])

    def test_a_ratio_is_of_medians_and_needs_one_node(self):
        rounds = [result(2, calls) for calls in (500, 100, 190)]
        self.assertEqual(tables.curves(rounds), "")
        self.assertIn("| 100 | 1.90 |", tables.curves([*rounds, result(1, 100)]))

    def test_the_plan_follows_from_the_largest_cluster(self):
        machines = capacity.plan([result(8, 1600), result(1, 400)])[1]
        for row in ["0.500 ms ÷ 5.6 cores | 143 | $33,400", "0.500 ÷ 100,000 | 8 |", "÷ 10,000 | 240 |"]:
            self.assertIn(row, machines)

    def test_postgresql_has_no_plan_for_tikv(self):
        for store, has_plan in [("tikv", True), ("postgres", False)]:
            report = Report(self.folder, replace(SETTINGS, store=store))
            report.results = [result(1, 400)]
            self.assertEqual("TiKV stores" in report.summary(), has_plan)

    def test_a_failing_cell_loses_no_other(self):
        good = {1: result(1, 100), 4: result(4, 400)}
        cells = [result(nodes, 1).cell for nodes in (1, 2, 4)]
        self.assertEqual(measure_all(cells, Report(self.folder, SETTINGS), lambda cell, _: good[cell.nodes]), 1)
        saved = Report(self.folder, SETTINGS)
        saved.load()
        self.assertEqual(saved.results, list(good.values()))
        self.assertIn("nodes_2 failed", saved.summary())
        with self.assertRaisesRegex(Failure, "other settings"):
            Report(self.folder, replace(SETTINGS, delay_ms=2)).load()

    def quotas(self, v2_controllers, v1_controllers):
        (self.folder / "cgroup.subtree_control").write_text(v2_controllers)
        mounts = self.folder / "mounts"
        mounts.write_text(f"none {self.folder} cgroup2 rw 0 0\nnone {self.folder} cgroup rw,{v1_controllers} 0 0\n")
        return CpuQuotas(20, mounts)

    def test_quotas_are_written_for_both_versions(self):
        for pid, controllers, file, expected in [
            (1, ("hugetlb", "cpu,cpuacct"), "cpu.cfs_quota_us", ["1200", "-1"]),
            (2, ("cpuset cpu", "memory"), "cpu.max", ["1200 20000", "max 20000"]),
        ]:
            quotas = self.quotas(*controllers)
            quotas.add(pid)
            quotas.add_idle(pid + 10)
            for cores, text in zip([0.06, None], expected, strict=True):
                quotas.limit(cores)
                self.assertEqual(next(self.folder.glob(f"*-{pid}/{file}")).read_text(), text)
            [only] = self.folder.glob(f"*-{pid + 10}/cpu.*")
            self.assertEqual((only.name, only.read_text()), ("cpu.idle", "1"))
        with self.assertRaisesRegex(Failure, "controller 'cpu'"):
            self.quotas("cpuset", "cpuacct")
