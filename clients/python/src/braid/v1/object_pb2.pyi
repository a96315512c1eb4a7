import datetime

from braid.v1 import errors_pb2 as _errors_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Object(_message.Message):
    __slots__ = ("path", "physical_address", "size", "checksum", "content_type", "metadata", "mtime", "generation")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    PATH_FIELD_NUMBER: _ClassVar[int]
    PHYSICAL_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    MTIME_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    path: str
    physical_address: str
    size: int
    checksum: str
    content_type: str
    metadata: _containers.ScalarMap[str, str]
    mtime: _timestamp_pb2.Timestamp
    generation: int
    def __init__(self, path: _Optional[str] = ..., physical_address: _Optional[str] = ..., size: _Optional[int] = ..., checksum: _Optional[str] = ..., content_type: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., mtime: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., generation: _Optional[int] = ...) -> None: ...

class StatObjectRequest(_message.Message):
    __slots__ = ("repository", "reference", "path")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    path: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., path: _Optional[str] = ...) -> None: ...

class StatObjectsRequest(_message.Message):
    __slots__ = ("repository", "reference", "paths", "lookups")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    LOOKUPS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    paths: _containers.RepeatedScalarFieldContainer[str]
    lookups: _containers.RepeatedCompositeFieldContainer[Lookup]
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., paths: _Optional[_Iterable[str]] = ..., lookups: _Optional[_Iterable[_Union[Lookup, _Mapping]]] = ...) -> None: ...

class StatObjectsResponse(_message.Message):
    __slots__ = ("objects", "results")
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    objects: _containers.RepeatedCompositeFieldContainer[ObjectSummary]
    results: _containers.RepeatedCompositeFieldContainer[LookupResult]
    def __init__(self, objects: _Optional[_Iterable[_Union[ObjectSummary, _Mapping]]] = ..., results: _Optional[_Iterable[_Union[LookupResult, _Mapping]]] = ...) -> None: ...

class Lookup(_message.Message):
    __slots__ = ("path", "with_url")
    PATH_FIELD_NUMBER: _ClassVar[int]
    WITH_URL_FIELD_NUMBER: _ClassVar[int]
    path: str
    with_url: bool
    def __init__(self, path: _Optional[str] = ..., with_url: _Optional[bool] = ...) -> None: ...

class LookupResult(_message.Message):
    __slots__ = ("object", "download", "failure")
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    DOWNLOAD_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    object: Object
    download: Download
    failure: _errors_pb2.ErrorDetail
    def __init__(self, object: _Optional[_Union[Object, _Mapping]] = ..., download: _Optional[_Union[Download, _Mapping]] = ..., failure: _Optional[_Union[_errors_pb2.ErrorDetail, _Mapping]] = ...) -> None: ...

class ObjectSummary(_message.Message):
    __slots__ = ("generation", "size", "checksum", "erased_address")
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    ERASED_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    generation: int
    size: int
    checksum: str
    erased_address: str
    def __init__(self, generation: _Optional[int] = ..., size: _Optional[int] = ..., checksum: _Optional[str] = ..., erased_address: _Optional[str] = ...) -> None: ...

class ListObjectsRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix", "delimiter", "after", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    delimiter: str
    after: str
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ..., delimiter: _Optional[str] = ..., after: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListItem(_message.Message):
    __slots__ = ("object", "common_prefix")
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    COMMON_PREFIX_FIELD_NUMBER: _ClassVar[int]
    object: Object
    common_prefix: str
    def __init__(self, object: _Optional[_Union[Object, _Mapping]] = ..., common_prefix: _Optional[str] = ...) -> None: ...

class ListObjectsResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ListItem]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[ListItem, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class StreamObjectsRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix", "delimiter", "after")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    delimiter: str
    after: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ..., delimiter: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class StreamObjectsResponse(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[ListItem]
    def __init__(self, items: _Optional[_Iterable[_Union[ListItem, _Mapping]]] = ...) -> None: ...

class GetUsageRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ...) -> None: ...

class Usage(_message.Message):
    __slots__ = ("objects", "bytes")
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    objects: int
    bytes: int
    def __init__(self, objects: _Optional[int] = ..., bytes: _Optional[int] = ...) -> None: ...

class WarmRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ...) -> None: ...

