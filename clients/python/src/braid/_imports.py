"""Imports of objects that are already in a bucket."""

import time
from contextlib import suppress
from dataclasses import dataclass

from braid import errors
from braid._connection import Place
from braid.v1 import import_pb2

_FIRST_PAUSE_SECONDS = 0.02
_LAST_PAUSE_SECONDS = 1.0

# An import keeps only the code of its error, and no gRPC status.
_BY_CODE: dict[str, type[errors.BraidError]] = {
    "branch_not_found": errors.NotFoundError,
    "dirty_branch": errors.PreconditionFailedError,
    "invalid_argument": errors.InvalidArgumentError,
    "invalid_path": errors.InvalidArgumentError,
    "limit_exceeded": errors.InvalidArgumentError,
    "nothing_to_import": errors.PreconditionFailedError,
    "permission_denied": errors.PermissionDeniedError,
    "precondition_failed": errors.PreconditionFailedError,
    "unavailable": errors.UnavailableError,
}


@dataclass(frozen=True)
class Import:
    """A finished import."""

    id: str
    objects: int
    commit_id: str | None
    skipped: bool
    """Whether there was nothing to change. `commit_id` is then the head that the branch already had."""


def run(place: Place, request: import_pb2.StartImportRequest | import_pb2.StartInventoryImportRequest) -> Import:
    """Starts an import, and waits for it. An interrupt cancels it."""
    rpc = place.connection.rpc
    found = rpc.call(request, import_pb2.Import)
    pause = _FIRST_PAUSE_SECONDS
    try:
        while found.status == import_pb2.IMPORT_STATUS_RUNNING:
            time.sleep(pause)
            pause = min(2 * pause, _LAST_PAUSE_SECONDS)
            found = rpc.call(import_pb2.GetImportRequest(repository=place.repository, id=found.id), import_pb2.Import)
    except KeyboardInterrupt:
        with suppress(errors.BraidError):
            rpc.call(import_pb2.CancelImportRequest(repository=place.repository, id=found.id), import_pb2.Import)
        raise
    if found.status == import_pb2.IMPORT_STATUS_CANCELLED:
        message = f"import '{found.id}' was cancelled: nothing was changed"
        raise errors.PreconditionFailedError(message, code="import_over", subject=found.id)
    if found.status != import_pb2.IMPORT_STATUS_FINISHED:
        kind = _BY_CODE.get(found.error_code, errors.BraidError)
        raise kind(found.error_message, code=found.error_code, subject=found.id)
    return Import(found.id, found.objects, found.commit_id or None, found.is_skipped)
