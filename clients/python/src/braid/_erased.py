"""Erased objects in listings, and in transfers of many files."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager

from braid.errors import ErasedError
from braid.v1 import object_pb2

_SCHEME = "erased://"
_MOST_NAMED = 100


def refuse_erased(entry: object_pb2.Object) -> None:
    """Raises the server's error for an object whose address is `erased://RECEIPT/TIME`."""
    if entry.physical_address.startswith(_SCHEME):
        receipt, _, time = entry.physical_address.removeprefix(_SCHEME).partition("/")
        message = f"the data of '{entry.path}' was erased on {time} (receipt {receipt})"
        raise ErasedError(message, subject=entry.path, reason="erased")


class ErasedFiles:
    """Holds back the errors of erased files until all other files are transferred."""

    def __init__(self) -> None:
        self._named: list[ErasedError] = []
        self._others = 0
        self._lock = threading.Lock()

    @contextmanager
    def noting(self) -> Iterator[None]:
        try:
            yield
        except ErasedError as error:
            with self._lock:
                if len(self._named) < _MOST_NAMED:
                    self._named.append(error)
                else:
                    self._others += 1

    def raise_any(self) -> None:
        if self._named:
            lines = sorted(map(str, self._named)) + ([f"and {self._others} more"] if self._others else [])
            raise ErasedError("\n".join(lines), subject=min(error.subject for error in self._named), reason="erased")