class WarmResponse(_message.Message):
    __slots__ = ("ranges",)
    RANGES_FIELD_NUMBER: _ClassVar[int]
    ranges: int
    def __init__(self, ranges: _Optional[int] = ...) -> None: ...

class WarmDataRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ...) -> None: ...

class WarmDataProgress(_message.Message):
    __slots__ = ("objects", "bytes", "fetched_bytes", "skipped_objects", "unkept_bytes", "limit_bytes")
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    FETCHED_BYTES_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    UNKEPT_BYTES_FIELD_NUMBER: _ClassVar[int]
    LIMIT_BYTES_FIELD_NUMBER: _ClassVar[int]
    objects: int
    bytes: int
    fetched_bytes: int
    skipped_objects: int
    unkept_bytes: int
    limit_bytes: int
    def __init__(self, objects: _Optional[int] = ..., bytes: _Optional[int] = ..., fetched_bytes: _Optional[int] = ..., skipped_objects: _Optional[int] = ..., unkept_bytes: _Optional[int] = ..., limit_bytes: _Optional[int] = ...) -> None: ...

class WarmDataResponse(_message.Message):
    __slots__ = ("progress",)
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    progress: _containers.RepeatedCompositeFieldContainer[WarmDataProgress]
    def __init__(self, progress: _Optional[_Iterable[_Union[WarmDataProgress, _Mapping]]] = ...) -> None: ...

class StreamUsageRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix", "delimiter")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    delimiter: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ..., delimiter: _Optional[str] = ...) -> None: ...

class PrefixUsage(_message.Message):
    __slots__ = ("prefix", "usage")
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    USAGE_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    usage: Usage
    def __init__(self, prefix: _Optional[str] = ..., usage: _Optional[_Union[Usage, _Mapping]] = ...) -> None: ...

class StreamUsageResponse(_message.Message):
    __slots__ = ("prefixes",)
    PREFIXES_FIELD_NUMBER: _ClassVar[int]
    prefixes: _containers.RepeatedCompositeFieldContainer[PrefixUsage]
    def __init__(self, prefixes: _Optional[_Iterable[_Union[PrefixUsage, _Mapping]]] = ...) -> None: ...

class UploadTarget(_message.Message):
    __slots__ = ("path", "content_type", "size")
    PATH_FIELD_NUMBER: _ClassVar[int]
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    path: str
    content_type: str
    size: int
    def __init__(self, path: _Optional[str] = ..., content_type: _Optional[str] = ..., size: _Optional[int] = ...) -> None: ...

class CreateUploadRequest(_message.Message):
    __slots__ = ("repository", "branch", "target", "without_headers")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    WITHOUT_HEADERS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    target: UploadTarget
    without_headers: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., target: _Optional[_Union[UploadTarget, _Mapping]] = ..., without_headers: _Optional[bool] = ...) -> None: ...

class CreateUploadsRequest(_message.Message):
    __slots__ = ("repository", "branch", "targets")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    TARGETS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    targets: _containers.RepeatedCompositeFieldContainer[UploadTarget]
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., targets: _Optional[_Iterable[_Union[UploadTarget, _Mapping]]] = ...) -> None: ...

class Upload(_message.Message):
    __slots__ = ("path", "physical_address", "url", "headers", "expires_at", "intent")
    class HeadersEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    PATH_FIELD_NUMBER: _ClassVar[int]
    PHYSICAL_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    INTENT_FIELD_NUMBER: _ClassVar[int]
    path: str
    physical_address: str
    url: str
    headers: _containers.ScalarMap[str, str]
    expires_at: _timestamp_pb2.Timestamp
    intent: str
    def __init__(self, path: _Optional[str] = ..., physical_address: _Optional[str] = ..., url: _Optional[str] = ..., headers: _Optional[_Mapping[str, str]] = ..., expires_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., intent: _Optional[str] = ...) -> None: ...

class CreateUploadsResponse(_message.Message):
    __slots__ = ("uploads",)
    UPLOADS_FIELD_NUMBER: _ClassVar[int]
    uploads: _containers.RepeatedCompositeFieldContainer[Upload]
    def __init__(self, uploads: _Optional[_Iterable[_Union[Upload, _Mapping]]] = ...) -> None: ...

