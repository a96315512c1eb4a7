"""Files and directories that the file system creates.

The server applies its rules for names in `CreateFile` and `MakeDirectory`. Transactions, multipart uploads and older
servers have no such call, so there the name is checked beforehand.
"""

import io
import shutil
from contextlib import nullcontext, suppress
from dataclasses import replace
from typing import IO

from braid import _files, _upload
from braid._paths import Location, needing_ref
from braid._retries import Retries
from braid._transaction import stage
from braid._upload import Body, Target
from braid.errors import AlreadyExistsError, ConflictError, NotFoundError, PreconditionFailedError, UnsupportedError
from braid.v1 import file_system_pb2, object_pb2

# That of the server's markers. With another, both would conflict in a merge.
_MARKER_TYPE = "application/x-directory"


@needing_ref()
def create_file(at: Location, target: Target, body: Body) -> None:
    place = at.place
    if at.transaction or body.size > _upload.IN_PARTS_ABOVE:
        at.check_room("file")
        if target.if_generation == 0 and at.path in at.pending and at.pending[at.path]:
            raise _files.exists(place, at.path)
        _files.store(place, target, body, at.transaction)
        return
    link = _upload.put(place, target, body)
    request = file_system_pb2.CreateFileRequest(
        repository=place.repository, branch=place.reference, link=link, parents=True
    )
    with _files.creating(place, target):
        try:
            place.connection.rpc.call(request, object_pb2.Object)
        except UnsupportedError:
            at.check_room("file")
            stage(place, [link], None)


@needing_ref()
def make_directory(at: Location) -> None:
    place = at.place
    if not at.transaction:
        request = file_system_pb2.MakeDirectoryRequest(
            repository=place.repository, branch=place.reference, path=at.path
        )
        with suppress(UnsupportedError):
            place.connection.rpc.call(request, file_system_pb2.MakeDirectoryResponse)
            return
    at.check_room("directory")
    _files.store(place, Target(at.prefix, _MARKER_TYPE), Body(io.BytesIO()), at.transaction)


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
    with _files.Writer(at.name, lambda whole: create_file(at, target, Body(whole))) as file:
        file.writelines(old.chunks(0, old.entry.size))
        added.seek(0)
        shutil.copyfileobj(added, file)
