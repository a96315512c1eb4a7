"""An exception for each kind of error."""

import errno

_ERRNOS = {FileNotFoundError: errno.ENOENT, FileExistsError: errno.EEXIST, PermissionError: errno.EACCES}


class BraidError(OSError):
    """A failure of a call or a transfer.

    `code` and `reason` are those of docs/reference/grpc.md, and `subject` is the name or path at fault. If
    `may_have_happened` is set, a change may have been made although it failed.
    """

    code = "internal"

    def __init__(
        self,
        message: str,
        *,
        code: str = "",
        subject: str = "",
        reason: str = "",
        retryable: bool = False,
        may_have_happened: bool = False,
    ) -> None:
        super().__init__(message)
        self.errno = next((number for kind, number in _ERRNOS.items() if isinstance(self, kind)), None)
        self.code = code or self.code
        self.subject = subject
        self.reason = reason
        self.retryable = retryable
        self.may_have_happened = may_have_happened


class InvalidArgumentError(BraidError, ValueError):
    """A name, a path, a query or a setting is invalid, or a limit is exceeded."""

    code = "invalid_argument"


class ArgumentTypeError(InvalidArgumentError, TypeError):
    """An argument has a type that the method does not take. `subject` is its name."""


class NotFoundError(BraidError, FileNotFoundError):
    """There is no such repository, ref or object."""

    code = "object_not_found"


class MissingRefError(BraidError):
    """A path of the fsspec file system is in a ref or a repository that does not exist.

    It is no `FileNotFoundError`, which libraries take for a file that was never written.
    """

    code = "ref_not_found"


class AlreadyExistsError(BraidError, FileExistsError):
    """The name or the path is taken."""

    code = "destination_exists"


class UnauthenticatedError(BraidError, PermissionError):
    """The credentials are missing, wrong or expired."""

    code = "unauthenticated"


class PermissionDeniedError(BraidError, PermissionError):
    """A right is missing, or the branch is protected."""

    code = "permission_denied"


class PreconditionFailedError(BraidError):
    """A condition or a required check does not hold, or the state does not allow the change."""

    code = "precondition_failed"


class NothingToDoError(PreconditionFailedError):
    """There is nothing to commit or to merge."""

    code = "nothing_to_commit"


class UnexpectedStateError(PreconditionFailedError):
    """The state is not as a commit, a merge or the plan of an erasure expects. Nothing was changed."""


class LegalHoldError(PreconditionFailedError):
    """A legal hold on a path forbids the erasure."""


class ConflictError(BraidError):
    """Something else changed the same thing meanwhile."""

    code = "conflict"


class MergeConflictError(ConflictError):
    """Both sides of a merge changed a path."""

    code = "merge_conflict"


class ExpiredError(BraidError):
    """A snapshot or a position in the change feed is too old."""

    code = "snapshot_expired"


class UnavailableError(BraidError):
    """The server or the object store did not answer."""

    code = "unavailable"


class BusyError(UnavailableError):
    """The server is overloaded, or its storage is full."""

    code = "busy"


class CorruptError(BraidError):
    """Data is missing, or differs from what was written."""

    code = "corrupt"


class ErasedError(BraidError):
    """The object's data was erased. The message says when, and by which receipt.

    It is no `FileNotFoundError`, which libraries take for a file that was never written.
    """

    code = "data_not_found"


class UnsupportedError(BraidError, NotImplementedError):
    """The server or this package cannot do that."""

    code = "unimplemented"