class Link(_message.Message):
    __slots__ = ("path", "intent", "checksum", "size", "content_type", "metadata", "if_absent", "if_etag", "if_generation")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    PATH_FIELD_NUMBER: _ClassVar[int]
    INTENT_FIELD_NUMBER: _ClassVar[int]
    CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    IF_ABSENT_FIELD_NUMBER: _ClassVar[int]
    IF_ETAG_FIELD_NUMBER: _ClassVar[int]
    IF_GENERATION_FIELD_NUMBER: _ClassVar[int]
    path: str
    intent: str
    checksum: str
    size: int
    content_type: str
    metadata: _containers.ScalarMap[str, str]
    if_absent: bool
    if_etag: str
    if_generation: int
    def __init__(self, path: _Optional[str] = ..., intent: _Optional[str] = ..., checksum: _Optional[str] = ..., size: _Optional[int] = ..., content_type: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., if_absent: _Optional[bool] = ..., if_etag: _Optional[str] = ..., if_generation: _Optional[int] = ...) -> None: ...

class LinkUploadRequest(_message.Message):
    __slots__ = ("repository", "branch", "link", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    LINK_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    link: Link
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., link: _Optional[_Union[Link, _Mapping]] = ..., request_id: _Optional[str] = ...) -> None: ...

class LinkUploadsRequest(_message.Message):
    __slots__ = ("repository", "branch", "links", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    LINKS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    links: _containers.RepeatedCompositeFieldContainer[Link]
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., links: _Optional[_Iterable[_Union[Link, _Mapping]]] = ..., request_id: _Optional[str] = ...) -> None: ...

class LinkUploadsResponse(_message.Message):
    __slots__ = ("objects",)
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    objects: _containers.RepeatedCompositeFieldContainer[Object]
    def __init__(self, objects: _Optional[_Iterable[_Union[Object, _Mapping]]] = ...) -> None: ...

class LinkEachRequest(_message.Message):
    __slots__ = ("calls",)
    CALLS_FIELD_NUMBER: _ClassVar[int]
    calls: _containers.RepeatedCompositeFieldContainer[LinkUploadRequest]
    def __init__(self, calls: _Optional[_Iterable[_Union[LinkUploadRequest, _Mapping]]] = ...) -> None: ...

class LinkEachResponse(_message.Message):
    __slots__ = ("answers",)
    ANSWERS_FIELD_NUMBER: _ClassVar[int]
    answers: _containers.RepeatedCompositeFieldContainer[LinkAnswer]
    def __init__(self, answers: _Optional[_Iterable[_Union[LinkAnswer, _Mapping]]] = ...) -> None: ...

class LinkAnswer(_message.Message):
    __slots__ = ("object", "failure")
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    object: Object
    failure: _errors_pb2.ErrorDetail
    def __init__(self, object: _Optional[_Union[Object, _Mapping]] = ..., failure: _Optional[_Union[_errors_pb2.ErrorDetail, _Mapping]] = ...) -> None: ...

class LinkObjectRequest(_message.Message):
    __slots__ = ("repository", "branch", "path", "physical_address", "checksum", "size", "content_type", "metadata", "mtime", "if_absent", "if_etag", "request_id")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    PHYSICAL_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    MTIME_FIELD_NUMBER: _ClassVar[int]
    IF_ABSENT_FIELD_NUMBER: _ClassVar[int]
    IF_ETAG_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    path: str
    physical_address: str
    checksum: str
    size: int
    content_type: str
    metadata: _containers.ScalarMap[str, str]
    mtime: _timestamp_pb2.Timestamp
    if_absent: bool
    if_etag: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., physical_address: _Optional[str] = ..., checksum: _Optional[str] = ..., size: _Optional[int] = ..., content_type: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., mtime: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., if_absent: _Optional[bool] = ..., if_etag: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetDownloadUrlRequest(_message.Message):
    __slots__ = ("repository", "reference", "path", "with_origin")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    WITH_ORIGIN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    path: str
    with_origin: bool
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., path: _Optional[str] = ..., with_origin: _Optional[bool] = ...) -> None: ...

