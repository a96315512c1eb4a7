import datetime

from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ErasureSelection(_message.Message):
    __slots__ = ("paths", "prefixes", "checksums", "tables", "check_logs")
    PATHS_FIELD_NUMBER: _ClassVar[int]
    PREFIXES_FIELD_NUMBER: _ClassVar[int]
    CHECKSUMS_FIELD_NUMBER: _ClassVar[int]
    TABLES_FIELD_NUMBER: _ClassVar[int]
    CHECK_LOGS_FIELD_NUMBER: _ClassVar[int]
    paths: _containers.RepeatedScalarFieldContainer[str]
    prefixes: _containers.RepeatedScalarFieldContainer[str]
    checksums: _containers.RepeatedScalarFieldContainer[str]
    tables: _containers.RepeatedScalarFieldContainer[str]
    check_logs: bool
    def __init__(self, paths: _Optional[_Iterable[str]] = ..., prefixes: _Optional[_Iterable[str]] = ..., checksums: _Optional[_Iterable[str]] = ..., tables: _Optional[_Iterable[str]] = ..., check_logs: _Optional[bool] = ...) -> None: ...

class PlanErasureRequest(_message.Message):
    __slots__ = ("repository", "selection")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    SELECTION_FIELD_NUMBER: _ClassVar[int]
    repository: str
    selection: ErasureSelection
    def __init__(self, repository: _Optional[str] = ..., selection: _Optional[_Union[ErasureSelection, _Mapping]] = ...) -> None: ...

class StartErasureRequest(_message.Message):
    __slots__ = ("repository", "selection", "plan_digest", "reason", "request_id", "expects_approval")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    SELECTION_FIELD_NUMBER: _ClassVar[int]
    PLAN_DIGEST_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    EXPECTS_APPROVAL_FIELD_NUMBER: _ClassVar[int]
    repository: str
    selection: ErasureSelection
    plan_digest: str
    reason: str
    request_id: str
    expects_approval: bool
    def __init__(self, repository: _Optional[str] = ..., selection: _Optional[_Union[ErasureSelection, _Mapping]] = ..., plan_digest: _Optional[str] = ..., reason: _Optional[str] = ..., request_id: _Optional[str] = ..., expects_approval: _Optional[bool] = ...) -> None: ...

class ApproveErasureRequest(_message.Message):
    __slots__ = ("repository", "id", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetErasureRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class ReadErasureRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class GetErasureReceiptRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class ListErasuresRequest(_message.Message):
    __slots__ = ("repository", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class VerifyErasureRequest(_message.Message):
    __slots__ = ("repository", "id", "receipt_digest", "public_key")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_DIGEST_FIELD_NUMBER: _ClassVar[int]
    PUBLIC_KEY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    receipt_digest: str
    public_key: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ..., receipt_digest: _Optional[str] = ..., public_key: _Optional[str] = ...) -> None: ...

class ErasureObject(_message.Message):
    __slots__ = ("repository", "path", "address", "size", "checksum", "relation", "storage", "refs", "erased_by")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    RELATION_FIELD_NUMBER: _ClassVar[int]
    STORAGE_FIELD_NUMBER: _ClassVar[int]
    REFS_FIELD_NUMBER: _ClassVar[int]
    ERASED_BY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    path: str
    address: str
    size: int
    checksum: str
    relation: str
    storage: str
    refs: _containers.RepeatedScalarFieldContainer[str]
    erased_by: str
    def __init__(self, repository: _Optional[str] = ..., path: _Optional[str] = ..., address: _Optional[str] = ..., size: _Optional[int] = ..., checksum: _Optional[str] = ..., relation: _Optional[str] = ..., storage: _Optional[str] = ..., refs: _Optional[_Iterable[str]] = ..., erased_by: _Optional[str] = ...) -> None: ...

class ErasureRef(_message.Message):
    __slots__ = ("repository", "name", "kind", "objects")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    kind: str
    objects: int
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., kind: _Optional[str] = ..., objects: _Optional[int] = ...) -> None: ...

class ErasureRemnant(_message.Message):
    __slots__ = ("kind", "subject", "what", "has_content", "is_unknown")
    KIND_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    WHAT_FIELD_NUMBER: _ClassVar[int]
    HAS_CONTENT_FIELD_NUMBER: _ClassVar[int]
    IS_UNKNOWN_FIELD_NUMBER: _ClassVar[int]
    kind: str
    subject: str
    what: str
    has_content: bool
    is_unknown: bool
    def __init__(self, kind: _Optional[str] = ..., subject: _Optional[str] = ..., what: _Optional[str] = ..., has_content: _Optional[bool] = ..., is_unknown: _Optional[bool] = ...) -> None: ...

