"""The entries of tests/suites.ini, which describes their fields."""

import configparser
import os
from dataclasses import dataclass

from . import binaries
from .cache import CHECKOUT


@dataclass(frozen=True)
class Suite:
    name: str
    help: str
    needs: str = ""
    tools: str = ""
    debug: str = ""
    release: str = ""
    python: str = ""
    imports: str = ""
    setup: str = ""
    pytest: str = ""
    run: str = ""
    job: str = ""
    seconds: int = 0
    alone: bool = False
    always: bool = False
    required: bool = False
    crates: str = ""
    files: str = ""

    def script(self) -> str:
        """Returns the commands for bash that prepare and run the suite."""
        steps = [f"require_tools {self.tools}"] if self.tools else []
        steps += [f"use_binary {binaries.variable(name)} {name}" for name in self.debug.split()]
        steps += [f"use_binary {binaries.variable(name)} --release {name}" for name in self.release.split()]
        if len(self.python.split()) == 1:
            steps.append(f"use_python {self.python}")
        steps += [f"PYTHONPATH+=:$checkout/{folder}" for folder in self.imports.split()]
        steps += self.setup.splitlines()
        if steps or self.python:
            steps.insert(0, ". tests/harness/suite.sh")
        return "\n".join([*steps, self.run or f'run_pytest {self.pytest} "$@"'])

    def execute(self, arguments: list[str]) -> str:
        """Becomes the suite's script, or returns why it cannot."""
        if self.needs and not os.environ.get(self.needs.partition("=")[0]):
            return f"a variable is missing: make {self.name} {self.needs}"
        script = self.script()
        if arguments and '"$@"' not in script:
            return f"{self.name} takes no arguments"
        os.chdir(CHECKOUT)
        os.execvp("bash", ["bash", "-euo", "pipefail", "-c", script, self.name, *arguments])


def load() -> dict[str, Suite]:
    """Returns all entries by name, in the order of the file."""
    parser = configparser.ConfigParser(interpolation=None)
    parser.read_string((CHECKOUT / "tests/suites.ini").read_text())
    suites = {}
    for name in parser.sections():
        fields = dict(parser[name])
        if bool(fields.get("pytest")) == bool(fields.get("run")):
            raise SystemExit(f"tests/suites.ini must give {name} either 'pytest' or 'run'")
        seconds = int(fields.pop("seconds", 0))
        flags = ("alone", "always", "required")
        alone, always, required = (parser.BOOLEAN_STATES[fields.pop(flag, "no")] for flag in flags)
        suites[name] = Suite(name, seconds=seconds, alone=alone, always=always, required=required or always, **fields)
    return suites
