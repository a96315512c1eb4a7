"""Runs one tier of the Rust tests, and skips each program whose tests have all passed with the same inputs."""

import json
import os
from collections.abc import Sequence
from pathlib import Path

from . import executors
from .cache import OUTPUT, PASSED_PROGRAMS
from .executors import Job, Result
from .programs import Build, Inputs, Program, list_tests

# The arguments with which a program runs each tier. The second has the tests in modules named `long`.
TIERS = {"first": ["--skip", "::long::"], "second": ["::long::"]}
# A test of the first tier that takes longer is marked. This leaves room for a slow machine.
QUICK_SECONDS = 10
SLOWEST_SHOWN = 20


class Run:
    def __init__(self, build: Build) -> None:
        self._programs = build.programs
        self._executor = executors.available(build)
        self._inputs = Inputs(self._executor.version)
        # The keys are taken before any test runs, and again before a pass is recorded.
        self._keys = {program: self._inputs.key(program) for program in self._programs}

    def tier(self, tier: str, may_skip: bool) -> bool:
        """Runs the tests of a tier, and returns whether all have passed."""
        jobs = self._jobs(TIERS[tier])
        if stray := next((job for job in jobs if any(test.startswith("long::") for test in job.tests)), None):
            raise SystemExit(f"the module `long` of {stray.program.name} must be inside another, such as `tests`")
        may_skip = may_skip and not self._inputs.has_real_store
        skipped = [job for job in jobs if may_skip and self._record(job.program, tier).exists()]
        to_run = [job for job in jobs if job not in skipped]
        results = self._execute(to_run, TIERS[tier], [tier])
        for result in results:
            program = result.job.program
            if result.passed and not self._inputs.has_real_store and self._inputs.key(program) == self._keys[program]:
                _write(self._record(program, tier), json.dumps(result.seconds_by_test))
        self._show_times(tier, results, skipped)
        if skipped:
            print(f"Skipped {_count(skipped)}, after a pass with the same inputs. CACHED=0 skips nothing.")
        return _conclude(to_run, results)

    def filtered(self, filters: Sequence[str]) -> bool:
        """Runs the tests that these arguments choose. Nothing is skipped, and no pass is recorded."""
        jobs = self._jobs(filters)
        if not jobs:
            raise SystemExit(f"no test matches '{' '.join(filters)}'")
        return _conclude(jobs, self._execute(jobs, filters, list(TIERS)))

    def _jobs(self, filters: Sequence[str]) -> list[Job]:
        jobs = (Job(program, list_tests(program, filters, self._inputs.variables)) for program in self._programs)
        return [job for job in jobs if job.tests]

    def _execute(self, jobs: list[Job], filters: Sequence[str], tiers: Sequence[str]) -> list[Result]:
        """Runs the jobs. A failure takes back what its program has passed of these tiers."""
        results = []
        for result in self._executor.run(jobs, filters, self._inputs.variables) if jobs else []:
            results.append(result)
            for tier in [] if result.passed else tiers:
                self._record(result.job.program, tier).unlink(missing_ok=True)
        return results

    def _record(self, program: Program, tier: str) -> Path:
        return PASSED_PROGRAMS / program.package / program.target / tier / self._keys[program]

    def _show_times(self, tier: str, results: list[Result], skipped: list[Job]) -> None:
        if results:
            print("\nSeconds by program, with its number of tests")
        for result in sorted(results, key=lambda result: -result.seconds):
            print(f"{result.seconds:8.1f}  {result.job.program.name} ({len(result.job.tests)})")
        measured = _rows({result.job.program: result.seconds_by_test for result in results})
        if measured:
            print("\nThe slowest tests")
        for seconds, program, test in measured[:SLOWEST_SHOWN]:
            is_misplaced = tier == "first" and seconds > QUICK_SECONDS
            print(f"{seconds:8.1f}  {program} {test}{'  (too slow for the first tier)' * is_misplaced}")
        recorded = _rows({job.program: json.loads(self._record(job.program, tier).read_text()) for job in skipped})
        if rows := sorted(measured + recorded, reverse=True):
            file = OUTPUT / f"test-times-{tier}-tier.tsv"
            _write(file, "".join(f"{seconds:.3f}\t{program}\t{test}\n" for seconds, program, test in rows))
            print(f"\nThe time of each test is in {os.path.relpath(file)}.")


def _rows(times: dict[Program, dict[str, float]]) -> list[tuple[float, str, str]]:
    rows = [(seconds, program.name, test) for program, tests in times.items() for test, seconds in tests.items()]
    return sorted(rows, reverse=True)


def _conclude(jobs: list[Job], results: list[Result]) -> bool:
    passed = [result.job for result in results if result.passed]
    if jobs:
        print(f"Passed {_count(passed)}.")
    if others := [job.program.name for job in jobs if job not in passed]:
        print("These programs have FAILED, or did not finish:", ", ".join(others))
    return not others


def _count(jobs: list[Job]) -> str:
    tests = sum(len(job.tests) for job in jobs)
    return f"{tests:,} test{'s' * (tests != 1)} in {len(jobs)} program{'s' * (len(jobs) != 1)}"


def _write(file: Path, content: str) -> None:
    """Writes a file in one step, because its existence is a proof."""
    file.parent.mkdir(parents=True, exist_ok=True)
    partial = file.with_name(f"{file.name}.{os.getpid()}")
    partial.write_text(content)
    partial.replace(file)
