"""Moves in the file system. Each is atomic."""

from collections.abc import Sequence
from contextlib import suppress

from braid._branch import Branch
from braid._new_names import check_new
from braid._paths import Location, find_kinds, share_read_ahead
from braid._rooms import Claim, check_rooms, claim_rooms
from braid._transaction import Transaction
from braid.errors import AlreadyExistsError, InvalidArgumentError, UnsupportedError
from braid.v1 import file_system_pb2

Move = tuple[Location, Location]


def move(moves: Sequence[Move], transaction: Transaction | None) -> None:
    """Moves files and directories: with the transaction, or else now. Files at the destination are replaced."""
    for source, destination in moves:
        if source.place.repository != destination.place.repository:
            raise UnsupportedError(f"cannot move '{source.name}' to another repository: copy it, and remove it")
        if destination.name.startswith(source.name + "/"):
            raise InvalidArgumentError(f"cannot move '{source.name}' into itself", code="into_itself")
    moves = [(source, destination) for source, destination in moves if source.name != destination.name]
    for source, destination in moves:
        check_new(destination.path, source.path)
    if len(moves) == 1 and not transaction and _rename_directory(*moves[0]):
        return
    changes = transaction or (Transaction(moves[0][0].place.connection) if moves else None)
    if changes:
        for source, destination in _of_objects(moves, changes):
            if destination.path:
                changes.move(source.place, source.path, destination.place, destination.path)
            else:
                # The root has no marker.
                changes.delete(source.place, source.path)
        if not transaction:
            changes.apply()


def _rename_directory(source: Location, destination: Location) -> bool:
    """Moves a directory to a free name on its branch, which takes one small transaction whatever its size."""
    if source.place != destination.place or source.name.startswith(destination.name + "/"):
        return False
    if source.kind() != "directory" or destination.kind():
        return False
    if not _rename_by_rules(source, destination):
        check_rooms([(destination, "directory")])
        Branch(source.place).move(source.prefix, destination.prefix)
    return True


def _rename_by_rules(source: Location, destination: Location) -> bool:
    """Returns false if the server's file system cannot, as for a directory that a file hides."""
    if source.has_slash and source.at(source.path).kind() == "file":
        return False
    request = file_system_pb2.RenamePathRequest(
        repository=source.place.repository,
        branch=source.place.reference,
        source=source.path,
        destination=destination.path,
        mode=file_system_pb2.RENAME_MODE_NO_REPLACE,
        implied_parents=True,
    )
    # The server takes no source with an empty name in its path.
    with suppress(InvalidArgumentError):
        source.place.connection.rpc.call(request, file_system_pb2.RenamePathResponse)
        return True
    return False


def _of_objects(moves: Sequence[Move], transaction: Transaction) -> list[Move]:
    """Returns the move of each object. None may replace an object that another brings or takes."""
    sources, destinations = share_read_ahead([source for source, _ in moves]), [to for _, to in moves]
    found: dict[Location, Location] = {}
    claims: list[Claim] = []
    kinds = zip(sources, destinations, find_kinds(sources), find_kinds(destinations), strict=True)
    for source, destination, kind, replaced in kinds:
        if kind is None:
            raise source.not_found()
        if replaced not in (None, kind):
            raise AlreadyExistsError(f"'{destination.name}' exists, and is no {kind}", subject=destination.path)
        claims.append((destination, kind))
        if kind == "file":
            found[Location(source.place, source.path)] = Location(destination.place, destination.file_path())
            continue
        if not destination.path:
            source.refuse_hidden(empty_names=False)
        for path in source.list_paths(transaction):
            to = destination.child(path[len(source.prefix) :])
            found[Location(source.place, path)] = Location(to.place, to.path)
            if replaced:
                claims.append((to.at(to.path.removesuffix("/")), "directory" if path.endswith("/") else "file"))
    claim_rooms(transaction, claims)
    taken = set(found)
    for destination in found.values():
        if destination in taken and not destination.path.endswith("/"):
            raise InvalidArgumentError(f"the move has two uses for '{destination.name}': make it in several steps")
        taken.add(destination)
    return list(found.items())
