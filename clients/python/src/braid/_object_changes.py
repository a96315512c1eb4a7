"""Deletions, copies and moves of objects and directories: with a transaction, or else now."""

from contextlib import suppress

from braid import _listing, _names
from braid._connection import Place
from braid._parallel import in_order
from braid._transaction import Transaction
from braid._warnings import warn
from braid.errors import AlreadyExistsError, BraidError, InvalidArgumentError, NotFoundError, PermissionDeniedError
from braid.v1 import object_pb2

# A transaction that deletes many missing objects must not end with a request for each.
_EXAMINED_MISSES = 16


def delete(place: Place, path: str, if_generation: int | None, transaction: Transaction | None) -> None:
    changes = transaction or Transaction(place.connection)
    # Whether the server has such a directory shows when the deletion is staged.
    is_new_directory = changes.pending(place).existing(_listing.directory(path)) and not changes.has_object(place, path)
    changes.delete(place, path, if_generation)
    if is_new_directory:
        warn(_not_deleted(place, path))
    if not transaction:
        warn_of_directories(place, changes, changes.apply())


def warn_of_directories(place: Place, transaction: Transaction, missed: list[str]) -> None:
    """Names the directories among the paths at which a transaction found no object to delete."""
    pending = transaction.pending(place)
    paths = [path for path in missed if not pending.existing(_listing.directory(path))][:_EXAMINED_MISSES]
    kinds = in_order(lambda path: _is_surely_directory(place, path), paths, _EXAMINED_MISSES)
    for path, is_directory in zip(paths, list(kinds), strict=True):
        if is_directory:
            warn(_not_deleted(place, path))


def _is_surely_directory(place: Place, path: str) -> bool:
    """The transaction is staged, so a failure here must not look like its own."""
    with suppress(BraidError):
        return _listing.is_visible_directory(place, path)
    return False


def _not_deleted(place: Place, path: str) -> str:
    return f"'{place.address(path)}' is a directory, so it was not deleted: use delete_directory"


def delete_directory(place: Place, path: str, transaction: Transaction | None) -> None:
    if not path:
        raise InvalidArgumentError("the directory to delete needs a name")
    prefix = _listing.directory(path)
    if transaction:
        paths = transaction.paths(place, prefix)
        for each in paths:
            transaction.delete(place, each)
        existed = bool(paths)
    else:
        request = object_pb2.DeletePrefixRequest(repository=place.repository, branch=place.reference, prefix=prefix)
        existed = place.connection.rpc.call(request, object_pb2.DeletePrefixResponse).existed
    if existed:
        return
    if path != prefix and (transaction or Transaction(place.connection)).has_object(place, path):
        warn(f"'{place.address(path)}' is an object, so it was not deleted: use delete")
    else:
        warn(f"there is no directory '{place.address(prefix)}', so nothing was deleted")


def copy(origin: Place, source: str, place: Place, destination: str, transaction: Transaction | None) -> None:
    changes = transaction or Transaction(place.connection)
    changes.copy_to_name(origin, source, place, destination)
    if not transaction:
        with _names.needing_object(origin, source, "copy its objects, or promote it"):
            changes.apply()


def move(place: Place, source: str, destination: str, overwrite: bool, transaction: Transaction | None) -> None:
    if not source:
        raise InvalidArgumentError("source is empty: name an object or a directory", subject="source")
    if not source.endswith("/") and transaction:
        if transaction.has_object(place, source) or not transaction.is_directory(place, source):
            return transaction.move_to_name(place, source, destination, overwrite)
    elif not source.endswith("/"):
        path = _listing.inside(destination, source) if _names.is_directory(destination, place) else destination
        try:
            return _send_move(object_pb2.MoveObjectRequest, place, source, path, overwrite)
        except (NotFoundError, PermissionDeniedError) as error:
            if error.code not in ("object_not_found", "permission_denied") or not _names.is_directory(source, place):
                raise
    _move_directory(place, _listing.directory(source), _listing.directory(destination), overwrite, transaction)


def _move_directory(
    place: Place, source: str, destination: str, overwrite: bool, transaction: Transaction | None
) -> None:
    if not transaction:
        return _send_move(object_pb2.MoveDirectoryRequest, place, source, destination, overwrite)
    if source.startswith(destination) or destination.startswith(source):
        raise InvalidArgumentError(f"one of '{source}' and '{destination}' is in the other", code="into_itself")
    moved, replaced = transaction.paths(place, source), transaction.paths(place, destination)
    if not moved:
        raise NotFoundError(f"there is no object in '{place.address(source)}'", subject=source)
    if replaced and not overwrite:
        raise AlreadyExistsError(f"'{destination}' has objects: pass overwrite=True to replace it", subject=destination)
    for path in replaced:
        transaction.delete(place, path)
    for path in moved:
        transaction.move(place, path, place, destination + path[len(source) :], overwrite)


def _send_move(
    kind: type[object_pb2.MoveObjectRequest | object_pb2.MoveDirectoryRequest],
    place: Place,
    source: str,
    destination: str,
    overwrite: bool,
) -> None:
    request = kind(
        repository=place.repository, branch=place.reference, source=source, destination=destination, overwrite=overwrite
    )
    place.connection.rpc.call(request, object_pb2.MoveObjectResponse)
