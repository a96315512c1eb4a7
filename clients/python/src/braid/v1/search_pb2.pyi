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

class SearchOrder(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    SEARCH_ORDER_PATH: _ClassVar[SearchOrder]
    SEARCH_ORDER_SMALLEST: _ClassVar[SearchOrder]
    SEARCH_ORDER_LARGEST: _ClassVar[SearchOrder]
    SEARCH_ORDER_OLDEST: _ClassVar[SearchOrder]
    SEARCH_ORDER_NEWEST: _ClassVar[SearchOrder]
SEARCH_ORDER_PATH: SearchOrder
SEARCH_ORDER_SMALLEST: SearchOrder
SEARCH_ORDER_LARGEST: SearchOrder
SEARCH_ORDER_OLDEST: SearchOrder
SEARCH_ORDER_NEWEST: SearchOrder

class SearchRequest(_message.Message):
    __slots__ = ("repository", "reference", "prefix", "query", "order", "presign", "page_size", "page_token", "omit_total")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    QUERY_FIELD_NUMBER: _ClassVar[int]
    ORDER_FIELD_NUMBER: _ClassVar[int]
    PRESIGN_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OMIT_TOTAL_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    prefix: str
    query: str
    order: SearchOrder
    presign: bool
    page_size: int
    page_token: str
    omit_total: bool
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., prefix: _Optional[str] = ..., query: _Optional[str] = ..., order: _Optional[_Union[SearchOrder, str]] = ..., presign: _Optional[bool] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., omit_total: _Optional[bool] = ...) -> None: ...

class SearchResults(_message.Message):
    __slots__ = ("hits", "total", "next_page_token")
    HITS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    hits: _containers.RepeatedCompositeFieldContainer[SearchHit]
    total: int
    next_page_token: str
    def __init__(self, hits: _Optional[_Iterable[_Union[SearchHit, _Mapping]]] = ..., total: _Optional[int] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class SearchHit(_message.Message):
    __slots__ = ("object", "url", "expires_at")
    OBJECT_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    object: _object_pb2.Object
    url: str
    expires_at: _timestamp_pb2.Timestamp
    def __init__(self, object: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., url: _Optional[str] = ..., expires_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...
