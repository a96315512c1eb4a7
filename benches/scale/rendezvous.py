"""Takes the place of `braid-bench rendezvous`, so that the benchmark can act just before and after a turn.

benches/load/src/rendezvous.rs describes the protocol.
"""

import json
import select
import socket
import time
from contextlib import ExitStack
from typing import Any

from harness import LOOPBACK, Failure, Process


class Rendezvous:
    """Serves one run, which must end within some seconds. Its sockets are closed with the stack."""

    def __init__(self, stack: ExitStack, seconds: float) -> None:
        self._stack = stack
        self._deadline = time.monotonic() + seconds
        self._listener = stack.enter_context(socket.create_server((LOOPBACK, 0)))
        self._generators: list[Process] = []
        self._members: list[socket.socket] = []
        self._replies: list[Any] = []
        self.address = f"{LOOPBACK}:{self._listener.getsockname()[1]}"

    def accept(self, generators: list[Process]) -> None:
        self._generators = generators
        for number in range(len(generators)):
            self._wait_for(self._listener)
            self._members.append(self._stack.enter_context(self._listener.accept()[0]))
            self._replies.append({"number": number, "generators": len(generators)})

    def run_until(self, step: str) -> list[Any]:
        """Lets the generators go on, and holds them when all are at such a step. Returns their values."""
        while True:
            for member, reply in zip(self._members, self._replies, strict=True):
                member.sendall(json.dumps(reply).encode() + b"\n")
            messages = [self._receive(member) for member in self._members]
            self._replies = [messages] * len(messages)
            if messages[0]["step"] == step:
                return [message["value"] for message in messages]

    def _receive(self, member: socket.socket) -> Any:
        line = b""
        while not line.endswith(b"\n"):
            self._wait_for(member)
            # After the end of a connection, `_wait_for` fails with the output of its generator.
            line += member.recv(1 << 16)
        return json.loads(line)

    def _wait_for(self, readable: socket.socket) -> None:
        while time.monotonic() < self._deadline:
            for generator in self._generators:
                generator.check()
            if select.select([readable], [], [], 0.5)[0]:
                return
        raise Failure("the cell took longer than CELL_SECONDS")