class ErasureSummary(_message.Message):
    __slots__ = ("plan_digest", "objects", "files", "bytes", "repositories", "needs_approval", "content_remains", "verdict", "legal_hold")
    PLAN_DIGEST_FIELD_NUMBER: _ClassVar[int]
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    REPOSITORIES_FIELD_NUMBER: _ClassVar[int]
    NEEDS_APPROVAL_FIELD_NUMBER: _ClassVar[int]
    CONTENT_REMAINS_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    LEGAL_HOLD_FIELD_NUMBER: _ClassVar[int]
    plan_digest: str
    objects: int
    files: int
    bytes: int
    repositories: _containers.RepeatedScalarFieldContainer[str]
    needs_approval: bool
    content_remains: bool
    verdict: str
    legal_hold: str
    def __init__(self, plan_digest: _Optional[str] = ..., objects: _Optional[int] = ..., files: _Optional[int] = ..., bytes: _Optional[int] = ..., repositories: _Optional[_Iterable[str]] = ..., needs_approval: _Optional[bool] = ..., content_remains: _Optional[bool] = ..., verdict: _Optional[str] = ..., legal_hold: _Optional[str] = ...) -> None: ...

class Erasure(_message.Message):
    __slots__ = ("id", "repository", "state", "reason", "requested_by", "requested_at", "approved_by", "erased_at", "files", "files_done", "content_remains", "error", "verdict")
    ID_FIELD_NUMBER: _ClassVar[int]
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_BY_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_AT_FIELD_NUMBER: _ClassVar[int]
    APPROVED_BY_FIELD_NUMBER: _ClassVar[int]
    ERASED_AT_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    FILES_DONE_FIELD_NUMBER: _ClassVar[int]
    CONTENT_REMAINS_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    id: str
    repository: str
    state: str
    reason: str
    requested_by: str
    requested_at: _timestamp_pb2.Timestamp
    approved_by: str
    erased_at: _timestamp_pb2.Timestamp
    files: int
    files_done: int
    content_remains: bool
    error: str
    verdict: str
    def __init__(self, id: _Optional[str] = ..., repository: _Optional[str] = ..., state: _Optional[str] = ..., reason: _Optional[str] = ..., requested_by: _Optional[str] = ..., requested_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., approved_by: _Optional[str] = ..., erased_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., files: _Optional[int] = ..., files_done: _Optional[int] = ..., content_remains: _Optional[bool] = ..., error: _Optional[str] = ..., verdict: _Optional[str] = ...) -> None: ...

class ErasureFinding(_message.Message):
    __slots__ = ("is_fault", "subject", "what")
    IS_FAULT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    WHAT_FIELD_NUMBER: _ClassVar[int]
    is_fault: bool
    subject: str
    what: str
    def __init__(self, is_fault: _Optional[bool] = ..., subject: _Optional[str] = ..., what: _Optional[str] = ...) -> None: ...

class ErasureReport(_message.Message):
    __slots__ = ("progress", "object", "reference", "remnant", "finding", "summary", "erasure")
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REMNANT_FIELD_NUMBER: _ClassVar[int]
    FINDING_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    ERASURE_FIELD_NUMBER: _ClassVar[int]
    progress: str
    object: ErasureObject
    reference: ErasureRef
    remnant: ErasureRemnant
    finding: ErasureFinding
    summary: ErasureSummary
    erasure: Erasure
    def __init__(self, progress: _Optional[str] = ..., object: _Optional[_Union[ErasureObject, _Mapping]] = ..., reference: _Optional[_Union[ErasureRef, _Mapping]] = ..., remnant: _Optional[_Union[ErasureRemnant, _Mapping]] = ..., finding: _Optional[_Union[ErasureFinding, _Mapping]] = ..., summary: _Optional[_Union[ErasureSummary, _Mapping]] = ..., erasure: _Optional[_Union[Erasure, _Mapping]] = ...) -> None: ...

class ReceiptPart(_message.Message):
    __slots__ = ("text",)
    TEXT_FIELD_NUMBER: _ClassVar[int]
    text: str
    def __init__(self, text: _Optional[str] = ...) -> None: ...

