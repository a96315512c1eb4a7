"""Files and directories that the file system creates.

The server applies its rules for names in `CreateFile`, `MakeDirectory` and `ApplyFiles`.
"""

import io
import shutil
from collections.abc import Callable, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace
from typing import IO

from braid import _batches, _files, _upload
from braid._batches import Outgoing, Staging
from braid._connection import Place
from braid._new_names import check_new
from braid._paths import Location, find_kinds, needing_ref
from braid._retries import Retries
from braid._rooms import check_rooms, claim_rooms
from braid._transaction import Transaction
from braid._upload import Body, Target
from braid.errors import AlreadyExistsError, ConflictError, NotFoundError, PreconditionFailedError
from braid.v1 import file_system_pb2, object_pb2

# That of the server's markers.
_MARKER_TYPE = "application/x-directory"
# From this size on, the server appends to a file without downloading it.
_COPIED_BYTES = 5 << 20


@needing_ref()
def create_file(at: Location, target: Target, body: Body) -> None:
    place = at.place
    if at.transaction:
        _claim_files(at.transaction, [(at, target)])
        _files.store(place, target, body, at.transaction)
        return
    with _files.creating(place, [target]):
        if body.size <= _upload.IN_PARTS_ABOVE:
            return _link_file(at, _upload.put(place, target, body))
        # A refusal should not wait for a long upload.
        check_rooms([(at, "file")])
        with _upload.put_in_parts(place, target, body) as parts:
            return _link_file(at, parts.assemble())


def create_files(
    files: Sequence[tuple[Location, Outgoing]],
    parallel: int | None,
    count_files: Callable[[int], None] = lambda _: None,
) -> None:
    """Creates many files at once. Of several with one name, the last stays."""
    by_place: dict[Place, dict[str, tuple[Location, Outgoing]]] = {}
    one_by_one = []
    for at, file in files:
        others = by_place.setdefault(at.place, {})
        if len(files) == 1 or at.path in others:
            one_by_one.append((at, file))
        else:
            others[at.path] = at, file
    for together in filter(None, by_place.values()):
        _upload_together(list(together.values()), parallel, count_files)
    for at, file in one_by_one:
        with file.open_body() as body:
            create_file(at, file.target, body)
        count_files(1)


@needing_ref()
def _upload_together(
    files: Sequence[tuple[Location, Outgoing]], parallel: int | None, count_files: Callable[[int], None]
) -> None:
    """Stages files and markers on one branch."""
    place, transaction = files[0][0].place, files[0][0].transaction
    if transaction:
        _claim_files(transaction, [(at, file.target) for at, file in files])

    def stage_links(links: list[object_pb2.Link]) -> None:
        changes = Transaction(place.connection)
        claim_rooms(changes, [(Location(place, link.path), _kind_of(link.path)) for link in links])
        for link in links:
            changes.put(place, link)
        changes.apply()

    def store_large(limited: Place, target: Target, body: Body) -> None:
        create_file(Location(limited, target.path, transaction=transaction), target, body)

    staging = Staging(transaction, stage_links, store_large, count_files)
    with _files.creating(place, [file.target for _, file in files]):
        _batches.upload_all(place, [file for _, file in files], staging, parallel)


def _claim_files(transaction: Transaction, files: Sequence[tuple[Location, Target]]) -> None:
    claim_rooms(transaction, [(at, _kind_of(target.path)) for at, target in files])
    for at, target in files:
        if target.if_generation == 0 and at.path in at.pending and at.pending[at.path]:
            raise _files.exists(at.place, at.path)


def _kind_of(path: str) -> str:
    return "directory" if path.endswith("/") else "file"


def _link_file(at: Location, link: object_pb2.Link) -> None:
    place = at.place
    if at.transaction:
        claim_rooms(at.transaction, [(at, "file")])
        return at.transaction.put(place, link)
    request = file_system_pb2.CreateFileRequest(
        repository=place.repository, branch=place.reference, link=link, parents=True
    )
    place.connection.rpc.call(request, object_pb2.Object)


