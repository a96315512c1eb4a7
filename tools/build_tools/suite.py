"""The entries of tests/suites.ini, which describes their fields."""

from __future__ import annotations

import configparser
import os
import subprocess
from dataclasses import dataclass

from . import binaries
from .cache import CHECKOUT


@dataclass(frozen=True)
class Suite:
    name: str
    help: str
    run: str
    needs: str = ""
    debug: str = ""
    release: str = ""
    job: str = ""
    seconds: int = 0
    alone: bool = False
    always: bool = False
    crates: str = ""
    files: str = ""

    def execute(self) -> str:
        """Builds the binaries that the environment does not name, and becomes the command. Returns why it cannot."""
        if self.needs and not os.environ.get(self.needs.partition("=")[0]):
            return f"a variable is missing: make {self.name} {self.needs}"
        for names, flags in ((self.debug, []), (self.release, ["--release"])):
            for name in names.split():
                path = os.environ.get(binaries.variable(name))
                if not path:
                    command = [str(CHECKOUT / "tools/binary"), *flags, name]
                    path = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout.strip()
                if not path:
                    return f"{name} cannot be built"
                os.environ[binaries.variable(name)] = os.path.abspath(path) if os.sep in path else path
        os.chdir(CHECKOUT)
        os.execvp("bash", ["bash", "-euo", "pipefail", "-c", self.run])


def load() -> dict[str, Suite]:
    """Returns all entries by name, in the order of the file."""
    parser = configparser.ConfigParser(interpolation=None)
    parser.read_string((CHECKOUT / "tests/suites.ini").read_text())
    suites = {}
    for name in parser.sections():
        fields = dict(parser[name])
        seconds = int(fields.pop("seconds", 0))
        alone, always = (parser.BOOLEAN_STATES[fields.pop(flag, "no")] for flag in ("alone", "always"))
        suites[name] = Suite(name, seconds=seconds, alone=alone, always=always, **fields)
    return suites
