"""Files and directories that the file system creates.

The server applies its rules for names in `CreateFile`, `MakeDirectory` and `ApplyFiles`.
"""

import io
import shutil
from contextlib import nullcontext, suppress
from dataclasses import replace
from typing import IO

from braid import _files, _upload
from braid._new_names import check_new
from braid._paths import Location, needing_ref
from braid._retries import Retries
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
        at.claim(at.transaction, "file")
        if target.if_generation == 0 and at.path in at.pending and at.pending[at.path]:
            raise _files.exists(place, at.path)
        _files.store(place, target, body, at.transaction)
        return
    with _files.creating(place, target):
        if body.size <= _upload.IN_PARTS_ABOVE:
            return _link_file(at, _upload.put(place, target, body))
        # A refusal should not wait for a long upload.
        at.check_room("file")
        with _upload.put_in_parts(place, target, body) as parts:
            return _link_file(at, parts.assemble())


def _link_file(at: Location, link: object_pb2.Link) -> None:
    place = at.place
    if at.transaction:
        at.claim(at.transaction, "file")
        return at.transaction.put(place, link)
    request = file_system_pb2.CreateFileRequest(
        repository=place.repository, branch=place.reference, link=link, parents=True
    )
    place.connection.rpc.call(request, object_pb2.Object)


@needing_ref()
def copy_file(source: Location, destination: Location) -> None:
    """Copies a file within its repository."""
    changes = destination.transaction or Transaction(destination.place.connection)
    check_new(destination.file_path(), source.path)
    destination.claim(changes, "file")
    origin = source.place if source.path in source.pending else source.source
    changes.copy(origin, source.path, destination.place, destination.path)
    if not destination.transaction:
        changes.apply()


@needing_ref()
def make_directory(at: Location, source: str = "") -> None:
    """`source` is the directory that it is a copy of."""
    place = at.place
    check_new(at.path, source)
    if at.transaction:
        at.claim(at.transaction, "directory")
        _files.store(place, Target(at.prefix, _MARKER_TYPE, source=source), Body(io.BytesIO()), at.transaction)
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
