import datetime

from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class RefKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    REF_KIND_UNSPECIFIED: _ClassVar[RefKind]
    REF_KIND_BRANCH: _ClassVar[RefKind]
    REF_KIND_TAG: _ClassVar[RefKind]
    REF_KIND_COMMIT: _ClassVar[RefKind]
REF_KIND_UNSPECIFIED: RefKind
REF_KIND_BRANCH: RefKind
REF_KIND_TAG: RefKind
REF_KIND_COMMIT: RefKind

class Branch(_message.Message):
    __slots__ = ("name", "commit_id", "last_activity", "is_protected")
    NAME_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    LAST_ACTIVITY_FIELD_NUMBER: _ClassVar[int]
    IS_PROTECTED_FIELD_NUMBER: _ClassVar[int]
    name: str
    commit_id: str
    last_activity: _timestamp_pb2.Timestamp
    is_protected: bool
    def __init__(self, name: _Optional[str] = ..., commit_id: _Optional[str] = ..., last_activity: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., is_protected: _Optional[bool] = ...) -> None: ...

class Tag(_message.Message):
    __slots__ = ("name", "commit_id")
    NAME_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    name: str
    commit_id: str
    def __init__(self, name: _Optional[str] = ..., commit_id: _Optional[str] = ...) -> None: ...

class CreateBranchRequest(_message.Message):
    __slots__ = ("repository", "name", "source", "request_id", "hidden")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    HIDDEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    source: str
    request_id: str
    hidden: bool
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., source: _Optional[str] = ..., request_id: _Optional[str] = ..., hidden: _Optional[bool] = ...) -> None: ...

class GetBranchRequest(_message.Message):
    __slots__ = ("repository", "branch")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ...) -> None: ...

class ListBranchesRequest(_message.Message):
    __slots__ = ("repository", "prefix", "page_size", "page_token", "after", "include_hidden")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_HIDDEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    prefix: str
    page_size: int
    page_token: str
    after: str
    include_hidden: bool
    def __init__(self, repository: _Optional[str] = ..., prefix: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., after: _Optional[str] = ..., include_hidden: _Optional[bool] = ...) -> None: ...

class ListBranchesResponse(_message.Message):
    __slots__ = ("branches", "next_page_token")
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    branches: _containers.RepeatedCompositeFieldContainer[Branch]
    next_page_token: str
    def __init__(self, branches: _Optional[_Iterable[_Union[Branch, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class DeleteBranchRequest(_message.Message):
    __slots__ = ("repository", "branch", "request_id", "if_commit_id", "if_changes_digest")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    IF_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    IF_CHANGES_DIGEST_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    request_id: str
    if_commit_id: str
    if_changes_digest: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., request_id: _Optional[str] = ..., if_commit_id: _Optional[str] = ..., if_changes_digest: _Optional[str] = ...) -> None: ...

class DeleteBranchResponse(_message.Message):
    __slots__ = ("commit_id",)
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    commit_id: str
    def __init__(self, commit_id: _Optional[str] = ...) -> None: ...

class ResetBranchRequest(_message.Message):
    __slots__ = ("repository", "branch", "all", "path", "prefix", "request_id", "if_changes_digest")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    ALL_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    IF_CHANGES_DIGEST_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    all: ResetAll
    path: str
    prefix: str
    request_id: str
    if_changes_digest: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., all: _Optional[_Union[ResetAll, _Mapping]] = ..., path: _Optional[str] = ..., prefix: _Optional[str] = ..., request_id: _Optional[str] = ..., if_changes_digest: _Optional[str] = ...) -> None: ...

class ResetAll(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class HardResetBranchRequest(_message.Message):
    __slots__ = ("repository", "branch", "reference", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    reference: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., reference: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class CreateTagRequest(_message.Message):
    __slots__ = ("repository", "name", "reference", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    reference: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., reference: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetTagRequest(_message.Message):
    __slots__ = ("repository", "tag")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    TAG_FIELD_NUMBER: _ClassVar[int]
    repository: str
    tag: str
    def __init__(self, repository: _Optional[str] = ..., tag: _Optional[str] = ...) -> None: ...

class ListTagsRequest(_message.Message):
    __slots__ = ("repository", "prefix", "page_size", "page_token", "after")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    repository: str
    prefix: str
    page_size: int
    page_token: str
    after: str
    def __init__(self, repository: _Optional[str] = ..., prefix: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class ListTagsResponse(_message.Message):
    __slots__ = ("tags", "next_page_token")
    TAGS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    tags: _containers.RepeatedCompositeFieldContainer[Tag]
    next_page_token: str
    def __init__(self, tags: _Optional[_Iterable[_Union[Tag, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class DeleteTagRequest(_message.Message):
    __slots__ = ("repository", "tag", "request_id", "if_commit_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    TAG_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    IF_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    tag: str
    request_id: str
    if_commit_id: str
    def __init__(self, repository: _Optional[str] = ..., tag: _Optional[str] = ..., request_id: _Optional[str] = ..., if_commit_id: _Optional[str] = ...) -> None: ...

class DeleteTagResponse(_message.Message):
    __slots__ = ("commit_id",)
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    commit_id: str
    def __init__(self, commit_id: _Optional[str] = ...) -> None: ...

class ResolveRefRequest(_message.Message):
    __slots__ = ("repository", "reference", "pin_prefix")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PIN_PREFIX_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    pin_prefix: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., pin_prefix: _Optional[str] = ...) -> None: ...

class ResolvedRef(_message.Message):
    __slots__ = ("commit_id", "kind", "can_pin", "erasure_tag")
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    CAN_PIN_FIELD_NUMBER: _ClassVar[int]
    ERASURE_TAG_FIELD_NUMBER: _ClassVar[int]
    commit_id: str
    kind: RefKind
    can_pin: bool
    erasure_tag: int
    def __init__(self, commit_id: _Optional[str] = ..., kind: _Optional[_Union[RefKind, str]] = ..., can_pin: _Optional[bool] = ..., erasure_tag: _Optional[int] = ...) -> None: ...

class FindMergeBaseRequest(_message.Message):
    __slots__ = ("repository", "left", "right")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    repository: str
    left: str
    right: str
    def __init__(self, repository: _Optional[str] = ..., left: _Optional[str] = ..., right: _Optional[str] = ...) -> None: ...

class MergeBase(_message.Message):
    __slots__ = ("left_commit_id", "right_commit_id", "base_commit_id")
    LEFT_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    RIGHT_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    BASE_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    left_commit_id: str
    right_commit_id: str
    base_commit_id: str
    def __init__(self, left_commit_id: _Optional[str] = ..., right_commit_id: _Optional[str] = ..., base_commit_id: _Optional[str] = ...) -> None: ...
