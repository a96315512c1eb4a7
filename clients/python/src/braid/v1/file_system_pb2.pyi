import datetime

from braid.v1 import object_pb2 as _object_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class RenameMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    RENAME_MODE_UNSPECIFIED: _ClassVar[RenameMode]
    RENAME_MODE_NO_REPLACE: _ClassVar[RenameMode]
    RENAME_MODE_REPLACE: _ClassVar[RenameMode]
    RENAME_MODE_INTO_DIRECTORY: _ClassVar[RenameMode]
RENAME_MODE_UNSPECIFIED: RenameMode
RENAME_MODE_NO_REPLACE: RenameMode
RENAME_MODE_REPLACE: RenameMode
RENAME_MODE_INTO_DIRECTORY: RenameMode

class FileStatus(_message.Message):
    __slots__ = ("path", "directory", "size", "modified_at", "attributes", "object")
    class AttributesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    PATH_FIELD_NUMBER: _ClassVar[int]
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    MODIFIED_AT_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    path: str
    directory: bool
    size: int
    modified_at: _timestamp_pb2.Timestamp
    attributes: _containers.ScalarMap[str, str]
    object: _object_pb2.Object
    def __init__(self, path: _Optional[str] = ..., directory: _Optional[bool] = ..., size: _Optional[int] = ..., modified_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., attributes: _Optional[_Mapping[str, str]] = ..., object: _Optional[_Union[_object_pb2.Object, _Mapping]] = ...) -> None: ...

class GetFileStatusRequest(_message.Message):
    __slots__ = ("repository", "reference", "path", "with_objects")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    WITH_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    path: str
    with_objects: bool
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., path: _Optional[str] = ..., with_objects: _Optional[bool] = ...) -> None: ...

class ListDirectoryRequest(_message.Message):
    __slots__ = ("repository", "reference", "path", "after", "limit", "with_objects")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    WITH_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    path: str
    after: str
    limit: int
    with_objects: bool
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., path: _Optional[str] = ..., after: _Optional[str] = ..., limit: _Optional[int] = ..., with_objects: _Optional[bool] = ...) -> None: ...

class ListDirectoryResponse(_message.Message):
    __slots__ = ("entries",)
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedCompositeFieldContainer[FileStatus]
    def __init__(self, entries: _Optional[_Iterable[_Union[FileStatus, _Mapping]]] = ...) -> None: ...

class CountFilesRequest(_message.Message):
    __slots__ = ("repository", "reference", "path")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    path: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., path: _Optional[str] = ...) -> None: ...

class FileCounts(_message.Message):
    __slots__ = ("files", "directories", "bytes")
    FILES_FIELD_NUMBER: _ClassVar[int]
    DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    files: int
    directories: int
    bytes: int
    def __init__(self, files: _Optional[int] = ..., directories: _Optional[int] = ..., bytes: _Optional[int] = ...) -> None: ...

class CreateFileRequest(_message.Message):
    __slots__ = ("repository", "branch", "link", "parents", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    LINK_FIELD_NUMBER: _ClassVar[int]
    PARENTS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    link: _object_pb2.Link
    parents: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., link: _Optional[_Union[_object_pb2.Link, _Mapping]] = ..., parents: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class MakeDirectoryRequest(_message.Message):
    __slots__ = ("repository", "branch", "path", "attributes", "request_id")
    class AttributesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    path: str
    attributes: _containers.ScalarMap[str, str]
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., attributes: _Optional[_Mapping[str, str]] = ..., request_id: _Optional[str] = ...) -> None: ...

class MakeDirectoryResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class RenamePathRequest(_message.Message):
    __slots__ = ("repository", "branch", "source", "destination", "mode", "request_id", "implied_parents")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    IMPLIED_PARENTS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    source: str
    destination: str
    mode: RenameMode
    request_id: str
    implied_parents: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., mode: _Optional[_Union[RenameMode, str]] = ..., request_id: _Optional[str] = ..., implied_parents: _Optional[bool] = ...) -> None: ...

class RenamePathResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DeletePathRequest(_message.Message):
    __slots__ = ("repository", "branch", "path", "recursive", "request_id", "allow_root")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    RECURSIVE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ALLOW_ROOT_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    path: str
    recursive: bool
    request_id: str
    allow_root: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., recursive: _Optional[bool] = ..., request_id: _Optional[str] = ..., allow_root: _Optional[bool] = ...) -> None: ...

class DeletePathResponse(_message.Message):
    __slots__ = ("existed",)
    EXISTED_FIELD_NUMBER: _ClassVar[int]
    existed: bool
    def __init__(self, existed: _Optional[bool] = ...) -> None: ...

class ApplyFilesRequest(_message.Message):
    __slots__ = ("preconditions", "operations", "request_id")
    PRECONDITIONS_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    preconditions: _containers.RepeatedCompositeFieldContainer[_object_pb2.Precondition]
    operations: _containers.RepeatedCompositeFieldContainer[_object_pb2.ApplyOperation]
    request_id: str
    def __init__(self, preconditions: _Optional[_Iterable[_Union[_object_pb2.Precondition, _Mapping]]] = ..., operations: _Optional[_Iterable[_Union[_object_pb2.ApplyOperation, _Mapping]]] = ..., request_id: _Optional[str] = ...) -> None: ...

class PrepareAppendRequest(_message.Message):
    __slots__ = ("repository", "branch", "link")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    LINK_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    link: _object_pb2.Link
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., link: _Optional[_Union[_object_pb2.Link, _Mapping]] = ...) -> None: ...

class PrepareCopyRequest(_message.Message):
    __slots__ = ("repository", "reference", "source", "branch", "path", "content_type")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    source: str
    branch: str
    path: str
    content_type: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., source: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., content_type: _Optional[str] = ...) -> None: ...

class PresignFileRequest(_message.Message):
    __slots__ = ("repository", "reference", "path", "lifetime_seconds", "upload")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    LIFETIME_SECONDS_FIELD_NUMBER: _ClassVar[int]
    UPLOAD_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    path: str
    lifetime_seconds: int
    upload: _object_pb2.Link
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., path: _Optional[str] = ..., lifetime_seconds: _Optional[int] = ..., upload: _Optional[_Union[_object_pb2.Link, _Mapping]] = ...) -> None: ...
