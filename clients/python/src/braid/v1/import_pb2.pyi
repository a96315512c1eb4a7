import datetime

from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ImportSourceKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    IMPORT_SOURCE_KIND_UNSPECIFIED: _ClassVar[ImportSourceKind]
    IMPORT_SOURCE_KIND_PREFIX: _ClassVar[ImportSourceKind]
    IMPORT_SOURCE_KIND_OBJECT: _ClassVar[ImportSourceKind]

class ImportStatus(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    IMPORT_STATUS_UNSPECIFIED: _ClassVar[ImportStatus]
    IMPORT_STATUS_RUNNING: _ClassVar[ImportStatus]
    IMPORT_STATUS_FINISHED: _ClassVar[ImportStatus]
    IMPORT_STATUS_FAILED: _ClassVar[ImportStatus]
    IMPORT_STATUS_CANCELLED: _ClassVar[ImportStatus]
IMPORT_SOURCE_KIND_UNSPECIFIED: ImportSourceKind
IMPORT_SOURCE_KIND_PREFIX: ImportSourceKind
IMPORT_SOURCE_KIND_OBJECT: ImportSourceKind
IMPORT_STATUS_UNSPECIFIED: ImportStatus
IMPORT_STATUS_RUNNING: ImportStatus
IMPORT_STATUS_FINISHED: ImportStatus
IMPORT_STATUS_FAILED: ImportStatus
IMPORT_STATUS_CANCELLED: ImportStatus

class ImportSource(_message.Message):
    __slots__ = ("kind", "uri", "destination")
    KIND_FIELD_NUMBER: _ClassVar[int]
    URI_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    kind: ImportSourceKind
    uri: str
    destination: str
    def __init__(self, kind: _Optional[_Union[ImportSourceKind, str]] = ..., uri: _Optional[str] = ..., destination: _Optional[str] = ...) -> None: ...

class ImportCommit(_message.Message):
    __slots__ = ("message", "metadata")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    message: str
    metadata: _containers.ScalarMap[str, str]
    def __init__(self, message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ...) -> None: ...

class StartImportRequest(_message.Message):
    __slots__ = ("repository", "branch", "sources", "commit", "request_id", "allow_empty")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    SOURCES_FIELD_NUMBER: _ClassVar[int]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    sources: _containers.RepeatedCompositeFieldContainer[ImportSource]
    commit: ImportCommit
    request_id: str
    allow_empty: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., sources: _Optional[_Iterable[_Union[ImportSource, _Mapping]]] = ..., commit: _Optional[_Union[ImportCommit, _Mapping]] = ..., request_id: _Optional[str] = ..., allow_empty: _Optional[bool] = ...) -> None: ...

class StartInventoryImportRequest(_message.Message):
    __slots__ = ("repository", "branch", "manifest", "source", "commit", "allow_empty", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    MANIFEST_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    manifest: str
    source: ImportSource
    commit: ImportCommit
    allow_empty: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., manifest: _Optional[str] = ..., source: _Optional[_Union[ImportSource, _Mapping]] = ..., commit: _Optional[_Union[ImportCommit, _Mapping]] = ..., allow_empty: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetImportRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class ListImportsRequest(_message.Message):
    __slots__ = ("repository", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListImportsResponse(_message.Message):
    __slots__ = ("imports", "next_page_token")
    IMPORTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    imports: _containers.RepeatedCompositeFieldContainer[Import]
    next_page_token: str
    def __init__(self, imports: _Optional[_Iterable[_Union[Import, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class CancelImportRequest(_message.Message):
    __slots__ = ("repository", "id", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class Import(_message.Message):
    __slots__ = ("id", "branch", "status", "objects", "started_by", "started_at", "updated_at", "metarange_id", "commit_id", "error_code", "error_message", "replaced_objects", "kept_objects", "objects_losing_attributes", "is_skipped")
    ID_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    STARTED_BY_FIELD_NUMBER: _ClassVar[int]
    STARTED_AT_FIELD_NUMBER: _ClassVar[int]
    UPDATED_AT_FIELD_NUMBER: _ClassVar[int]
    METARANGE_ID_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    ERROR_CODE_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    REPLACED_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    KEPT_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    OBJECTS_LOSING_ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    IS_SKIPPED_FIELD_NUMBER: _ClassVar[int]
    id: str
    branch: str
    status: ImportStatus
    objects: int
    started_by: str
    started_at: _timestamp_pb2.Timestamp
    updated_at: _timestamp_pb2.Timestamp
    metarange_id: str
    commit_id: str
    error_code: str
    error_message: str
    replaced_objects: int
    kept_objects: int
    objects_losing_attributes: int
    is_skipped: bool
    def __init__(self, id: _Optional[str] = ..., branch: _Optional[str] = ..., status: _Optional[_Union[ImportStatus, str]] = ..., objects: _Optional[int] = ..., started_by: _Optional[str] = ..., started_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., updated_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., metarange_id: _Optional[str] = ..., commit_id: _Optional[str] = ..., error_code: _Optional[str] = ..., error_message: _Optional[str] = ..., replaced_objects: _Optional[int] = ..., kept_objects: _Optional[int] = ..., objects_losing_attributes: _Optional[int] = ..., is_skipped: _Optional[bool] = ...) -> None: ...
