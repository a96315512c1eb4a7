"""Runs many suites, two at a time, and remembers which have passed with which inputs."""

import math
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path

from . import binaries
from .cache import CHECKOUT, LEFT_OUT, PASSED, PASSED_IN_FULL_RUN, synchronized
from .inputs import fingerprint
from .suite import Suite


class _Running:
    def __init__(self, suite: Suite, inputs: str, cached: bool) -> None:
        self.suite, self.inputs, self.began = suite, inputs, time.monotonic()
        # The output of a suite that runs beside another is shown in one piece.
        self.output = None if suite.alone else tempfile.TemporaryFile()  # noqa: SIM115
        # A pass is recorded for this checkout, so the binaries must be its own.
        foreign = set(map(binaries.variable, binaries.DEBUG_FILES))
        variables = {name: value for name, value in os.environ.items() if name not in foreign}
        self.process = subprocess.Popen(
            [sys.executable, CHECKOUT / "tools/suites", "run", suite.name],
            # In a full run, `tools/test` skips nothing either.
            env={**variables, "CACHED": str(int(cached))},
            stdin=subprocess.DEVNULL,
            stdout=self.output,
            stderr=self.output,
            start_new_session=True,
        )

    def show_output(self) -> None:
        if self.output:
            with self.output:
                self.output.seek(0)
                shutil.copyfileobj(self.output, sys.stdout.buffer)

    def stop(self) -> None:
        """Interrupts the suite, so that it stops its servers, and then kills what is left."""
        for number in (signal.SIGINT, signal.SIGKILL):
            with suppress(ProcessLookupError, subprocess.TimeoutExpired):
                os.killpg(self.process.pid, number)
                self.process.wait(10)
        self.show_output()


class Run:
    """A cached run skips what has ever passed with the same inputs. A full run skips only what has passed in a full
    run that was interrupted or failed. No suite starts that is expected to end more than `seconds` from now,
    and one that still runs `grace_seconds` after that is stopped. A `required` suite has `overtime_seconds` more, and
    one that runs `always` has no limit.

    A limited run costs what has changed. So it does not take up what an earlier one left out, until that suite's inputs
    change again, unless it is required."""

    def __init__(self, cached: bool, seconds: float, grace_seconds: float, overtime_seconds: float) -> None:
        self.cached, self.deadline = cached, time.monotonic() + seconds
        self.grace_seconds, self.overtime_seconds = grace_seconds, overtime_seconds
        self.running: list[_Running] = []
        self.results: list[str] = []
        self.failed: list[Suite] = []
        self.left_out: list[str] = []

    def all(self, suites: list[Suite]) -> bool:
        """Runs the suites and prints a summary. Returns whether none has failed."""
        with synchronized():
            PASSED.mkdir(exist_ok=True)
        # Those that have waited longest go first, so that a series of limited runs gets to each.
        ordered = sorted(suites, key=_last_pass) if self.cached else suites
        try:
            for suite in ordered:
                self._wait(until=0 if suite.alone else 1)
                self._start(suite)
                self._wait(until=0 if suite.alone else 2)
            self._wait(until=0)
        finally:
            for running in self.running:
                running.stop()
                self._report(running.suite, "interrupted")
            print("\nSummary", *self.results, sep="\n")
        if self.left_out:
            print("Left out:", *self.left_out)
            print("`make verify-all CACHED=1` runs all of these, and `make NAME` one.")
        elif not self.cached and not self.failed:
            for suite in suites:
                shutil.rmtree(PASSED_IN_FULL_RUN / suite.name, ignore_errors=True)
        return not self.failed

    def _start(self, suite: Suite) -> None:
        inputs = fingerprint(suite)
        was_left_out = not suite.required and (LEFT_OUT / suite.name / inputs).exists()
        if self.cached and not suite.always and (PASSED / suite.name / inputs).exists():
            self._report(suite, "skipped: it has passed with the same inputs")
        elif not self.cached and (PASSED_IN_FULL_RUN / suite.name / inputs).exists():
            self._report(suite, "skipped: it has passed earlier in this full run")
        elif blocker := next((failed for failed in self.failed if failed.required), None):
            self._leave_out(suite, f"{blocker.name} has failed")
        elif self.cached and self.deadline < math.inf and was_left_out:
            self._leave_out(suite, "it did not fit earlier, and its inputs have not changed since")
        elif suite.seconds > self._count_seconds_left(suite):
            _record(LEFT_OUT / suite.name / inputs, True)
            self._leave_out(suite, f"it may take {suite.seconds} s, which is more than the time left")
        else:
            print(f"Running {suite.name}", flush=True)
            self.running.append(_Running(suite, inputs, self.cached))

    def _wait(self, until: int) -> None:
        while len(self.running) > until:
            time.sleep(0.05)
            for ended in [running for running in self.running if running.process.poll() is not None]:
                self.running.remove(ended)
                self._finish(ended)
            self._stop_late_suites()

    def _count_seconds_left(self, suite: Suite) -> float:
        if suite.always:
            return math.inf
        return self.deadline + (self.overtime_seconds if suite.required else 0) - time.monotonic()

    def _stop_late_suites(self) -> None:
        for late in [each for each in self.running if self._count_seconds_left(each.suite) < -self.grace_seconds]:
            late.stop()
            self.running.remove(late)
            _record(LEFT_OUT / late.suite.name / late.inputs, True)
            self._leave_out(
                late.suite, f"it was stopped at the time limit, after {time.monotonic() - late.began:.0f} s"
            )

    def _finish(self, ended: _Running) -> None:
        suite, passed = ended.suite, ended.process.returncode == 0
        ended.show_output()
        _record(LEFT_OUT / suite.name / ended.inputs, False)
        if not passed:
            self.failed.append(suite)
        # Files that were edited meanwhile may or may not have been tested.
        is_proven = passed and fingerprint(suite) == ended.inputs
        for records in [PASSED] if self.cached and is_proven else [PASSED, PASSED_IN_FULL_RUN]:
            _record(records / suite.name / ended.inputs, is_proven)
        self._report(suite, f"{'passed' if passed else 'FAILED'} in {time.monotonic() - ended.began:.0f} s")

    def _leave_out(self, suite: Suite, reason: str) -> None:
        self.left_out.append(suite.name)
        self._report(suite, f"LEFT OUT: {reason}")

    def _report(self, suite: Suite, result: str) -> None:
        self.results.append(f"{suite.name:<28} {result}")
        print(self.results[-1], flush=True)


def _record(file: Path, holds: bool) -> None:
    if holds:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
    else:
        file.unlink(missing_ok=True)


def _last_pass(suite: Suite) -> float:
    if suite.required:
        return -1
    return max((record.stat().st_mtime for record in (PASSED / suite.name).glob("*")), default=0)
