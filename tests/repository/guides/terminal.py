"""The terminal of a reader who has started the demo and pasted its access key."""

import os
import re
import shlex
import signal
import sys
from pathlib import Path

from harness import Cluster, Failure, Process
from harness.with_servers import start_demo
from output import Comparison, tidy
from page import CHECKOUT, Command, File

COMMAND_SECONDS = 900
DEMO_HTTP_PORT = "41000"
# Descriptor 9 is the reader's screen. What a page pipes or redirects stays the text for scripts.
BRAID_ON_SCREEN = """#!/usr/bin/env bash
if [ /dev/fd/1 -ef /dev/fd/9 ]; then export BRAID_FORCE_TERMINAL=1; fi
exec -a braid {binary} "$@"
"""
PORT = re.compile(r"(?:(?<=127\.0\.0\.1:)|(?<=localhost:))\d+")


class Terminal:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        folder = cluster.folder / "reader"
        folder.mkdir()
        self.binaries = cluster.folder / "bin"
        self.binaries.mkdir()
        (self.binaries / "braid").write_text(BRAID_ON_SCREEN.format(binary=shlex.quote(str(cluster.braid))))
        (self.binaries / "braid").chmod(0o755)

        demo = start_demo(cluster, [])
        self.ports = {DEMO_HTTP_PORT: PORT.findall(demo["SERVER_URL"])[0]}
        self.variables = {
            **{name: value for name, value in cluster.variables.items() if not name.startswith("BRAID_")},
            **{name: value for name, value in demo.items() if name.startswith("BRAID_")},
            "BRAID_HTTP": self.with_real_ports("127.0.0.1:8000"),
            "BRAID_GRPC": self.with_real_ports("127.0.0.1:8001"),
            # A page that forgets to set the endpoint must not reach AWS.
            "AWS_ENDPOINT_URL": f"http://{cluster.address()}",
            "CHECKOUT": str(CHECKOUT),
            "PATH": f"{self.binaries}:{Path(sys.executable).parent}:{os.environ['PATH']}",
            "PWD": str(folder),
            "PYTHONPATH": str(CHECKOUT / "clients/python/src"),
            "TZ": "UTC",
        }

    def install(self, name: str, binary: str) -> None:
        (self.binaries / name).symlink_to(binary)

    def save(self, file: File) -> None:
        Path(self.variables["PWD"], file.name).write_text(self.with_real_ports(file.content))

    def run(self, command: Command) -> tuple[int, str]:
        """Returns the exit status and the output."""
        if command.text.endswith(" &"):
            return self.run_in_background(command)
        saved = self.cluster.folder / "variables"
        script = f"{command.text}\nstatus=$?; env -0 > {shlex.quote(str(saved))}; exit $status"
        process = self.start(command, script)
        try:
            status = process.child.wait(COMMAND_SECONDS)
        finally:
            if process.runs():
                os.killpg(process.pid, signal.SIGKILL)
        self.variables = dict(entry.split("=", 1) for entry in saved.read_text().split("\0") if entry)
        return status, self.output(process)

    def run_in_background(self, command: Command) -> tuple[int, str]:
        process = self.start(command, f"exec {command.text.removesuffix(' &')}")
        try:
            process.wait_until("prints its output", lambda: Comparison().matches(command.shown, self.output(process)))
        except Failure as failure:
            return 1, f"{self.output(process)}{failure}\n"
        self.variables |= dict(re.findall(r"export (\w+)=(\S+)", process.printed()))
        return 0, self.output(process)

    def start(self, command: Command, script: str) -> Process:
        script = f"exec 9>&1; cd {shlex.quote(self.variables['PWD'])} || exit\n{self.with_real_ports(script)}"
        process = Process(f"line-{command.line}", ["bash", "-c", script], self.variables, self.cluster.folder)
        self.cluster.processes.append(process)
        return process

    def with_real_ports(self, text: str) -> str:
        for port in set(PORT.findall(text)) - self.ports.keys():
            self.ports[port] = PORT.findall(self.cluster.address())[0]
        return PORT.sub(lambda port: self.ports[port[0]], text)

    def output(self, process: Process) -> str:
        """Returns what the process has printed, with the ports that the page uses."""
        shown = {real: port for port, real in self.ports.items()}
        return tidy(PORT.sub(lambda port: shown.get(port[0], port[0]), process.printed()))
