"""Turns a gRPC status into an exception."""

from typing import Any

import grpc
from google.protobuf import any_pb2, empty_pb2, unknown_fields

from braid import errors
from braid.v1.errors_pb2 import ErrorDetail

_BY_STATUS: dict[grpc.StatusCode, type[errors.BraidError]] = {
    grpc.StatusCode.INVALID_ARGUMENT: errors.InvalidArgumentError,
    grpc.StatusCode.NOT_FOUND: errors.NotFoundError,
    grpc.StatusCode.ALREADY_EXISTS: errors.AlreadyExistsError,
    grpc.StatusCode.UNAUTHENTICATED: errors.UnauthenticatedError,
    grpc.StatusCode.PERMISSION_DENIED: errors.PermissionDeniedError,
    grpc.StatusCode.FAILED_PRECONDITION: errors.PreconditionFailedError,
    grpc.StatusCode.ABORTED: errors.ConflictError,
    grpc.StatusCode.OUT_OF_RANGE: errors.ExpiredError,
    grpc.StatusCode.UNAVAILABLE: errors.UnavailableError,
    grpc.StatusCode.DEADLINE_EXCEEDED: errors.UnavailableError,
    grpc.StatusCode.CANCELLED: errors.UnavailableError,
    grpc.StatusCode.RESOURCE_EXHAUSTED: errors.BusyError,
    grpc.StatusCode.DATA_LOSS: errors.CorruptError,
    grpc.StatusCode.UNIMPLEMENTED: errors.UnsupportedError,
}

_BY_CODE: dict[str, type[errors.BraidError]] = {
    "merge_conflict": errors.MergeConflictError,
    "nothing_to_commit": errors.NothingToDoError,
    "nothing_to_merge": errors.NothingToDoError,
    # Libraries take a `FileNotFoundError` for a file that was never written.
    "data_not_found": errors.CorruptError,
}

_BY_REASON: dict[str, type[errors.BraidError]] = {
    "erased": errors.ErasedError,
    "legal_hold": errors.LegalHoldError,
    "plan_changed": errors.UnexpectedStateError,
    "unexpected_state": errors.UnexpectedStateError,
}

_OF_LOOKUPS: dict[str, type[errors.BraidError]] = {
    "object_not_found": errors.NotFoundError,
    "permission_denied": errors.PermissionDeniedError,
}

# The number of `details` in `google.rpc.Status`.
_DETAILS_FIELD = 3


def error_of(failure: grpc.RpcError, endpoint: str, is_write: bool) -> errors.BraidError:
    """Returns the exception for a failed call."""
    kind = _BY_STATUS.get(failure.code(), errors.BraidError)
    detail = _detail(failure)
    if detail is None:
        return _error_on_the_way(kind, failure, endpoint, is_write)
    return _error_of_detail(kind, detail)


def error_of_renewal(refusal: errors.BraidError) -> errors.BraidError:
    """Returns the exception for a call whose credentials were refused, and have been renewed."""
    return errors.UnavailableError(
        f"{refusal}; the credentials have been renewed, so repeat the request",
        subject="authorization",
        reason="credentials_renewed",
        retryable=True,
        may_have_happened=refusal.may_have_happened,
    )


def advise_on_authority(cause: str) -> str:
    """Returns the remedy if a connection has failed at the server's certificate, for the end of a message."""
    is_refused = "CERTIFICATE_VERIFY_FAILED" in cause
    return "; if its authority is not trusted here, name that one's PEM file in BRAID_CA_FILE" if is_refused else ""


def error_of_lookup(detail: ErrorDetail) -> errors.BraidError | None:
    """Returns the exception for a usual failure in a batch. Others need a status or retries, as a single call has."""
    kind = errors.ErasedError if detail.reason == "erased" else _OF_LOOKUPS.get(detail.code)
    return _error_of_detail(kind, detail) if kind else None


def _error_of_detail(kind: type[errors.BraidError], detail: ErrorDetail) -> errors.BraidError:
    return _BY_REASON.get(detail.reason, _BY_CODE.get(detail.code, kind))(
        detail.message,
        code=detail.code,
        subject=detail.subject,
        reason=detail.reason,
        retryable=detail.retryable,
        may_have_happened=detail.may_have_happened,
    )


def _error_on_the_way(
    kind: type[errors.BraidError], failure: grpc.RpcError, endpoint: str, is_write: bool
) -> errors.BraidError:
    """A status without a detail comes from the transport or a proxy. It says nothing of what exists."""
    said = failure.details() or ""
    if issubclass(kind, errors.NotFoundError | errors.AlreadyExistsError):
        kind = errors.BraidError
    is_broken = kind is errors.BraidError or issubclass(kind, errors.UnavailableError)
    never_arrived = said.startswith(("failed to connect", "DNS resolution failed", "errors resolving"))
    way_out = advise_on_authority(said) or ("; check that it runs, and BRAID_ENDPOINT" if never_arrived else "")
    if kind is errors.UnsupportedError:
        way_out = "; the server does not know this call, so upgrade it"
    return kind(
        f"the call to the server at {endpoint} failed: {said} (gRPC status {failure.code().name}){way_out}",
        subject=endpoint,
        retryable=is_broken,
        may_have_happened=is_write and is_broken and not never_arrived,
    )


def _detail(failure: grpc.RpcError) -> ErrorDetail | None:
    """Reads a `google.rpc.Status` by the number of its field, which saves the package that defines it."""
    trailers: Any = failure.trailing_metadata() or ()
    status = dict(trailers).get("grpc-status-details-bin", b"")
    fields: Any = unknown_fields.UnknownFieldSet(empty_pb2.Empty.FromString(status))
    for field in fields:
        detail = ErrorDetail()
        if field.field_number == _DETAILS_FIELD and any_pb2.Any.FromString(field.data).Unpack(detail):
            return detail
    return None
