"""Changes of objects that are staged together or not at all."""

import os
import threading
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from itertools import accumulate

from braid import _listing, _names
from braid._connection import Connection, Place
from braid._pending import Pending, PendingPaths, Spool, Stored, Uploaded
from braid._upload import Body
from braid.errors import AlreadyExistsError, BraidError, InvalidArgumentError, PermissionDeniedError
from braid.v1 import file_system_pb2, object_pb2

_OPERATIONS = 10_000


class Transaction:
    """Collects the operations of one `Apply`, on any branches. Threads may share it.

    One whose changes are read before its end has a spool.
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
        self._has_names = False
        self._pending: dict[tuple[str, str], PendingPaths] = {}
        # The copies whose destination may be a directory on the server, by repository, branch and destination.
        self._undecided: dict[tuple[str, str, str], object_pb2.Copy] = {}

    def put(self, place: Place, link: object_pb2.Link, body: Body | None = None) -> None:
        self._check()
        offset = self._spool.keep(body) if self._spool and body else None
        # The place may be that of a transfer, whose connection ends with it.
        upload = Uploaded(replace(place, connection=self._connection), link, _entry(link), offset)
        self._add(place, link.path, object_pb2.ApplyOperation(put=link), upload)

    def check_name(self, check: Callable[[], None]) -> None:
        """Takes a check of the rule for names, which the server makes only at the end.

        A transaction that is read while it grows checks at once, so that it never shows a name twice.
        """
        self._has_names = True
        if self._spool:
            check()

    def delete(self, place: Place, path: str, if_generation: int | None = None) -> None:
        removal = object_pb2.Removal(path=path, if_generation=if_generation)
        self._add(place, path, object_pb2.ApplyOperation(delete=removal), None)

    def copy(self, source: Place, source_path: str, place: Place, path: str, overwrite: bool = True) -> None:
        with self._lock:
            self._decide_around(source, source_path)
            name, pending = source.reference, self.pending(source)
            copied: Pending = Stored(source, source_path)
            if source_path in pending:
                name, copied = name.removesuffix("$"), pending[source_path]
            reference = "" if name == place.reference else name
            copy = object_pb2.Copy(reference=reference, source=source_path, path=path, if_absent=not overwrite)
            self._add(place, path, object_pb2.ApplyOperation(copy=copy), copied)

    def move(self, source: Place, source_path: str, place: Place, path: str, overwrite: bool = True) -> None:
        _refuse_same(source, source_path, place, path)
        self.copy(source, source_path, place, path, overwrite)
        self.delete(source, source_path)

    def copy_to_name(self, source: Place, source_path: str, place: Place, name: str, overwrite: bool = True) -> None:
        """Copies an object into the directory of a name if that is one now, and else to the name itself.

        To ask would take a request for each copy, so for a name that it has not changed it waits until that matters.
        """
        if source_path.endswith("/"):
            return self.copy(source, source_path, place, name, overwrite)
        inside = _listing.inside(name, source_path)
        is_own_directory = (source.reference, source_path) == (place.reference, inside)
        with self._lock:
            self._decide_around(place, name)
            can_wait = not (name == _listing.directory(name) or is_own_directory or self.pending(place).touches(name))
            goes_inside = not can_wait and self.is_directory(place, name)
            # The deletion that ends a move would take the only copy.
            if goes_inside and is_own_directory:
                message = f"'{source_path}' is in the directory '{name}' already"
                raise InvalidArgumentError(message, code="into_itself", subject=source_path)
            self.copy(source, source_path, place, inside if goes_inside else name, overwrite)
            if can_wait:
                self._undecided[(*_branch_of(place), name)] = self._request.operations[-1].copy

    def move_to_name(self, place: Place, source_path: str, name: str, overwrite: bool) -> None:
        """Moves an object to where `copy_to_name` would copy it."""
        _refuse_same(place, source_path, place, name)
        self.copy_to_name(place, source_path, place, name, overwrite)
        self.delete(place, source_path)

    def has_object(self, place: Place, path: str) -> bool:
        """Returns whether the caller would see an object at a path after the changes so far."""
        self._decide_around(place, path)
        pending = self.pending(place)
        return pending[path] is not None if path in pending else _names.is_visible_object(place, path)

    def is_directory(self, place: Place, path: str) -> bool:
        """Returns whether a path would be a directory, and no object, after the changes so far."""
        if path == _listing.directory(path):
            return True
        self._decide_around(place, path)
        with suppress(PermissionDeniedError):
            return _names.has_objects_after(self.pending(place), place, f"{path}/") and not self.has_object(place, path)
        return False

    def pending(self, place: Place) -> PendingPaths:
        """Returns its changes of a branch."""
        return self._pending.setdefault(_branch_of(place), PendingPaths())

    def local_copy(self, upload: Uploaded) -> bytes | None:
        self._check()
        return self._spool.read(upload) if self._spool else None

    def paths(self, place: Place, prefix: str, listed: Iterable[object_pb2.ListItem] | None = None) -> list[str]:
        """Returns the paths with a prefix as they would be after it. `listed` is the server's listing of them."""
        self._decide_around(place, prefix)
        pending, found = self.pending(place), set()
        for item in _listing.items(place, prefix) if listed is None else listed:
            self._decide_around(place, item.object.path.rpartition("/")[0])
            if item.object.path not in pending:
                found.add(item.object.path)
            if len(found) > _OPERATIONS:
                raise _too_large()
        return sorted(found.union(pending.existing(prefix)))

    def apply(self) -> list[str]:
        """Stages the changes. Returns the deleted paths that had no object."""
        with self._lock:
            self._check()
            if self.unstored:
                raise InvalidArgumentError(f"'{min(self.unstored)}' was not stored: close it inside the transaction")
            self._is_open = False
        if not (operations := self._request.operations):
            return []
        response = self._send_as_files() if self._has_names else self._apply_objects()
        results = zip(operations, response.results, strict=False)
        return [made.delete.path for made, result in results if made.HasField("delete") and not result.existed]

    def discard(self) -> None:
        """Ends it, and releases what was not applied."""
        self._is_open, self._pending, self._undecided = False, {}, {}
        if self._spool:
            self._spool.close()

    def _apply_objects(self) -> object_pb2.ApplyResponse:
        """Objects may have any names, but one that hides a directory gets a warning."""
        operations = self._request.operations
        if all(operation.HasField("delete") for operation in operations):
            return self._send()
        if len(operations) == 1 and (only := operations[0]).HasField("put"):
            # The server stages the single objects of concurrent callers together, unless it has to check their names.
            with _names.noting_hidden(self._place_of(only), only.put.path):
                return self._send()
        while True:
            try:
                return self._send_as_files()
            except BraidError as error:
                hides = isinstance(error, AlreadyExistsError) or error.reason == "parent_not_directory"
                if error.may_have_happened or not (hides or error.code == "invalid_path"):
                    raise
                hidden = error.subject if hides else ""
            # The server names only the first obstacle, and the request without checks would name none.
            if not (hides and self._undecided):
                break
            for key in [key for key in self._undecided if key[2] == hidden] or list(self._undecided):
                self._decide(key)
        response = self._send()
        if hidden:
            _names.warn_of_hidden(hidden.removesuffix("/"))
        return response

    def _decide_around(self, place: Place, path: str) -> None:
        """Decides the copies that go to a path or to a directory around it, before it is looked at or changed."""
        with self._lock:
            for name in accumulate(path.split("/"), "{}/{}".format) if self._undecided else ():
                if (key := (*_branch_of(place), name)) in self._undecided:
                    self._decide(key)

    def _decide(self, key: tuple[str, str, str]) -> None:
        """Puts a copy into its destination if that is a directory on the server."""
        repository, branch, name = key
        place = Place(self._connection, repository, branch)
        is_directory = _names.is_directory(name, place)
        copy = self._undecided.pop(key)
        if is_directory:
            copy.path = _listing.inside(name, copy.source)
            self.pending(place).redirect(name, copy.path)

    def _place_of(self, operation: object_pb2.ApplyOperation) -> Place:
        return Place(self._connection, operation.repository, operation.branch)

    def _send(self) -> object_pb2.ApplyResponse:
        return self._connection.rpc.call(self._request, object_pb2.ApplyResponse)

    def _send_as_files(self) -> object_pb2.ApplyResponse:
        request = file_system_pb2.ApplyFilesRequest(operations=self._request.operations)
        return self._connection.rpc.call(request, object_pb2.ApplyResponse)

    def _add(self, place: Place, path: str, operation: object_pb2.ApplyOperation, change: Pending) -> None:
        operation.repository, operation.branch = place.repository, place.reference
        with self._lock:
            self._check()
            self._decide_around(place, path)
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


def _branch_of(place: Place) -> tuple[str, str]:
    return place.repository, place.reference.removesuffix("$")


def _refuse_same(source: Place, source_path: str, place: Place, path: str) -> None:
    if (source.reference, source_path) == (place.reference, path):
        raise InvalidArgumentError(f"cannot move '{path}' onto itself", code="into_itself", subject=path)


def _entry(link: object_pb2.Link) -> object_pb2.Object:
    entry = object_pb2.Object(
        path=link.path, size=link.size, checksum=link.checksum, content_type=link.content_type, metadata=link.metadata
    )
    entry.mtime.GetCurrentTime()
    return entry


def _too_large() -> InvalidArgumentError:
    message = f"a transaction takes {_OPERATIONS:,} operations: make larger changes on a branch, and merge that"
    return InvalidArgumentError(message, code="limit_exceeded")