class Download(_message.Message):
    __slots__ = ("object", "url", "expires_at", "origin")
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    object: Object
    url: str
    expires_at: _timestamp_pb2.Timestamp
    origin: DataOrigin
    def __init__(self, object: _Optional[_Union[Object, _Mapping]] = ..., url: _Optional[str] = ..., expires_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., origin: _Optional[_Union[DataOrigin, _Mapping]] = ...) -> None: ...

class DataOrigin(_message.Message):
    __slots__ = ("is_own", "copied_until", "store_etag")
    IS_OWN_FIELD_NUMBER: _ClassVar[int]
    COPIED_UNTIL_FIELD_NUMBER: _ClassVar[int]
    STORE_ETAG_FIELD_NUMBER: _ClassVar[int]
    is_own: bool
    copied_until: _timestamp_pb2.Timestamp
    store_etag: str
    def __init__(self, is_own: _Optional[bool] = ..., copied_until: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., store_etag: _Optional[str] = ...) -> None: ...

class StreamDownloadsRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix", "after")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    after: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class StreamDownloadsResponse(_message.Message):
    __slots__ = ("downloads",)
    DOWNLOADS_FIELD_NUMBER: _ClassVar[int]
    downloads: _containers.RepeatedCompositeFieldContainer[Download]
    def __init__(self, downloads: _Optional[_Iterable[_Union[Download, _Mapping]]] = ...) -> None: ...

class CopyObjectRequest(_message.Message):
    __slots__ = ("repository", "reference", "source", "branch", "path", "if_absent", "request_id", "metadata", "if_etag", "if_generation")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    IF_ABSENT_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    IF_ETAG_FIELD_NUMBER: _ClassVar[int]
    IF_GENERATION_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    source: str
    branch: str
    path: str
    if_absent: bool
    request_id: str
    metadata: ObjectMetadata
    if_etag: str
    if_generation: int
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., source: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., if_absent: _Optional[bool] = ..., request_id: _Optional[str] = ..., metadata: _Optional[_Union[ObjectMetadata, _Mapping]] = ..., if_etag: _Optional[str] = ..., if_generation: _Optional[int] = ...) -> None: ...

class ObjectMetadata(_message.Message):
    __slots__ = ("entries",)
    class EntriesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.ScalarMap[str, str]
    def __init__(self, entries: _Optional[_Mapping[str, str]] = ...) -> None: ...

class SetObjectMetadataRequest(_message.Message):
    __slots__ = ("repository", "branch", "path", "metadata", "request_id")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    path: str
    metadata: _containers.ScalarMap[str, str]
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., request_id: _Optional[str] = ...) -> None: ...

class DeleteObjectRequest(_message.Message):
    __slots__ = ("repository", "branch", "path", "request_id", "if_etag", "if_generation")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    IF_ETAG_FIELD_NUMBER: _ClassVar[int]
    IF_GENERATION_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    path: str
    request_id: str
    if_etag: str
    if_generation: int
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., request_id: _Optional[str] = ..., if_etag: _Optional[str] = ..., if_generation: _Optional[int] = ...) -> None: ...

class DeleteObjectResponse(_message.Message):
    __slots__ = ("existed",)
    EXISTED_FIELD_NUMBER: _ClassVar[int]
    existed: bool
    def __init__(self, existed: _Optional[bool] = ...) -> None: ...

class DeleteObjectsRequest(_message.Message):
    __slots__ = ("repository", "branch", "paths", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    paths: _containers.RepeatedScalarFieldContainer[str]
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., paths: _Optional[_Iterable[str]] = ..., request_id: _Optional[str] = ...) -> None: ...

class DeleteObjectsResponse(_message.Message):
    __slots__ = ("existed",)
    EXISTED_FIELD_NUMBER: _ClassVar[int]
    existed: _containers.RepeatedScalarFieldContainer[bool]
    def __init__(self, existed: _Optional[_Iterable[bool]] = ...) -> None: ...

class DeletePrefixRequest(_message.Message):
    __slots__ = ("repository", "branch", "prefix", "request_id", "allow_empty_prefix")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_PREFIX_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    prefix: str
    request_id: str
    allow_empty_prefix: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., prefix: _Optional[str] = ..., request_id: _Optional[str] = ..., allow_empty_prefix: _Optional[bool] = ...) -> None: ...

