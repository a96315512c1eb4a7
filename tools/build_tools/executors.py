"""Two ways to run test programs. With nextest, each test has a process, a time limit and a recorded time."""

import json
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol
from xml.etree import ElementTree

from . import cache
from .programs import Build, Program, own_variables


@dataclass(frozen=True)
class Job:
    """A program, and the tests that it is expected to run."""

    program: Program
    tests: set[str]


@dataclass(frozen=True)
class Result:
    job: Job
    # Whether each expected test has run and passed. An interrupted program has not passed.
    passed: bool
    seconds: float
    # It is empty without nextest.
    seconds_by_test: dict[str, float]


class Executor(Protocol):
    # A pass counts only for the executor that made it.
    version: str

    def run(self, jobs: list[Job], filters: Sequence[str], variables: dict[str, str]) -> Iterator[Result]:
        """Runs the programs with these arguments. One that an interruption kept from starting has no result."""


def available(build: Build) -> Executor:
    nextest = shutil.which("cargo-nextest")
    return Nextest(nextest, build) if nextest else OneByOne()


class OneByOne:
    """Runs each program as `cargo test` does."""

    version = "libtest"

    def run(self, jobs: list[Job], filters: Sequence[str], variables: dict[str, str]) -> Iterator[Result]:
        for job in jobs:
            print(f"Running {job.program.name}", flush=True)
            began = time.monotonic()
            command = [str(job.program.file), *filters]
            with tempfile.NamedTemporaryFile("r", errors="replace") as copy:
                with subprocess.Popen(["tee", copy.name], stdin=subprocess.PIPE) as tee:
                    code = cache.wait_for(command, job.program.folder, own_variables(job.program, variables), tee.stdin)
                # A test that ends the process with 0 keeps the others from running.
                ran_all = f"test result: ok. {len(job.tests)} passed;" in copy.read()
            yield Result(job, code == 0 and ran_all, time.monotonic() - began, {})
            if code in (128 + signal.SIGINT, 128 + signal.SIGTERM):
                return


class Nextest:
    def __init__(self, file: str, build: Build) -> None:
        self._command, self._build = [file, "nextest"], build
        self.version = subprocess.check_output([*self._command, "--version"], text=True)

    def run(self, jobs: list[Job], filters: Sequence[str], variables: dict[str, str]) -> Iterator[Result]:
        description = self._describe(jobs)
        with tempfile.TemporaryDirectory() as temporary:
            folder = Path(temporary)
            report = folder / "junit.xml"
            # Given the built programs, nextest does not call Cargo, which would need more variables than tests get.
            files = {
                "binaries.json": json.dumps(description),
                "cargo.json": self._build.metadata,
                "report.toml": f"[profile.default.junit]\npath = {json.dumps(str(report))}\n",
            }
            for name, content in files.items():
                (folder / name).write_text(content)
            options = [
                f"--binaries-metadata={folder}/binaries.json",
                f"--cargo-metadata={folder}/cargo.json",
                f"--tool-config-file=braid:{folder}/report.toml",
            ]
            cache.wait_for([*self._command, "run", *options, "--", *filters], cache.SOURCE, variables)
            suites = (
                {suite.get("name"): suite for suite in ElementTree.parse(report).getroot()} if report.exists() else {}
            )
        ids = {binary["binary-path"]: name for name, binary in description["rust-binaries"].items()}
        for job in jobs:
            suite = suites.get(ids[str(job.program.file)])
            cases = [] if suite is None else list(suite.iter("testcase"))
            passed = {case.attrib["name"] for case in cases if not _has_failed(case)}
            seconds = {case.attrib["name"]: float(case.attrib["time"]) for case in cases}
            if cases:
                yield Result(job, passed == job.tests, sum(seconds.values()), seconds)

    def _describe(self, jobs: list[Job]) -> dict[str, Any]:
        """Returns nextest's description of the build, with only the programs of these jobs."""
        options = ["--locked", "--cargo-quiet", "--list-type=binaries-only", "--message-format=json"]
        description: dict[str, Any] = json.loads(
            cache.cargo_output(["nextest", "list", *options, *self._build.selection])
        )
        files = {str(job.program.file) for job in jobs}
        binaries = description["rust-binaries"].items()
        return {**description, "rust-binaries": {name: each for name, each in binaries if each["binary-path"] in files}}


def _has_failed(case: ElementTree.Element) -> bool:
    return any(part.tag in ("failure", "error", "skipped") for part in case)
