"""Keeps gRPC usable across `fork`.

gRPC prepares for a fork only if no thread is inside it. Otherwise the child may hang at its first call. So every
use of gRPC passes a gate, which a fork closes. A child that cannot be made safe refuses calls.
"""

import os
import threading

from braid.errors import UnsupportedError

_WAIT_SECONDS = 30


class _Gate:
    def __init__(self) -> None:
        self._changed = threading.Condition()
        self._inside: list[int] = []
        self._forks = 0
        self._was_used = False
        self._obstacle = ""

    def __enter__(self) -> None:
        if self._obstacle:
            message = f"gRPC cannot be used in this forked process: {self._obstacle}; start processes by 'spawn'"
            raise UnsupportedError(message)
        thread = threading.get_ident()
        with self._changed:
            # The garbage collector can bring a thread here that is inside already.
            while self._forks and thread not in self._inside:
                self._changed.wait()
            self._inside.append(thread)
            self._was_used = True

    def __exit__(self, *_: object) -> None:
        with self._changed:
            self._inside.remove(threading.get_ident())
            if self._forks:
                self._changed.notify_all()

    def close(self) -> None:
        with self._changed:
            self._forks += 1
            self._changed.wait_for(lambda: not self._inside, _WAIT_SECONDS)
            self._inside.append(threading.get_ident())

    def open_in_parent(self) -> None:
        with self._changed:
            self._forks -= 1
            self._inside.remove(threading.get_ident())
            self._changed.notify_all()

    def open_in_child(self) -> None:
        if len(self._inside) > 1:
            self._obstacle = "another thread was in a call during the fork"
        elif self._was_used and os.environ.get("GRPC_ENABLE_FORK_SUPPORT", "").lower() in ("0", "false", "no"):
            self._obstacle = "GRPC_ENABLE_FORK_SUPPORT is off"
        self._changed, self._inside, self._forks = threading.Condition(), [], 0


gate = _Gate()

# What a child has inherited of gRPC. To release it would touch the parent's connections.
inherited: list[object] = []

if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=gate.close, after_in_parent=gate.open_in_parent, after_in_child=gate.open_in_child)
