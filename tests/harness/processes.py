"""Started processes, with their output, CPU time, memory and metrics."""

import http.client
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from .failures import Failure, wait_until
from .network import request

STOP_SECONDS = 40


@dataclass(frozen=True)
class Key:
    """An access key."""

    id: str
    secret: str

    @staticmethod
    def printed_in(text: str) -> "Key":
        found = dict(re.findall(r"export (\w+)=(\S+)", text))
        return Key(found["BRAID_ACCESS_KEY_ID"], found["BRAID_SECRET_ACCESS_KEY"])

    def variables(self) -> dict[str, str]:
        return {"BRAID_ACCESS_KEY_ID": self.id, "BRAID_SECRET_ACCESS_KEY": self.secret}


@dataclass(frozen=True)
class Metrics:
    """The metrics of a server at one moment."""

    text: str

    def total(self, name: str, **labels: str) -> float:
        wanted = {f'{label}="{value}"' for label, value in labels.items()}
        series = re.findall(rf"^{re.escape(name)}(?:\{{(.*)\}})? (\S+)$", self.text, re.MULTILINE)
        return sum(float(value) for found, value in series if wanted <= set(found.split(",")))


class Process:
    """A started program. Its output is appended to `log`."""

    output_suffix = "log"

    def __init__(self, name: str, command: Sequence[str], variables: Mapping[str, str], folder: Path) -> None:
        self.name = name
        self.log = folder / f"{name}.log"
        self.output = folder / f"{name}.{self.output_suffix}"
        with self.log.open("ab") as log, self.output.open("ab") as output:
            self._output_start = output.tell()
            # In a session of its own, Ctrl-C does not reach it before the processes that need it have stopped.
            self.child = subprocess.Popen(
                command,
                env=variables,
                cwd=folder,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=log,
                start_new_session=True,
            )
        self.pid = self.child.pid

    def runs(self) -> bool:
        return self.child.poll() is None

    def last_lines(self, count: int = 10) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-count:])

    def check(self) -> None:
        """Fails if the process has ended."""
        if not self.runs():
            raise Failure(f"{self.name} ended with {self.child.returncode}:\n{self.last_lines()}")

    def wait_until(self, what: str, holds: Callable[[], bool]) -> None:
        """Polls a condition while the process runs."""

        def holds_while_running() -> bool:
            self.check()
            return holds()

        wait_until(f"{self.name} {what}", holds_while_running)

    def printed(self) -> str:
        """Returns the output so far, without that of earlier processes of the same name."""
        return self.output.read_bytes()[self._output_start :].decode(errors="replace")

    def wait_for(self, pattern: str) -> str:
        """Waits until the output matches a regular expression, and returns its group, or else the whole match."""
        self.wait_until(f"prints {pattern!r}", lambda: re.search(pattern, self.printed()) is not None)
        return str(re.findall(pattern, self.printed())[0])

    def exported(self, *names: str) -> dict[str, str]:
        """Waits until the process has printed `export NAME=VALUE` for each name, and returns the values."""
        return {name: self.wait_for(rf"export {name}=(\S+)\n") for name in names}

    def stop(self) -> int:
        """Asks the process to end, and kills it if it does not. Returns its exit status."""
        self.child.terminate()
        self.child.send_signal(signal.SIGCONT)
        try:
            self.child.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()
        return self.child.returncode

    def kill(self) -> None:
        self.child.kill()
        self.child.wait()

    def cpu_seconds(self) -> float:
        """Returns the CPU time of all threads, those that have ended included."""
        self.check()
        # This is the clock that clock_getcpuclockid(3) returns on Linux. /proc counts only in steps of 10 ms.
        return time.clock_gettime(~self.pid << 3 | 2)

    def resident_bytes(self) -> int:
        self.check()
        return int(Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


class Server(Process):
    """A role of Braid. `grpc` and `http` are its HOST:PORT. Its standard output is in `output`, apart from `log`."""

    output_suffix = "out"
    grpc: str
    http: str
    probe: str

    @property
    def url(self) -> str:
        """The URL of the HTTP port."""
        return self.wait_for(r"HTTP +(\S+)\n")

    @property
    def endpoint(self) -> str:
        """The URL of the gRPC port."""
        return self.wait_for(r"gRPC +(\S+)\n")

    def first_key(self) -> Key:
        """Returns the key that `braid up` prints at its first start, or that of `braid store`."""
        return Key(self.wait_for(r"_ACCESS_KEY_ID=(\S+)\n"), self.wait_for(r"_SECRET_ACCESS_KEY=(\S+)\n"))

    def ready(self, seconds: float = 5) -> bool:
        """Returns whether the readiness probe succeeds in time."""
        try:
            return request(self.http, "GET", self.probe, seconds=seconds)[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def metric(self, name: str, **labels: str) -> float:
        """Returns the sum of a metric's series that have these labels; 0 if there is none."""
        return self.metrics().total(name, **labels)

    def metrics(self) -> Metrics:
        return Metrics(request(self.http, "GET", "/metrics")[1])
