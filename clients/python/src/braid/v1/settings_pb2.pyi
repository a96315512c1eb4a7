from braid.v1 import repository_pb2 as _repository_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class SetReadOnlyRequest(_message.Message):
    __slots__ = ("repository", "read_only", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    READ_ONLY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    read_only: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., read_only: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class SetDefaultBranchRequest(_message.Message):
    __slots__ = ("repository", "branch", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class UpgradeRepositoryRequest(_message.Message):
    __slots__ = ("repository", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetRepositoryMetadataRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class RepositoryMetadata(_message.Message):
    __slots__ = ("metadata",)
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    METADATA_FIELD_NUMBER: _ClassVar[int]
    metadata: _containers.ScalarMap[str, str]
    def __init__(self, metadata: _Optional[_Mapping[str, str]] = ...) -> None: ...

class UpdateRepositoryMetadataRequest(_message.Message):
    __slots__ = ("repository", "set", "remove", "request_id")
    class SetEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    SET_FIELD_NUMBER: _ClassVar[int]
    REMOVE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    set: _containers.ScalarMap[str, str]
    remove: _containers.RepeatedScalarFieldContainer[str]
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., set: _Optional[_Mapping[str, str]] = ..., remove: _Optional[_Iterable[str]] = ..., request_id: _Optional[str] = ...) -> None: ...

class SwapRepositoryMetadataRequest(_message.Message):
    __slots__ = ("repository", "expected", "set", "remove", "request_id")
    class ExpectedEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class SetEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    SET_FIELD_NUMBER: _ClassVar[int]
    REMOVE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    expected: _containers.ScalarMap[str, str]
    set: _containers.ScalarMap[str, str]
    remove: _containers.RepeatedScalarFieldContainer[str]
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., expected: _Optional[_Mapping[str, str]] = ..., set: _Optional[_Mapping[str, str]] = ..., remove: _Optional[_Iterable[str]] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetBranchProtectionRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class BranchProtection(_message.Message):
    __slots__ = ("patterns", "revision")
    PATTERNS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    patterns: _containers.RepeatedScalarFieldContainer[str]
    revision: str
    def __init__(self, patterns: _Optional[_Iterable[str]] = ..., revision: _Optional[str] = ...) -> None: ...

class SetBranchProtectionRequest(_message.Message):
    __slots__ = ("repository", "patterns", "if_revision", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PATTERNS_FIELD_NUMBER: _ClassVar[int]
    IF_REVISION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    patterns: _containers.RepeatedScalarFieldContainer[str]
    if_revision: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., patterns: _Optional[_Iterable[str]] = ..., if_revision: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetRetentionRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class BranchRetention(_message.Message):
    __slots__ = ("branch", "days")
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    DAYS_FIELD_NUMBER: _ClassVar[int]
    branch: str
    days: int
    def __init__(self, branch: _Optional[str] = ..., days: _Optional[int] = ...) -> None: ...

class Retention(_message.Message):
    __slots__ = ("default_days", "branches")
    DEFAULT_DAYS_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    default_days: int
    branches: _containers.RepeatedCompositeFieldContainer[BranchRetention]
    def __init__(self, default_days: _Optional[int] = ..., branches: _Optional[_Iterable[_Union[BranchRetention, _Mapping]]] = ...) -> None: ...

class SetRetentionRequest(_message.Message):
    __slots__ = ("repository", "retention", "request_id", "allow_zero_days")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    RETENTION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ALLOW_ZERO_DAYS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    retention: Retention
    request_id: str
    allow_zero_days: bool
    def __init__(self, repository: _Optional[str] = ..., retention: _Optional[_Union[Retention, _Mapping]] = ..., request_id: _Optional[str] = ..., allow_zero_days: _Optional[bool] = ...) -> None: ...

class DeleteRetentionRequest(_message.Message):
    __slots__ = ("repository", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class DeleteRetentionResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class SwapRetentionRequest(_message.Message):
    __slots__ = ("repository", "expected", "retention", "request_id", "allow_zero_days")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    RETENTION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ALLOW_ZERO_DAYS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    expected: Retention
    retention: Retention
    request_id: str
    allow_zero_days: bool
    def __init__(self, repository: _Optional[str] = ..., expected: _Optional[_Union[Retention, _Mapping]] = ..., retention: _Optional[_Union[Retention, _Mapping]] = ..., request_id: _Optional[str] = ..., allow_zero_days: _Optional[bool] = ...) -> None: ...

class SwapRetentionResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetOptionsRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class UpdateOptionsRequest(_message.Message):
    __slots__ = ("repository", "options", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    options: RepositoryOptions
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., options: _Optional[_Union[RepositoryOptions, _Mapping]] = ..., request_id: _Optional[str] = ...) -> None: ...

class RepositoryOptions(_message.Message):
    __slots__ = ("inline_limit", "event_retention_days")
    INLINE_LIMIT_FIELD_NUMBER: _ClassVar[int]
    EVENT_RETENTION_DAYS_FIELD_NUMBER: _ClassVar[int]
    inline_limit: int
    event_retention_days: int
    def __init__(self, inline_limit: _Optional[int] = ..., event_retention_days: _Optional[int] = ...) -> None: ...
