"""Changes of objects that are staged together or not at all."""

import os
import threading
from collections.abc import Iterable

from braid import _listing
from braid._connection import Connection, Place
from braid.errors import InvalidArgumentError
from braid.v1 import object_pb2

_OPERATIONS = 10_000


class Transaction:
    """Collects the operations of one `Apply`, on any branches. Threads may share it."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._process = os.getpid()
        self._lock = threading.Lock()
        self._request = object_pb2.ApplyRequest()
        self._is_open = True
        # For each branch, the paths that are changed, and whether they will exist.
        self._changed: dict[tuple[str, str], dict[str, bool]] = {}

    def put(self, place: Place, link: object_pb2.Link) -> None:
        self._add(place, link.path, object_pb2.ApplyOperation(put=link))

    def delete(self, place: Place, path: str, if_generation: int | None = None) -> None:
        removal = object_pb2.Removal(path=path, if_generation=if_generation)
        self._add(place, path, object_pb2.ApplyOperation(delete=removal))

    def copy(self, source: Place, source_path: str, place: Place, path: str, overwrite: bool = True) -> None:
        reference = "" if source.reference == place.reference else source.reference
        copy = object_pb2.Copy(reference=reference, source=source_path, path=path, if_absent=not overwrite)
        self._add(place, path, object_pb2.ApplyOperation(copy=copy))

    def move(self, source: Place, source_path: str, place: Place, path: str, overwrite: bool = True) -> None:
        if (source.reference, source_path) == (place.reference, path):
            raise InvalidArgumentError(f"cannot move '{path}' onto itself", code="into_itself", subject=path)
        self.copy(source, source_path, place, path, overwrite)
        self.delete(source, source_path)

    def changed(self, place: Place) -> dict[str, bool]:
        """Returns the paths that it changes on a branch, and whether each will exist."""
        with self._lock:
            return dict(self._changed.get((place.repository, place.reference), {}))

    def paths(self, place: Place, prefix: str) -> list[str]:
        """Returns the paths with a prefix as they would be after it."""
        found: dict[str, bool] = {}
        for item in _listing.items(place, prefix):
            found[item.object.path] = True
            if len(found) > _OPERATIONS:
                raise _too_large()
        found |= self.changed(place)
        return sorted(path for path, exists in found.items() if exists and path.startswith(prefix))

    def apply(self) -> None:
        with self._lock:
            self._check()
            self._is_open = False
        if self._request.operations:
            self._connection.rpc.call(self._request, object_pb2.ApplyResponse)

    def discard(self) -> None:
        self._is_open = False

    def _add(self, place: Place, path: str, operation: object_pb2.ApplyOperation) -> None:
        operation.repository, operation.branch = place.repository, place.reference
        with self._lock:
            self._check()
            # The one too many stays, so that the server refuses the whole even if this error is caught.
            self._request.operations.append(operation)
            if len(self._request.operations) > _OPERATIONS:
                raise _too_large()
            self._changed.setdefault((place.repository, place.reference), {})[path] = not operation.HasField("delete")

    def _check(self) -> None:
        if not self._is_open:
            raise InvalidArgumentError("the transaction has ended: make its changes and close its files inside it")
        if os.getpid() != self._process:
            raise InvalidArgumentError("a transaction belongs to one process: begin another in this one")

    def __reduce__(self) -> tuple[object, ...]:
        raise TypeError("a transaction belongs to one process, and cannot be pickled")


def stage(place: Place, links: Iterable[object_pb2.Link], transaction: Transaction | None) -> None:
    """Stages uploads: with the transaction, or else now."""
    target = transaction or Transaction(place.connection)
    for link in links:
        target.put(place, link)
    if not transaction:
        target.apply()


def _too_large() -> InvalidArgumentError:
    message = f"a transaction takes {_OPERATIONS:,} operations: make larger changes on a branch, and merge that"
    return InvalidArgumentError(message, code="limit_exceeded")
