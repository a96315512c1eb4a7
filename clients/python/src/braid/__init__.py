"""Client of Braid, a metadata service for versioned data lakes. Start with docs/guides/python.md."""

from braid._branch import Branch
from braid._client import Client
from braid._conflicts import Conflict, RowConflict, Rows
from braid._erasure_records import (
    Erasure,
    ErasureFinding,
    ErasureObject,
    ErasurePlan,
    ErasureRef,
    ErasureRemnant,
    ErasureRules,
    ErasureVerification,
    LegalHold,
)
from braid._folders import Progress
from braid._imports import Import
from braid._indexed import IndexedDataset
from braid._publish import MergePreview
from braid._pulls import Approval, PullRequest
from braid._records import BranchDetails, Change, Commit, CommitJob, Directory, Event, Job, Object, ReflogEntry, Url
from braid._ref import Ref
from braid._repository import Repository
from braid._rows import ColumnDiff, ColumnSummary, RowChange, RowDiff, RowDiffProgress, RowSource
from braid._samples import Sample
from braid._secrets import AllowedHost, Secret
from braid.dataset import Dataset
from braid.errors import (
    AlreadyExistsError,
    ArgumentTypeError,
    BraidError,
    BusyError,
    ConflictError,
    CorruptError,
    ErasedError,
    ExpiredError,
    InvalidArgumentError,
    LegalHoldError,
    MergeConflictError,
    MissingRefError,
    NotFoundError,
    NothingToDoError,
    PermissionDeniedError,
    PreconditionFailedError,
    UnauthenticatedError,
    UnavailableError,
    UnexpectedStateError,
    UnsupportedError,
)

__all__ = [
    "AllowedHost",
    "AlreadyExistsError",
    "Approval",
    "ArgumentTypeError",
    "BraidError",
    "Branch",
    "BranchDetails",
    "BusyError",
    "Change",
    "Client",
    "ColumnDiff",
    "ColumnSummary",
    "Commit",
    "CommitJob",
    "Conflict",
    "ConflictError",
    "CorruptError",
    "Dataset",
    "Directory",
    "ErasedError",
    "Erasure",
    "ErasureFinding",
    "ErasureObject",
    "ErasurePlan",
    "ErasureRef",
    "ErasureRemnant",
    "ErasureRules",
    "ErasureVerification",
    "Event",
    "ExpiredError",
    "Import",
    "IndexedDataset",
    "InvalidArgumentError",
    "Job",
    "LegalHold",
    "LegalHoldError",
    "MergeConflictError",
    "MergePreview",
    "MissingRefError",
    "NotFoundError",
    "NothingToDoError",
    "Object",
    "PermissionDeniedError",
    "PreconditionFailedError",
    "Progress",
    "PullRequest",
    "Ref",
    "ReflogEntry",
    "Repository",
    "RowChange",
    "RowConflict",
    "RowDiff",
    "RowDiffProgress",
    "RowSource",
    "Rows",
    "Sample",
    "Secret",
    "UnauthenticatedError",
    "UnavailableError",
    "UnexpectedStateError",
    "UnsupportedError",
    "Url",
]
