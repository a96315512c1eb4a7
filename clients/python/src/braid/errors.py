"""An exception for each kind of error."""

import errno

_ERRNOS = {FileNotFoundError: errno.ENOENT, FileExistsError: errno.EEXIST, PermissionError: errno.EACCES}


class BraidError(OSError):
    """The base class of all errors of this package.

    * `code` and `reason` identify the error. They are listed in docs/reference/grpc.md.
    * `subject` is the name or the path that the error is about.
    * `retryable` says whether the same call may succeed later.
    * `may_have_happened` is true if the change may have been made although the call failed.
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
    """An argument has the wrong type, such as a number in `metadata`. `subject` is the name of the argument."""


class NotFoundError(BraidError, FileNotFoundError):
    """The repository, the ref or the object does not exist."""

    code = "object_not_found"


class MissingRefError(BraidError):
    """An fsspec path is inside a ref or a repository that does not exist.

    This is not a `FileNotFoundError`, because libraries would take that for a file that was never written.
    """

    code = "ref_not_found"


class AlreadyExistsError(BraidError, FileExistsError):
    """The name or the path is taken."""

    code = "destination_exists"


class UnauthenticatedError(BraidError, PermissionError):
    """The credentials are missing, wrong or expired."""

    code = "unauthenticated"


class PermissionDeniedError(BraidError, PermissionError):
    """You lack a permission, or the branch is protected."""

    code = "permission_denied"


class PreconditionFailedError(BraidError):
    """A condition or a required check has failed, or the current state does not allow the change."""

    code = "precondition_failed"


class NothingToDoError(PreconditionFailedError):
    """There is nothing to commit or to merge."""

    code = "nothing_to_commit"


class UnexpectedStateError(PreconditionFailedError):
    """A ref, the uncommitted changes or the plan of an erasure are not as you expected. Nothing was changed."""


class LegalHoldError(PreconditionFailedError):
    """A legal hold forbids the erasure or the deletion."""


class ConflictError(BraidError):
    """Someone else made a conflicting change, or changed what you were reading or uploading."""

    code = "conflict"


class MergeConflictError(ConflictError):
    """The merge has conflicts. `Branch.conflicts` lists them, and `prefer`, `take` or `keys` can resolve them."""

    code = "merge_conflict"


class ExpiredError(BraidError):
    """A position in the change feed is too old, or a listing could not continue because its snapshot has expired."""

    code = "snapshot_expired"


class UnavailableError(BraidError):
    """The server or the object store did not answer any attempt."""

    code = "unavailable"


class BusyError(UnavailableError):
    """The server is overloaded, or its storage is full."""

    code = "busy"


class CorruptError(BraidError):
    """Data is missing, or differs from what was written."""

    code = "corrupt"


class ErasedError(BraidError):
    """The object's data was erased. The message says when, and names the receipt.

    The download of a directory raises it after saving all other files. A dataset raises it when it reaches the object.
    This is not a `FileNotFoundError`, because libraries would take that for a file that was never written.
    """

    code = "data_not_found"


class UnsupportedError(BraidError, NotImplementedError):
    """This package lacks the feature, or the server does not know the call and must be upgraded."""

    code = "unimplemented"