class LegalHold(_message.Message):
    __slots__ = ("path", "reason", "user", "created_at")
    PATH_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    path: str
    reason: str
    user: str
    created_at: _timestamp_pb2.Timestamp
    def __init__(self, path: _Optional[str] = ..., reason: _Optional[str] = ..., user: _Optional[str] = ..., created_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class ErasureRules(_message.Message):
    __slots__ = ("needs_approval", "waiver_requested_by", "holds")
    NEEDS_APPROVAL_FIELD_NUMBER: _ClassVar[int]
    WAIVER_REQUESTED_BY_FIELD_NUMBER: _ClassVar[int]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    needs_approval: bool
    waiver_requested_by: str
    holds: _containers.RepeatedCompositeFieldContainer[LegalHold]
    def __init__(self, needs_approval: _Optional[bool] = ..., waiver_requested_by: _Optional[str] = ..., holds: _Optional[_Iterable[_Union[LegalHold, _Mapping]]] = ...) -> None: ...

class GetErasureRulesRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class SetErasureApprovalRequest(_message.Message):
    __slots__ = ("repository", "needs_approval")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NEEDS_APPROVAL_FIELD_NUMBER: _ClassVar[int]
    repository: str
    needs_approval: bool
    def __init__(self, repository: _Optional[str] = ..., needs_approval: _Optional[bool] = ...) -> None: ...

class AddLegalHoldRequest(_message.Message):
    __slots__ = ("repository", "path", "reason", "allow_unmatched")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    ALLOW_UNMATCHED_FIELD_NUMBER: _ClassVar[int]
    repository: str
    path: str
    reason: str
    allow_unmatched: bool
    def __init__(self, repository: _Optional[str] = ..., path: _Optional[str] = ..., reason: _Optional[str] = ..., allow_unmatched: _Optional[bool] = ...) -> None: ...

class ReleaseLegalHoldRequest(_message.Message):
    __slots__ = ("repository", "path")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    repository: str
    path: str
    def __init__(self, repository: _Optional[str] = ..., path: _Optional[str] = ...) -> None: ...

class PlanErasureResponse(_message.Message):
    __slots__ = ("reports",)
    REPORTS_FIELD_NUMBER: _ClassVar[int]
    reports: _containers.RepeatedCompositeFieldContainer[ErasureReport]
    def __init__(self, reports: _Optional[_Iterable[_Union[ErasureReport, _Mapping]]] = ...) -> None: ...

class StartErasureResponse(_message.Message):
    __slots__ = ("reports",)
    REPORTS_FIELD_NUMBER: _ClassVar[int]
    reports: _containers.RepeatedCompositeFieldContainer[ErasureReport]
    def __init__(self, reports: _Optional[_Iterable[_Union[ErasureReport, _Mapping]]] = ...) -> None: ...

class ApproveErasureResponse(_message.Message):
    __slots__ = ("reports",)
    REPORTS_FIELD_NUMBER: _ClassVar[int]
    reports: _containers.RepeatedCompositeFieldContainer[ErasureReport]
    def __init__(self, reports: _Optional[_Iterable[_Union[ErasureReport, _Mapping]]] = ...) -> None: ...

class ReadErasureResponse(_message.Message):
    __slots__ = ("reports",)
    REPORTS_FIELD_NUMBER: _ClassVar[int]
    reports: _containers.RepeatedCompositeFieldContainer[ErasureReport]
    def __init__(self, reports: _Optional[_Iterable[_Union[ErasureReport, _Mapping]]] = ...) -> None: ...

class VerifyErasureResponse(_message.Message):
    __slots__ = ("reports",)
    REPORTS_FIELD_NUMBER: _ClassVar[int]
    reports: _containers.RepeatedCompositeFieldContainer[ErasureReport]
    def __init__(self, reports: _Optional[_Iterable[_Union[ErasureReport, _Mapping]]] = ...) -> None: ...

class GetErasureReceiptResponse(_message.Message):
    __slots__ = ("parts",)
    PARTS_FIELD_NUMBER: _ClassVar[int]
    parts: _containers.RepeatedCompositeFieldContainer[ReceiptPart]
    def __init__(self, parts: _Optional[_Iterable[_Union[ReceiptPart, _Mapping]]] = ...) -> None: ...

class ListErasuresResponse(_message.Message):
    __slots__ = ("erasures", "next_page_token")
    ERASURES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    erasures: _containers.RepeatedCompositeFieldContainer[Erasure]
    next_page_token: str
    def __init__(self, erasures: _Optional[_Iterable[_Union[Erasure, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...