class DeletePrefixResponse(_message.Message):
    __slots__ = ("existed",)
    EXISTED_FIELD_NUMBER: _ClassVar[int]
    existed: bool
    def __init__(self, existed: _Optional[bool] = ...) -> None: ...

class MoveObjectRequest(_message.Message):
    __slots__ = ("repository", "branch", "source", "destination", "overwrite", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    OVERWRITE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    source: str
    destination: str
    overwrite: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., overwrite: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class MoveObjectResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class MoveDirectoryRequest(_message.Message):
    __slots__ = ("repository", "branch", "source", "destination", "overwrite", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    OVERWRITE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    source: str
    destination: str
    overwrite: bool
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., overwrite: _Optional[bool] = ..., request_id: _Optional[str] = ...) -> None: ...

class MoveDirectoryResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class Precondition(_message.Message):
    __slots__ = ("repository", "branch", "path", "absent", "etag", "generation")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    ABSENT_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    path: str
    absent: bool
    etag: str
    generation: int
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., path: _Optional[str] = ..., absent: _Optional[bool] = ..., etag: _Optional[str] = ..., generation: _Optional[int] = ...) -> None: ...

class Removal(_message.Message):
    __slots__ = ("path", "if_etag", "if_generation")
    PATH_FIELD_NUMBER: _ClassVar[int]
    IF_ETAG_FIELD_NUMBER: _ClassVar[int]
    IF_GENERATION_FIELD_NUMBER: _ClassVar[int]
    path: str
    if_etag: str
    if_generation: int
    def __init__(self, path: _Optional[str] = ..., if_etag: _Optional[str] = ..., if_generation: _Optional[int] = ...) -> None: ...

class Copy(_message.Message):
    __slots__ = ("reference", "source", "path", "metadata", "if_absent", "if_etag", "if_generation")
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    IF_ABSENT_FIELD_NUMBER: _ClassVar[int]
    IF_ETAG_FIELD_NUMBER: _ClassVar[int]
    IF_GENERATION_FIELD_NUMBER: _ClassVar[int]
    reference: str
    source: str
    path: str
    metadata: ObjectMetadata
    if_absent: bool
    if_etag: str
    if_generation: int
    def __init__(self, reference: _Optional[str] = ..., source: _Optional[str] = ..., path: _Optional[str] = ..., metadata: _Optional[_Union[ObjectMetadata, _Mapping]] = ..., if_absent: _Optional[bool] = ..., if_etag: _Optional[str] = ..., if_generation: _Optional[int] = ...) -> None: ...

class ApplyOperation(_message.Message):
    __slots__ = ("repository", "branch", "put", "delete", "copy")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PUT_FIELD_NUMBER: _ClassVar[int]
    DELETE_FIELD_NUMBER: _ClassVar[int]
    COPY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    put: Link
    delete: Removal
    copy: Copy
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., put: _Optional[_Union[Link, _Mapping]] = ..., delete: _Optional[_Union[Removal, _Mapping]] = ..., copy: _Optional[_Union[Copy, _Mapping]] = ...) -> None: ...

class ApplyRequest(_message.Message):
    __slots__ = ("preconditions", "operations", "request_id")
    PRECONDITIONS_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    preconditions: _containers.RepeatedCompositeFieldContainer[Precondition]
    operations: _containers.RepeatedCompositeFieldContainer[ApplyOperation]
    request_id: str
    def __init__(self, preconditions: _Optional[_Iterable[_Union[Precondition, _Mapping]]] = ..., operations: _Optional[_Iterable[_Union[ApplyOperation, _Mapping]]] = ..., request_id: _Optional[str] = ...) -> None: ...

class ApplyResult(_message.Message):
    __slots__ = ("object", "existed")
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    EXISTED_FIELD_NUMBER: _ClassVar[int]
    object: Object
    existed: bool
    def __init__(self, object: _Optional[_Union[Object, _Mapping]] = ..., existed: _Optional[bool] = ...) -> None: ...

class ApplyResponse(_message.Message):
    __slots__ = ("results",)
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[ApplyResult]
    def __init__(self, results: _Optional[_Iterable[_Union[ApplyResult, _Mapping]]] = ...) -> None: ...
