import datetime

from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Checks(_message.Message):
    __slots__ = ("document", "hooks", "revision")
    DOCUMENT_FIELD_NUMBER: _ClassVar[int]
    HOOKS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    document: str
    hooks: str
    revision: str
    def __init__(self, document: _Optional[str] = ..., hooks: _Optional[str] = ..., revision: _Optional[str] = ...) -> None: ...

class GetChecksRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class SetChecksRequest(_message.Message):
    __slots__ = ("repository", "replace_document", "document", "hooks", "expected_revision", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REPLACE_DOCUMENT_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_FIELD_NUMBER: _ClassVar[int]
    HOOKS_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_REVISION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    replace_document: bool
    document: str
    hooks: str
    expected_revision: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., replace_document: _Optional[bool] = ..., document: _Optional[str] = ..., hooks: _Optional[str] = ..., expected_revision: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class CheckRun(_message.Message):
    __slots__ = ("id", "event", "branch", "tag", "commit_id", "user", "started_at", "ended_at", "passed", "results")
    ID_FIELD_NUMBER: _ClassVar[int]
    EVENT_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    TAG_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    STARTED_AT_FIELD_NUMBER: _ClassVar[int]
    ENDED_AT_FIELD_NUMBER: _ClassVar[int]
    PASSED_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    id: str
    event: str
    branch: str
    tag: str
    commit_id: str
    user: str
    started_at: _timestamp_pb2.Timestamp
    ended_at: _timestamp_pb2.Timestamp
    passed: bool
    results: _containers.RepeatedCompositeFieldContainer[CheckResult]
    def __init__(self, id: _Optional[str] = ..., event: _Optional[str] = ..., branch: _Optional[str] = ..., tag: _Optional[str] = ..., commit_id: _Optional[str] = ..., user: _Optional[str] = ..., started_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., ended_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., passed: _Optional[bool] = ..., results: _Optional[_Iterable[_Union[CheckResult, _Mapping]]] = ...) -> None: ...

class CheckResult(_message.Message):
    __slots__ = ("id", "action", "name", "status", "failure", "started_at", "ended_at", "log")
    ID_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    STARTED_AT_FIELD_NUMBER: _ClassVar[int]
    ENDED_AT_FIELD_NUMBER: _ClassVar[int]
    LOG_FIELD_NUMBER: _ClassVar[int]
    id: str
    action: str
    name: str
    status: str
    failure: str
    started_at: _timestamp_pb2.Timestamp
    ended_at: _timestamp_pb2.Timestamp
    log: str
    def __init__(self, id: _Optional[str] = ..., action: _Optional[str] = ..., name: _Optional[str] = ..., status: _Optional[str] = ..., failure: _Optional[str] = ..., started_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., ended_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., log: _Optional[str] = ...) -> None: ...

class ListCheckRunsRequest(_message.Message):
    __slots__ = ("repository", "branch", "reference", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    reference: str
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., reference: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListCheckRunsResponse(_message.Message):
    __slots__ = ("runs", "next_page_token")
    RUNS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    runs: _containers.RepeatedCompositeFieldContainer[CheckRun]
    next_page_token: str
    def __init__(self, runs: _Optional[_Iterable[_Union[CheckRun, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class GetCheckRunRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class TryChecksRequest(_message.Message):
    __slots__ = ("repository", "branch", "source", "pull_request_id", "message", "metadata", "document", "with_hooks")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    PULL_REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    DOCUMENT_FIELD_NUMBER: _ClassVar[int]
    WITH_HOOKS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    source: str
    pull_request_id: str
    message: str
    metadata: _containers.ScalarMap[str, str]
    document: str
    with_hooks: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., source: _Optional[str] = ..., pull_request_id: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., document: _Optional[str] = ..., with_hooks: _Optional[bool] = ...) -> None: ...

class Approval(_message.Message):
    __slots__ = ("user", "commit_id", "approved_at", "current")
    USER_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    APPROVED_AT_FIELD_NUMBER: _ClassVar[int]
    CURRENT_FIELD_NUMBER: _ClassVar[int]
    user: str
    commit_id: str
    approved_at: _timestamp_pb2.Timestamp
    current: bool
    def __init__(self, user: _Optional[str] = ..., commit_id: _Optional[str] = ..., approved_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., current: _Optional[bool] = ...) -> None: ...

class Approvals(_message.Message):
    __slots__ = ("approvals",)
    APPROVALS_FIELD_NUMBER: _ClassVar[int]
    approvals: _containers.RepeatedCompositeFieldContainer[Approval]
    def __init__(self, approvals: _Optional[_Iterable[_Union[Approval, _Mapping]]] = ...) -> None: ...

class ApprovePullRequestRequest(_message.Message):
    __slots__ = ("repository", "id", "commit_id", "withdraw", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    WITHDRAW_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    commit_id: str
    withdraw: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ..., commit_id: _Optional[str] = ..., withdraw: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class ListApprovalsRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class CommitStatus(_message.Message):
    __slots__ = ("name", "state", "description", "user", "reported_at")
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    REPORTED_AT_FIELD_NUMBER: _ClassVar[int]
    name: str
    state: str
    description: str
    user: str
    reported_at: _timestamp_pb2.Timestamp
    def __init__(self, name: _Optional[str] = ..., state: _Optional[str] = ..., description: _Optional[str] = ..., user: _Optional[str] = ..., reported_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class Statuses(_message.Message):
    __slots__ = ("commit_id", "statuses")
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    STATUSES_FIELD_NUMBER: _ClassVar[int]
    commit_id: str
    statuses: _containers.RepeatedCompositeFieldContainer[CommitStatus]
    def __init__(self, commit_id: _Optional[str] = ..., statuses: _Optional[_Iterable[_Union[CommitStatus, _Mapping]]] = ...) -> None: ...

class ReportStatusRequest(_message.Message):
    __slots__ = ("repository", "reference", "name", "state", "description", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    name: str
    state: str
    description: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., name: _Optional[str] = ..., state: _Optional[str] = ..., description: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class ListStatusesRequest(_message.Message):
    __slots__ = ("repository", "reference")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ...) -> None: ...
