from braid.v1 import commit_pb2 as _commit_pb2
from braid.v1 import pull_pb2 as _pull_pb2
from braid.v1 import undo_pb2 as _undo_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ExpectedState(_message.Message):
    __slots__ = ("head_commit_id", "source_commit_id", "changes_digest")
    HEAD_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    SOURCE_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    CHANGES_DIGEST_FIELD_NUMBER: _ClassVar[int]
    head_commit_id: str
    source_commit_id: str
    changes_digest: str
    def __init__(self, head_commit_id: _Optional[str] = ..., source_commit_id: _Optional[str] = ..., changes_digest: _Optional[str] = ...) -> None: ...

class HeadChange(_message.Message):
    __slots__ = ("commit", "commit_paths", "revert", "cherry_pick", "merge_pull_request", "merge", "rollback", "promote")
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    COMMIT_PATHS_FIELD_NUMBER: _ClassVar[int]
    REVERT_FIELD_NUMBER: _ClassVar[int]
    CHERRY_PICK_FIELD_NUMBER: _ClassVar[int]
    MERGE_PULL_REQUEST_FIELD_NUMBER: _ClassVar[int]
    MERGE_FIELD_NUMBER: _ClassVar[int]
    ROLLBACK_FIELD_NUMBER: _ClassVar[int]
    PROMOTE_FIELD_NUMBER: _ClassVar[int]
    commit: _commit_pb2.CommitRequest
    commit_paths: _commit_pb2.CommitPathsRequest
    revert: _commit_pb2.RevertRequest
    cherry_pick: _commit_pb2.CherryPickRequest
    merge_pull_request: _pull_pb2.MergePullRequestRequest
    merge: _commit_pb2.MergeRequest
    rollback: _undo_pb2.RollbackRequest
    promote: PromoteRequest
    def __init__(self, commit: _Optional[_Union[_commit_pb2.CommitRequest, _Mapping]] = ..., commit_paths: _Optional[_Union[_commit_pb2.CommitPathsRequest, _Mapping]] = ..., revert: _Optional[_Union[_commit_pb2.RevertRequest, _Mapping]] = ..., cherry_pick: _Optional[_Union[_commit_pb2.CherryPickRequest, _Mapping]] = ..., merge_pull_request: _Optional[_Union[_pull_pb2.MergePullRequestRequest, _Mapping]] = ..., merge: _Optional[_Union[_commit_pb2.MergeRequest, _Mapping]] = ..., rollback: _Optional[_Union[_undo_pb2.RollbackRequest, _Mapping]] = ..., promote: _Optional[_Union[PromoteRequest, _Mapping]] = ...) -> None: ...

class PromoteRequest(_message.Message):
    __slots__ = ("repository", "source", "destination", "path", "message", "metadata", "allow_empty", "request_id")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    source: str
    destination: str
    path: str
    message: str
    metadata: _containers.ScalarMap[str, str]
    allow_empty: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., path: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., allow_empty: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class PublishRequest(_message.Message):
    __slots__ = ("change", "expected", "request_id")
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    change: HeadChange
    expected: ExpectedState
    request_id: str
    def __init__(self, change: _Optional[_Union[HeadChange, _Mapping]] = ..., expected: _Optional[_Union[ExpectedState, _Mapping]] = ..., request_id: _Optional[str] = ...) -> None: ...

class PublishSetRequest(_message.Message):
    __slots__ = ("members", "expected", "request_id")
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    members: _containers.RepeatedCompositeFieldContainer[_commit_pb2.CommitSetMember]
    expected: _containers.RepeatedCompositeFieldContainer[ExpectedState]
    request_id: str
    def __init__(self, members: _Optional[_Iterable[_Union[_commit_pb2.CommitSetMember, _Mapping]]] = ..., expected: _Optional[_Iterable[_Union[ExpectedState, _Mapping]]] = ..., request_id: _Optional[str] = ...) -> None: ...

class PreviewRequest(_message.Message):
    __slots__ = ("change", "expected")
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    change: HeadChange
    expected: ExpectedState
    def __init__(self, change: _Optional[_Union[HeadChange, _Mapping]] = ..., expected: _Optional[_Union[ExpectedState, _Mapping]] = ...) -> None: ...

class CompareRefsRequest(_message.Message):
    __slots__ = ("repository", "source", "destination", "two_dot")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    TWO_DOT_FIELD_NUMBER: _ClassVar[int]
    repository: str
    source: str
    destination: str
    two_dot: bool
    def __init__(self, repository: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., two_dot: _Optional[bool] = ...) -> None: ...

class Comparison(_message.Message):
    __slots__ = ("source_commit_id", "destination_commit_id", "has_hidden_changes")
    SOURCE_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    HAS_HIDDEN_CHANGES_FIELD_NUMBER: _ClassVar[int]
    source_commit_id: str
    destination_commit_id: str
    has_hidden_changes: bool
    def __init__(self, source_commit_id: _Optional[str] = ..., destination_commit_id: _Optional[str] = ..., has_hidden_changes: _Optional[bool] = ...) -> None: ...

class GetChangesDigestRequest(_message.Message):
    __slots__ = ("repository", "branch", "paths", "limit")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    paths: _containers.RepeatedScalarFieldContainer[str]
    limit: int
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., paths: _Optional[_Iterable[str]] = ..., limit: _Optional[int] = ...) -> None: ...

class ChangesDigest(_message.Message):
    __slots__ = ("digest", "count")
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    digest: str
    count: int
    def __init__(self, digest: _Optional[str] = ..., count: _Optional[int] = ...) -> None: ...
