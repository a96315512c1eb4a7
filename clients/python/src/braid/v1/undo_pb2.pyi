import datetime

from braid.v1 import commit_pb2 as _commit_pb2
from braid.v1 import ref_pb2 as _ref_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ReflogEntry(_message.Message):
    __slots__ = ("name", "kind", "action", "time", "user", "old_commit_id", "commit_id")
    NAME_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    OLD_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    name: str
    kind: _ref_pb2.RefKind
    action: str
    time: _timestamp_pb2.Timestamp
    user: str
    old_commit_id: str
    commit_id: str
    def __init__(self, name: _Optional[str] = ..., kind: _Optional[_Union[_ref_pb2.RefKind, str]] = ..., action: _Optional[str] = ..., time: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., user: _Optional[str] = ..., old_commit_id: _Optional[str] = ..., commit_id: _Optional[str] = ...) -> None: ...

class ListReflogRequest(_message.Message):
    __slots__ = ("repository", "name", "deleted_branches", "include_hidden", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    DELETED_BRANCHES_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_HIDDEN_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    deleted_branches: bool
    include_hidden: bool
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., deleted_branches: _Optional[bool] = ..., include_hidden: _Optional[bool] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListReflogResponse(_message.Message):
    __slots__ = ("entries", "next_page_token")
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedCompositeFieldContainer[ReflogEntry]
    next_page_token: str
    def __init__(self, entries: _Optional[_Iterable[_Union[ReflogEntry, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class RestoreBranchRequest(_message.Message):
    __slots__ = ("repository", "branch", "request_id", "if_commit_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    IF_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    request_id: str
    if_commit_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., request_id: _Optional[str] = ..., if_commit_id: _Optional[str] = ...) -> None: ...

class RollbackRequest(_message.Message):
    __slots__ = ("repository", "branch", "reference", "message", "metadata", "strategy", "request_id")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    STRATEGY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    reference: str
    message: str
    metadata: _containers.ScalarMap[str, str]
    strategy: _commit_pb2.MergeStrategy
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., reference: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., strategy: _Optional[_Union[_commit_pb2.MergeStrategy, str]] = ..., request_id: _Optional[str] = ...) -> None: ...
