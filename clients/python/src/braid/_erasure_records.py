"""What the calls about erasures return. Times are in UTC."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime

from braid._records import time_of
from braid.v1 import erasure_pb2


@dataclass(frozen=True)
class ErasureObject:
    """A version of an object whose data an erasure covers."""

    repository: str
    path: str
    address: str
    size: int
    checksum: str
    relation: str
    """`selected` if you chose it, `shared` if it uses the data of a selected object, or `copy` if Braid copied that
    data into it.
    """
    storage: str
    """`upload` for data that Braid deletes. Braid only refuses to serve `inline` and `imported` data."""
    refs: tuple[str, ...]
    """The first 20 branches and tags that have it. If there are none, it is only in older commits."""
    erased_by: str | None


@dataclass(frozen=True)
class ErasureRef:
    """A branch or a tag that an erasure affects."""

    repository: str
    name: str
    kind: str
    """`branch` or `tag`."""
    objects: int
    """How many of its objects the erasure covers."""


@dataclass(frozen=True)
class ErasureRemnant:
    """Something that an erasure does not remove."""

    kind: str
    subject: str
    what: str
    """What remains, and what you can do about it."""
    has_content: bool
    """Whether erased content remains there, or may remain."""
    is_unknown: bool = False
    """Whether Braid cannot tell if content remains."""


@dataclass(frozen=True)
class ErasurePlan:
    """Everything that an erasure affects."""

    digest: str
    files: int
    """The number of stored files. Objects that share their data count once."""
    bytes: int
    """The size of those files."""
    repositories: tuple[str, ...]
    needs_approval: bool
    content_remains: bool
    objects: tuple[ErasureObject, ...] = field(repr=False)
    refs: tuple[ErasureRef, ...] = field(repr=False)
    remnants: tuple[ErasureRemnant, ...] = field(repr=False)
    _request: erasure_pb2.PlanErasureRequest | None = field(repr=False, compare=False)
    verdict: str | None = None
    """`complete`, `incomplete` or `unknown`. Until the erasure has finished, this is the expected verdict."""


@dataclass(frozen=True)
class Erasure:
    """An erasure, as it was when you read it. Call `Repository.erasure` to get its current state."""

    id: str
    state: str
    """`awaiting_approval`, `running`, `finished`, `failed` or `cancelled`."""
    reason: str
    requested_by: str
    requested_at: datetime
    approved_by: str | None
    erased_at: datetime | None
    files: int
    files_done: int
    content_remains: bool | None
    """Whether the receipt says that erased content remains. `None` until the erasure has finished."""
    error: str | None
    verdict: str | None = None
    """`complete`, `incomplete` or `unknown`. `None` until the erasure has finished, or if release 0.5 ran it."""


@dataclass(frozen=True)
class ErasureFinding:
    """A fault that contradicts a receipt if `is_fault` is set, and otherwise a note on what could not be checked."""

    is_fault: bool
    subject: str
    what: str


@dataclass(frozen=True)
class ErasureVerification:
    """The result of checking a receipt. In an `if`, it is true if the receipt is valid and no content remains."""

    content_remains: bool
    findings: tuple[ErasureFinding, ...]
    remnants: tuple[ErasureRemnant, ...] = field(repr=False)
    verdict: str | None = None
    """The verdict at the time of the check. `None` for a receipt of release 0.5 that lists no content."""

    @property
    def is_valid(self) -> bool:
        """Whether none of the findings is a fault."""
        return not any(finding.is_fault for finding in self.findings)

    def __bool__(self) -> bool:
        return self.is_valid and not self.content_remains


@dataclass(frozen=True)
class LegalHold:
    """Forbids the erasure of a path. A path that ends with `/` covers a directory, and `""` the whole repository."""

    path: str
    reason: str
    user: str
    created_at: datetime


@dataclass(frozen=True)
class ErasureRules:
    """A repository's rules for erasures."""

    needs_approval: bool
    waiver_requested_by: str | None
    """The user who has asked to turn approvals off. A second user must confirm that."""
    holds: tuple[LegalHold, ...]


def plan_of(
    reports: Sequence[erasure_pb2.ErasureReport], request: erasure_pb2.PlanErasureRequest | None
) -> ErasurePlan:
    summary = reports[-1].summary
    refs = (report.reference for report in reports if report.HasField("reference"))
    return ErasurePlan(
        digest=summary.plan_digest,
        files=summary.files,
        bytes=summary.bytes,
        repositories=tuple(summary.repositories),
        needs_approval=summary.needs_approval,
        content_remains=summary.content_remains,
        objects=tuple(_object_of(report.object) for report in reports if report.HasField("object")),
        refs=tuple(ErasureRef(ref.repository, ref.name, ref.kind, ref.objects) for ref in refs),
        remnants=_remnants_of(reports),
        _request=request,
        verdict=summary.verdict or None,
    )


def erasure_of(erasure: erasure_pb2.Erasure) -> Erasure:
    return Erasure(
        id=erasure.id,
        state=erasure.state,
        reason=erasure.reason,
        requested_by=erasure.requested_by,
        requested_at=time_of(erasure.requested_at),
        approved_by=erasure.approved_by or None,
        erased_at=time_of(erasure.erased_at) if erasure.HasField("erased_at") else None,
        files=erasure.files,
        files_done=erasure.files_done,
        content_remains=erasure.content_remains if erasure.state == "finished" else None,
        error=erasure.error or None,
        verdict=erasure.verdict or None,
    )


def verification_of(reports: Sequence[erasure_pb2.ErasureReport]) -> ErasureVerification:
    found = (report.finding for report in reports if report.HasField("finding"))
    findings = tuple(ErasureFinding(finding.is_fault, finding.subject, finding.what) for finding in found)
    summary = reports[-1].summary
    verdict = "unknown" if any(finding.is_fault for finding in findings) else summary.verdict or None
    return ErasureVerification(summary.content_remains, findings, _remnants_of(reports), verdict)


def rules_of(rules: erasure_pb2.ErasureRules) -> ErasureRules:
    holds = tuple(LegalHold(hold.path, hold.reason, hold.user, time_of(hold.created_at)) for hold in rules.holds)
    return ErasureRules(rules.needs_approval, rules.waiver_requested_by or None, holds)


def _object_of(found: erasure_pb2.ErasureObject) -> ErasureObject:
    return ErasureObject(
        repository=found.repository,
        path=found.path,
        address=found.address,
        size=found.size,
        checksum=found.checksum,
        relation=found.relation,
        storage=found.storage,
        refs=tuple(found.refs),
        erased_by=found.erased_by or None,
    )


def _remnants_of(reports: Sequence[erasure_pb2.ErasureReport]) -> tuple[ErasureRemnant, ...]:
    found = (report.remnant for report in reports if report.HasField("remnant"))
    return tuple(ErasureRemnant(one.kind, one.subject, one.what, one.has_content, one.is_unknown) for one in found)
