"""Changes of objects that are staged together or not at all."""

import os
import threading
from collections.abc import Iterable

from braid import _listing
from braid._connection import Connection, Place
from braid._pending import Pending, PendingPaths, Spool, Stored, Uploaded
from braid._upload import Body, Parts, Target
from braid.errors import InvalidArgumentError
from braid.v1 import object_pb2

_OPERATIONS = 10_000


class Transaction:
    """Collects the operations of one `Apply`, on any branches. Threads may share it.

    `Apply` takes no multipart upload, so that can only be the sole change. With a spool, uploads can be read back.
    """

    def __init__(self, connection: Connection, spool: Spool | None = None) -> None:
        # Held from reading a file to writing it with more data.
        self.appending = threading.Lock()
        # The files that were opened for writing and are not part of it yet.
        self.unstored: set[str] = set()
        self._spool = spool
        self._connection = connection
        self._process = os.getpid()
        self._lock = threading.RLock()
        self._request = object_pb2.ApplyRequest()
        self._is_open = True
        self._parts: Parts | None = None
        self._pending: dict[tuple[str, str], PendingPaths] = {}

    def put(self, place: Place, link: object_pb2.Link, body: Body | None = None) -> None:
        self._check()
        offset = self._spool.keep(body) if self._spool and body else None
        upload = Uploaded(_entry(link, link.size, link.checksum), offset)
        self._add(place, link.path, object_pb2.ApplyOperation(put=link), upload)

    def put_parts(self, place: Place, target: Target, size: int, parts: Parts) -> None:
        with self._lock:
            self.check_empty(target.path)
            self._parts = parts
            self.pending(place)[target.path] = Uploaded(_entry(target, size, ""), None)

    def check_empty(self, path: str) -> None:
        """Refuses a multipart upload to the path if there are other changes."""
        self._check()
        if self._parts or self._request.operations:
            raise _not_alone(path)

    def delete(self, place: Place, path: str, if_generation: int | None = None) -> None:
        removal = object_pb2.Removal(path=path, if_generation=if_generation)
        self._add(place, path, object_pb2.ApplyOperation(delete=removal), None)

    def copy(self, source: Place, source_path: str, place: Place, path: str, overwrite: bool = True) -> None:
        with self._lock:
            name, pending = source.reference, self.pending(source)
            copied: Pending = Stored(source, source_path)
            if source_path in pending:
                name, copied = name.removesuffix("$"), pending[source_path]
            reference = "" if name == place.reference else name
            copy = object_pb2.Copy(reference=reference, source=source_path, path=path, if_absent=not overwrite)
            self._add(place, path, object_pb2.ApplyOperation(copy=copy), copied)

    def move(self, source: Place, source_path: str, place: Place, path: str, overwrite: bool = True) -> None:
        if (source.reference, source_path) == (place.reference, path):
            raise InvalidArgumentError(f"cannot move '{path}' onto itself", code="into_itself", subject=path)
        self.copy(source, source_path, place, path, overwrite)
        self.delete(source, source_path)

    def pending(self, place: Place) -> PendingPaths:
        """Returns its changes of a branch."""
        return self._pending.setdefault((place.repository, place.reference.removesuffix("$")), PendingPaths())

    def read(self, upload: Uploaded) -> bytes:
        self._check()
        assert self._spool, "only transactions with a spool are read"
        return self._spool.read(upload)

    def paths(self, place: Place, prefix: str) -> list[str]:
        """Returns the paths with a prefix as they would be after it."""
        pending = self.pending(place)
        found = pending.existing(prefix)
        for item in _listing.items(place, prefix):
            if item.object.path not in pending:
                found.append(item.object.path)
            if len(found) > _OPERATIONS:
                raise _too_large()
        return sorted(found)

    def apply(self) -> None:
        with self._lock:
            self._check()
            if self.unstored:
                raise InvalidArgumentError(f"'{min(self.unstored)}' was not stored: close it inside the transaction")
            self._is_open = False
        if self._parts:
            self._parts.stage()
            self._parts = None
        elif self._request.operations:
            self._connection.rpc.call(self._request, object_pb2.ApplyResponse)

    def discard(self) -> None:
        """Ends it, and releases what was not applied."""
        self._is_open, self._pending = False, {}
        if self._parts and os.getpid() == self._process:
            self._parts.abort()
        if self._spool:
            self._spool.close()

    def _add(self, place: Place, path: str, operation: object_pb2.ApplyOperation, change: Pending) -> None:
        operation.repository, operation.branch = place.repository, place.reference
        with self._lock:
            self._check()
            if self._parts:
                raise _not_alone(self._parts.request.upload.path)
            # The one too many stays, so that the server refuses the whole even if this error is caught.
            self._request.operations.append(operation)
            if len(self._request.operations) > _OPERATIONS:
                raise _too_large()
            self.pending(place)[path] = change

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


def _entry(of: Target | object_pb2.Link, size: int, checksum: str) -> object_pb2.Object:
    entry = object_pb2.Object(
        path=of.path, size=size, checksum=checksum, content_type=of.content_type, metadata=of.metadata
    )
    entry.mtime.GetCurrentTime()
    return entry


def _not_alone(path: str) -> InvalidArgumentError:
    message = f"'{path}' has more than 5 GiB, so it must be the only change of its transaction"
    return InvalidArgumentError(message, code="limit_exceeded", subject=path)


def _too_large() -> InvalidArgumentError:
    message = f"a transaction takes {_OPERATIONS:,} operations: make larger changes on a branch, and merge that"
    return InvalidArgumentError(message, code="limit_exceeded")
