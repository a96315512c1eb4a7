"""The programs that hold the Rust tests: building them, and the key of all that decides whether their tests pass.

The key starts from the built file, which covers the sources, features, included files and the compiler.
"""

import configparser
import hashlib
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path
from typing import Any

from .cache import SOURCE, TARGET, cargo, cargo_output, checkout_files

DECLARED = "tests/rust/inputs/inputs.ini"
# Naming this package turns on the features of the whole workspace, so no library is compiled twice.
INTEGRATION_TESTS = "braid-tests"
RUNNER_SETTINGS = [".config/nextest.toml", ".cargo/config.toml"]


@dataclass(frozen=True)
class Program:
    package: str
    # The name of its target, with underscores.
    target: str
    is_unit_test: bool
    file: Path
    # Its tests run in the folder of its package.
    folder: Path
    started_programs: tuple[Path, ...]

    @property
    def name(self) -> str:
        is_library = self.is_unit_test and self.target == self.package.replace("-", "_")
        return self.package if is_library else f"{self.package}::{self.target}"


class Inputs:
    """What tests read besides their own program, as `DECLARED` lists it. The cache must be synchronized."""

    def __init__(self, runner: str) -> None:
        self._runner = runner
        self._declared = configparser.ConfigParser(interpolation=None)
        self._declared.read_string((SOURCE / DECLARED).read_text())
        for program in self._declared.sections():
            for file in self._listed(program, "files"):
                if file != os.path.normpath(file) or not (SOURCE / file).exists():
                    sys.exit(f"{DECLARED} names '{file}', which must exist and have no '/' at its end")
        stores = [name for name in self._listed("every program", "stores") if name in os.environ]
        self.has_real_store = bool(stores)
        credentials = [name for name in os.environ if stores and name.startswith("AWS_")]
        names = [*self._listed("every program", "variables"), *stores, *credentials]
        self._commands = [
            Path(found) for found in map(shutil.which, self._listed("every program", "commands")) if found
        ]
        self.variables = {name: os.environ[name] for name in names if name in os.environ}
        # The caller's PATH differs between a shell, make and CI, which would keep them from sharing passes.
        folders = {str(command.parent) for command in self._commands}
        path = [folder for folder in os.get_exec_path() if os.path.normpath(folder) in folders]
        self.variables["PATH"] = os.pathsep.join(dict.fromkeys([*path, "/usr/bin", "/bin"]))

    def key(self, program: Program) -> str:
        """Returns a hash that changes with anything that the program's tests can read."""
        files = [program.file, *program.started_programs, *self._commands, *self._files_read_by(program)]
        digests = [(str(file), _digest(file)) for file in files]
        return hashlib.sha256(repr((self._runner, sorted(self.variables.items()), digests)).encode()).hexdigest()

    def _listed(self, section: str, field: str) -> list[str]:
        return self._declared.get(section, field, fallback="").split()

    def _files_read_by(self, program: Program) -> Iterable[Path]:
        declared = [*self._listed(program.target, "files"), *RUNNER_SETTINGS]
        prefixes = tuple("" if path == "." else f"{path}/" for path in declared)
        own = f"{program.folder.relative_to(SOURCE)}/"
        for name in self._checkout:
            # A test can open a file of its own package by a relative path, as proptest does with its regressions.
            if f"{name}/".startswith(prefixes) or (name.startswith(own) and not name.endswith(".rs")):
                yield SOURCE / name

    @cached_property
    def _checkout(self) -> list[str]:
        return [name for name in checkout_files() if (SOURCE / name).is_file()]


@dataclass(frozen=True)
class Build:
    programs: list[Program]
    # The options with which Cargo has built them, and its description of the workspace.
    selection: list[str]
    metadata: str


def build(crate: str | None) -> Build:
    """Builds the test programs of the workspace or of one crate, with the programs that they start."""
    metadata = cargo_output(["metadata", "--locked", "--no-deps", "--format-version=1"])
    packages = json.loads(metadata)["packages"]
    names = {package["manifest_path"]: package["name"] for package in packages}
    chosen = [package for package in packages if crate and package["name"] in (crate, f"braid-{crate}")]
    if crate is not None and not chosen:
        sys.exit(f"there is no crate '{crate}': docs/internals/crates.md lists them")
    selection = _targets_of(chosen[0]) if chosen else ["--workspace"]
    built = _artifacts(["test", "--no-run", *selection])
    if chosen and chosen[0]["name"] == INTEGRATION_TESTS:
        built += _artifacts(["build", "--workspace", "--examples"])
    tests = [each for each in built if each["profile"]["test"]]
    others = [each for each in built if not each["profile"]["test"]]
    programs = [
        Program(
            package=names[test["manifest_path"]],
            target=test["target"]["name"].replace("-", "_"),
            is_unit_test="test" not in test["target"]["kind"],
            file=Path(test["executable"]),
            folder=Path(test["manifest_path"]).parent,
            started_programs=_started_by(test, others),
        )
        for test in tests
    ]
    wanted = [program for program in programs if not chosen or program.package == chosen[0]["name"]]
    return Build(sorted(wanted, key=lambda program: program.name), selection, metadata)