@needing_ref()
def copy_files(copies: Sequence[tuple[Location, Location]]) -> None:
    """Copies each file within its repository, all in one request."""
    if not copies:
        return
    first = copies[0][1]
    changes = first.transaction or Transaction(first.place.connection)
    for source, destination in copies:
        check_new(destination.file_path(), source.path)
    claim_rooms(changes, [(destination, "file") for _, destination in copies])
    for source, destination in copies:
        origin = source.place if source.path in source.pending else source.source
        changes.copy(origin, source.path, destination.place, destination.path)
    if not first.transaction:
        changes.apply()


def make_directories(directories: Sequence[tuple[Location, str]], exist_ok: bool) -> None:
    """Takes each directory with the path of the one that it is a copy of, if there is one."""
    missing: dict[Place, dict[str, tuple[Location, str]]] = {}
    for (at, source), kind in zip(directories, find_kinds([at for at, _ in directories]), strict=True):
        if kind is None and at.has_slash:
            kind = at._replace(has_slash=False).kind()
        if kind is None:
            check_new(at.path, source)
            missing.setdefault(at.place, {})[at.path] = at, source
        elif kind == "file" or not exist_ok:
            raise _files.exists(at.place, at.path)
    for of_branch in missing.values():
        if len(of_branch) == 1:
            _make_directory(*of_branch.popitem()[1])
        else:
            markers = [(at, _build_marker(at, source)) for at, source in of_branch.values()]
            _upload_together(markers, None, lambda _: None)


def build_outgoing(target: Target, content: bytes | memoryview) -> Outgoing:
    return Outgoing(target, len(content), lambda: nullcontext(Body(io.BytesIO(content))))


def _build_marker(at: Location, source: str) -> Outgoing:
    return build_outgoing(Target(at.prefix, _MARKER_TYPE, source=source), b"")


@needing_ref()
def _make_directory(at: Location, source: str) -> None:
    place = at.place
    if at.transaction:
        claim_rooms(at.transaction, [(at, "directory")])
        _files.store(place, _build_marker(at, source).target, Body(io.BytesIO()), at.transaction)
        return
    request = file_system_pb2.MakeDirectoryRequest(repository=place.repository, branch=place.reference, path=at.path)
    place.connection.rpc.call(request, file_system_pb2.MakeDirectoryResponse)


def append(at: Location, target: Target, added: IO[bytes]) -> None:
    """Writes the file again with more data at its end, and starts over if someone else has changed it meanwhile."""
    retries = Retries(at.place.connection.attempts)
    while True:
        try:
            with at.transaction.appending if at.transaction else nullcontext():
                return _append_once(at, target, added)
        except (AlreadyExistsError, PreconditionFailedError) as error:
            if error.reason or error.code not in ("destination_exists", "precondition_failed"):
                raise
        message = f"nothing was appended to '{at.name}', because others keep changing it"
        retries.wait_after(ConflictError(message, subject=at.path, retryable=True))


def _append_once(at: Location, target: Target, added: IO[bytes]) -> None:
    try:
        old = at.download()
    except NotFoundError:
        create_file(at, replace(target, if_generation=0), Body(added))
        return
    target = replace(target, if_generation=None if at.path in at.pending else old.entry.generation)
    place, tail = at.place, Body(added)
    if old.entry.size >= _COPIED_BYTES and tail.size <= _upload.SINGLE_BYTES and at.path not in at.pending:
        # A file that was deleted meanwhile fails the condition below.
        with suppress(NotFoundError), needing_ref():
            link = _upload.put(place, target, tail)
            request = file_system_pb2.PrepareAppendRequest(
                repository=place.repository, branch=place.reference, link=link
            )
            return _link_file(at, place.connection.rpc.call(request, object_pb2.Link))
    with _files.Writer(at.name, lambda whole: create_file(at, target, Body(whole))) as file:
        file.writelines(old.chunks(0, old.entry.size))
        added.seek(0)
        shutil.copyfileobj(added, file)
