import datetime

from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class FaultSubject(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    FAULT_SUBJECT_UNSPECIFIED: _ClassVar[FaultSubject]
    FAULT_SUBJECT_FILE: _ClassVar[FaultSubject]
    FAULT_SUBJECT_COMMIT: _ClassVar[FaultSubject]
    FAULT_SUBJECT_BRANCH: _ClassVar[FaultSubject]
    FAULT_SUBJECT_TAG: _ClassVar[FaultSubject]
FAULT_SUBJECT_UNSPECIFIED: FaultSubject
FAULT_SUBJECT_FILE: FaultSubject
FAULT_SUBJECT_COMMIT: FaultSubject
FAULT_SUBJECT_BRANCH: FaultSubject
FAULT_SUBJECT_TAG: FaultSubject

class Repository(_message.Message):
    __slots__ = ("name", "id", "storage_namespace", "default_branch", "created_at", "read_only")
    NAME_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    STORAGE_NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_BRANCH_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    READ_ONLY_FIELD_NUMBER: _ClassVar[int]
    name: str
    id: str
    storage_namespace: str
    default_branch: str
    created_at: _timestamp_pb2.Timestamp
    read_only: bool
    def __init__(self, name: _Optional[str] = ..., id: _Optional[str] = ..., storage_namespace: _Optional[str] = ..., default_branch: _Optional[str] = ..., created_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., read_only: _Optional[bool] = ...) -> None: ...

class CreateRepositoryRequest(_message.Message):
    __slots__ = ("name", "storage_namespace", "default_branch", "request_id")
    NAME_FIELD_NUMBER: _ClassVar[int]
    STORAGE_NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_BRANCH_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    name: str
    storage_namespace: str
    default_branch: str
    request_id: str
    def __init__(self, name: _Optional[str] = ..., storage_namespace: _Optional[str] = ..., default_branch: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetRepositoryRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class ListRepositoriesRequest(_message.Message):
    __slots__ = ("prefix", "page_size", "page_token", "after")
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    page_size: int
    page_token: str
    after: str
    def __init__(self, prefix: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class ListRepositoriesResponse(_message.Message):
    __slots__ = ("repositories", "next_page_token")
    REPOSITORIES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repositories: _containers.RepeatedCompositeFieldContainer[Repository]
    next_page_token: str
    def __init__(self, repositories: _Optional[_Iterable[_Union[Repository, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class DeleteRepositoryRequest(_message.Message):
    __slots__ = ("repository", "request_id", "only_if_data_deleted", "force")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ONLY_IF_DATA_DELETED_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    repository: str
    request_id: str
    only_if_data_deleted: bool
    force: bool
    def __init__(self, repository: _Optional[str] = ..., request_id: _Optional[str] = ..., only_if_data_deleted: _Optional[bool] = ..., force: _Optional[bool] = ...) -> None: ...

class DeleteRepositoryResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class MeasureRepositoryDataRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class DeleteRepositoryDataRequest(_message.Message):
    __slots__ = ("repository", "request_id", "force")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    repository: str
    request_id: str
    force: bool
    def __init__(self, repository: _Optional[str] = ..., request_id: _Optional[str] = ..., force: _Optional[bool] = ...) -> None: ...

class RepositoryDataProgress(_message.Message):
    __slots__ = ("searched_files", "objects", "bytes")
    SEARCHED_FILES_FIELD_NUMBER: _ClassVar[int]
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    searched_files: int
    objects: int
    bytes: int
    def __init__(self, searched_files: _Optional[int] = ..., objects: _Optional[int] = ..., bytes: _Optional[int] = ...) -> None: ...

class RepositoryDataResponse(_message.Message):
    __slots__ = ("progress",)
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    progress: _containers.RepeatedCompositeFieldContainer[RepositoryDataProgress]
    def __init__(self, progress: _Optional[_Iterable[_Union[RepositoryDataProgress, _Mapping]]] = ...) -> None: ...

class FsckRequest(_message.Message):
    __slots__ = ("repository", "reference", "history", "data")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    history: bool
    data: bool
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., history: _Optional[bool] = ..., data: _Optional[bool] = ...) -> None: ...

class FsckFault(_message.Message):
    __slots__ = ("kind", "subject", "offset", "what")
    KIND_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    WHAT_FIELD_NUMBER: _ClassVar[int]
    kind: FaultSubject
    subject: str
    offset: int
    what: str
    def __init__(self, kind: _Optional[_Union[FaultSubject, str]] = ..., subject: _Optional[str] = ..., offset: _Optional[int] = ..., what: _Optional[str] = ...) -> None: ...

class FsckProgress(_message.Message):
    __slots__ = ("commits", "trees", "files", "files_total", "bytes", "entries", "faults")
    COMMITS_FIELD_NUMBER: _ClassVar[int]
    TREES_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    FILES_TOTAL_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    FAULTS_FIELD_NUMBER: _ClassVar[int]
    commits: int
    trees: int
    files: int
    files_total: int
    bytes: int
    entries: int
    faults: int
    def __init__(self, commits: _Optional[int] = ..., trees: _Optional[int] = ..., files: _Optional[int] = ..., files_total: _Optional[int] = ..., bytes: _Optional[int] = ..., entries: _Optional[int] = ..., faults: _Optional[int] = ...) -> None: ...

class FsckEvent(_message.Message):
    __slots__ = ("fault", "progress", "checked_objects")
    FAULT_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    CHECKED_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    fault: FsckFault
    progress: FsckProgress
    checked_objects: int
    def __init__(self, fault: _Optional[_Union[FsckFault, _Mapping]] = ..., progress: _Optional[_Union[FsckProgress, _Mapping]] = ..., checked_objects: _Optional[int] = ...) -> None: ...

class FsckResponse(_message.Message):
    __slots__ = ("events",)
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[FsckEvent]
    def __init__(self, events: _Optional[_Iterable[_Union[FsckEvent, _Mapping]]] = ...) -> None: ...

class RefsManifest(_message.Message):
    __slots__ = ("commits_meta_range_id", "branches_meta_range_id", "tags_meta_range_id")
    COMMITS_META_RANGE_ID_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_META_RANGE_ID_FIELD_NUMBER: _ClassVar[int]
    TAGS_META_RANGE_ID_FIELD_NUMBER: _ClassVar[int]
    commits_meta_range_id: str
    branches_meta_range_id: str
    tags_meta_range_id: str
    def __init__(self, commits_meta_range_id: _Optional[str] = ..., branches_meta_range_id: _Optional[str] = ..., tags_meta_range_id: _Optional[str] = ...) -> None: ...

class RefsProgress(_message.Message):
    __slots__ = ("commits", "commits_total", "branches", "tags", "checked")
    COMMITS_FIELD_NUMBER: _ClassVar[int]
    COMMITS_TOTAL_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    CHECKED_FIELD_NUMBER: _ClassVar[int]
    commits: int
    commits_total: int
    branches: int
    tags: int
    checked: int
    def __init__(self, commits: _Optional[int] = ..., commits_total: _Optional[int] = ..., branches: _Optional[int] = ..., tags: _Optional[int] = ..., checked: _Optional[int] = ...) -> None: ...

class DumpRefsRequest(_message.Message):
    __slots__ = ("repository", "all_commits")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ALL_COMMITS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    all_commits: bool
    def __init__(self, repository: _Optional[str] = ..., all_commits: _Optional[bool] = ...) -> None: ...

class DumpedRefs(_message.Message):
    __slots__ = ("manifest", "manifest_uri", "commits", "branches", "tags", "uncommitted", "uncommitted_branches")
    MANIFEST_FIELD_NUMBER: _ClassVar[int]
    MANIFEST_URI_FIELD_NUMBER: _ClassVar[int]
    COMMITS_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    UNCOMMITTED_FIELD_NUMBER: _ClassVar[int]
    UNCOMMITTED_BRANCHES_FIELD_NUMBER: _ClassVar[int]
    manifest: RefsManifest
    manifest_uri: str
    commits: int
    branches: int
    tags: int
    uncommitted: int
    uncommitted_branches: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, manifest: _Optional[_Union[RefsManifest, _Mapping]] = ..., manifest_uri: _Optional[str] = ..., commits: _Optional[int] = ..., branches: _Optional[int] = ..., tags: _Optional[int] = ..., uncommitted: _Optional[int] = ..., uncommitted_branches: _Optional[_Iterable[str]] = ...) -> None: ...

class DumpRefsEvent(_message.Message):
    __slots__ = ("progress", "done")
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    progress: RefsProgress
    done: DumpedRefs
    def __init__(self, progress: _Optional[_Union[RefsProgress, _Mapping]] = ..., done: _Optional[_Union[DumpedRefs, _Mapping]] = ...) -> None: ...

class DumpRefsResponse(_message.Message):
    __slots__ = ("events",)
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[DumpRefsEvent]
    def __init__(self, events: _Optional[_Iterable[_Union[DumpRefsEvent, _Mapping]]] = ...) -> None: ...

class RestoreRefsRequest(_message.Message):
    __slots__ = ("repository", "manifest", "storage_namespace", "default_branch", "take_over", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    MANIFEST_FIELD_NUMBER: _ClassVar[int]
    STORAGE_NAMESPACE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_BRANCH_FIELD_NUMBER: _ClassVar[int]
    TAKE_OVER_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    manifest: RefsManifest
    storage_namespace: str
    default_branch: str
    take_over: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., manifest: _Optional[_Union[RefsManifest, _Mapping]] = ..., storage_namespace: _Optional[str] = ..., default_branch: _Optional[str] = ..., take_over: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class RestoredRefs(_message.Message):
    __slots__ = ("repository", "commits", "branches", "tags")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    COMMITS_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    repository: Repository
    commits: int
    branches: int
    tags: int
    def __init__(self, repository: _Optional[_Union[Repository, _Mapping]] = ..., commits: _Optional[int] = ..., branches: _Optional[int] = ..., tags: _Optional[int] = ...) -> None: ...

class RestoreRefsEvent(_message.Message):
    __slots__ = ("progress", "done")
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    progress: RefsProgress
    done: RestoredRefs
    def __init__(self, progress: _Optional[_Union[RefsProgress, _Mapping]] = ..., done: _Optional[_Union[RestoredRefs, _Mapping]] = ...) -> None: ...

class RestoreRefsResponse(_message.Message):
    __slots__ = ("events",)
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[RestoreRefsEvent]
    def __init__(self, events: _Optional[_Iterable[_Union[RestoreRefsEvent, _Mapping]]] = ...) -> None: ...