def check_examples(build: Build) -> int:
    """Compiles and runs the examples in doc comments, and returns Cargo's exit code. That takes only seconds."""
    packages = json.loads(build.metadata)["packages"]
    names = [package["name"] for package in packages if any(target["doctest"] for target in package["targets"])]
    selection = [f"--package={name}" for name in [INTEGRATION_TESTS, *names]]
    return cargo(["test", "--quiet", "--locked", "--doc", *selection]) if names else 0


def list_tests(program: Program, filters: Sequence[str], variables: dict[str, str]) -> set[str]:
    """Returns the tests that the program runs with these arguments."""

    def listed(*options: str) -> set[str]:
        command = [str(program.file), "--list", "--format=terse", *options, *filters]
        listing = subprocess.run(command, env=own_variables(program, variables), stdout=subprocess.PIPE, check=False)
        if listing.returncode:
            sys.exit(f"{program.name} cannot list its tests")
        return {line.removesuffix(": test") for line in listing.stdout.decode().splitlines() if line.endswith(": test")}

    return listed() if {"--ignored", "--include-ignored"} & set(filters) else listed() - listed("--ignored")


def own_variables(program: Program, variables: dict[str, str]) -> dict[str, str]:
    """Adds the variables that Cargo gives a test. The tests of a macro load Rust's standard library at run time."""
    libraries = "DYLD_FALLBACK_LIBRARY_PATH" if sys.platform == "darwin" else "LD_LIBRARY_PATH"
    return {**variables, "CARGO_MANIFEST_DIR": str(program.folder), libraries: _standard_library()}


@cache
def _standard_library() -> str:
    return subprocess.check_output(["rustc", "--print", "target-libdir"], cwd=SOURCE, text=True).strip()


def _targets_of(package: dict[str, Any]) -> list[str]:
    # Naming only the integration tests would compile them a second time, into other files than those of the workspace.
    is_integration = package["name"] == INTEGRATION_TESTS
    selection = ["--workspace"] if is_integration else ["--package", INTEGRATION_TESTS, "--package", package["name"]]
    for target in package["targets"]:
        kind = target["kind"][0]
        if target["test"]:
            selection += [f"--{kind}", target["name"]] if kind in ("bin", "test", "example") else ["--lib"]
    return selection


def _artifacts(command: list[str]) -> list[dict[str, Any]]:
    messages = cargo_output([*command, "--locked", "--message-format=json-render-diagnostics"])
    parsed = (json.loads(line) for line in messages.splitlines() if line.startswith("{"))
    return [message for message in parsed if message.get("executable")]


def _started_by(test: dict[str, Any], others: list[dict[str, Any]]) -> tuple[Path, ...]:
    """Cargo tells an integration test where the binaries of its package are, and the examples lie beside those."""
    own = [
        each for each in others if each["manifest_path"] == test["manifest_path"] and "bin" in each["target"]["kind"]
    ]
    if "test" not in test["target"]["kind"] or not own:
        return ()
    examples = [each for each in others if "example" in each["target"]["kind"]]
    return tuple(sorted({Path(each["executable"]) for each in own + examples}))


def _digest(file: Path) -> str:
    """Hashes a file. The programs have gigabytes, so their hashes are kept until Cargo writes them again."""
    if not file.is_relative_to(TARGET):
        return _hash(file)
    status = file.stat()
    stamp = f"{status.st_ino} {status.st_size} {status.st_mtime_ns} "
    kept = TARGET / "hashes" / file.relative_to(TARGET)
    if kept.exists() and (text := kept.read_text()).startswith(stamp) and text.endswith("\n"):
        return text.removeprefix(stamp).strip()
    digest = _hash(file)
    kept.parent.mkdir(parents=True, exist_ok=True)
    kept.write_text(f"{stamp}{digest}\n")
    return digest


def _hash(file: Path) -> str:
    digest = hashlib.blake2b(bytes([os.access(file, os.X_OK)]), digest_size=32)
    with file.open("rb") as content:
        while block := content.read(1 << 20):
            digest.update(block)
    return digest.hexdigest()
