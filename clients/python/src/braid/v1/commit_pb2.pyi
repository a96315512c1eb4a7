import datetime

from braid.v1 import object_pb2 as _object_pb2
from braid.v1 import ref_pb2 as _ref_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DiffMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    DIFF_MODE_UNSPECIFIED: _ClassVar[DiffMode]
    DIFF_MODE_TWO_DOT: _ClassVar[DiffMode]
    DIFF_MODE_THREE_DOT: _ClassVar[DiffMode]

class DiffKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    DIFF_KIND_UNSPECIFIED: _ClassVar[DiffKind]
    DIFF_KIND_ADDED: _ClassVar[DiffKind]
    DIFF_KIND_REMOVED: _ClassVar[DiffKind]
    DIFF_KIND_CHANGED: _ClassVar[DiffKind]

class MergeStrategy(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    MERGE_STRATEGY_UNSPECIFIED: _ClassVar[MergeStrategy]
    MERGE_STRATEGY_SOURCE_WINS: _ClassVar[MergeStrategy]
    MERGE_STRATEGY_DESTINATION_WINS: _ClassVar[MergeStrategy]

class MergeSide(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    MERGE_SIDE_UNSPECIFIED: _ClassVar[MergeSide]
    MERGE_SIDE_DESTINATION: _ClassVar[MergeSide]
    MERGE_SIDE_SOURCE: _ClassVar[MergeSide]

class RowConflictKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ROW_CONFLICT_KIND_UNSPECIFIED: _ClassVar[RowConflictKind]
    ROW_CONFLICT_KIND_CELL: _ClassVar[RowConflictKind]
    ROW_CONFLICT_KIND_DELETED_ROW: _ClassVar[RowConflictKind]
    ROW_CONFLICT_KIND_DELETED_COLUMN: _ClassVar[RowConflictKind]
    ROW_CONFLICT_KIND_REPEATED_KEY: _ClassVar[RowConflictKind]
DIFF_MODE_UNSPECIFIED: DiffMode
DIFF_MODE_TWO_DOT: DiffMode
DIFF_MODE_THREE_DOT: DiffMode
DIFF_KIND_UNSPECIFIED: DiffKind
DIFF_KIND_ADDED: DiffKind
DIFF_KIND_REMOVED: DiffKind
DIFF_KIND_CHANGED: DiffKind
MERGE_STRATEGY_UNSPECIFIED: MergeStrategy
MERGE_STRATEGY_SOURCE_WINS: MergeStrategy
MERGE_STRATEGY_DESTINATION_WINS: MergeStrategy
MERGE_SIDE_UNSPECIFIED: MergeSide
MERGE_SIDE_DESTINATION: MergeSide
MERGE_SIDE_SOURCE: MergeSide
ROW_CONFLICT_KIND_UNSPECIFIED: RowConflictKind
ROW_CONFLICT_KIND_CELL: RowConflictKind
ROW_CONFLICT_KIND_DELETED_ROW: RowConflictKind
ROW_CONFLICT_KIND_DELETED_COLUMN: RowConflictKind
ROW_CONFLICT_KIND_REPEATED_KEY: RowConflictKind

class Commit(_message.Message):
    __slots__ = ("id", "parents", "metarange_id", "committer", "message", "metadata", "created_at", "generation", "version")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ID_FIELD_NUMBER: _ClassVar[int]
    PARENTS_FIELD_NUMBER: _ClassVar[int]
    METARANGE_ID_FIELD_NUMBER: _ClassVar[int]
    COMMITTER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    id: str
    parents: _containers.RepeatedScalarFieldContainer[str]
    metarange_id: str
    committer: str
    message: str
    metadata: _containers.ScalarMap[str, str]
    created_at: _timestamp_pb2.Timestamp
    generation: int
    version: int
    def __init__(self, id: _Optional[str] = ..., parents: _Optional[_Iterable[str]] = ..., metarange_id: _Optional[str] = ..., committer: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., created_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., generation: _Optional[int] = ..., version: _Optional[int] = ...) -> None: ...

class CommitRequest(_message.Message):
    __slots__ = ("repository", "branch", "message", "metadata", "allow_empty", "date", "request_id")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    DATE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    message: str
    metadata: _containers.ScalarMap[str, str]
    allow_empty: bool
    date: _timestamp_pb2.Timestamp
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., allow_empty: _Optional[bool] = ..., date: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., request_id: _Optional[str] = ...) -> None: ...

class CommitPathsRequest(_message.Message):
    __slots__ = ("repository", "branch", "message", "metadata", "allow_empty", "date", "request_id", "paths")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    DATE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    message: str
    metadata: _containers.ScalarMap[str, str]
    allow_empty: bool
    date: _timestamp_pb2.Timestamp
    request_id: str
    paths: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., allow_empty: _Optional[bool] = ..., date: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., request_id: _Optional[str] = ..., paths: _Optional[_Iterable[str]] = ...) -> None: ...

class CommitTreeRequest(_message.Message):
    __slots__ = ("repository", "branch", "metarange_id", "message", "metadata", "date", "request_id")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    METARANGE_ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    DATE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    metarange_id: str
    message: str
    metadata: _containers.ScalarMap[str, str]
    date: _timestamp_pb2.Timestamp
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., metarange_id: _Optional[str] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., date: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetCommitRequest(_message.Message):
    __slots__ = ("repository", "reference")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ...) -> None: ...

class Durability(_message.Message):
    __slots__ = ("durable",)
    DURABLE_FIELD_NUMBER: _ClassVar[int]
    durable: bool
    def __init__(self, durable: _Optional[bool] = ...) -> None: ...

class LogRequest(_message.Message):
    __slots__ = ("repository", "reference", "limit", "first_parent", "since", "stop_at", "paths", "prefixes", "after")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    FIRST_PARENT_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    STOP_AT_FIELD_NUMBER: _ClassVar[int]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    PREFIXES_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    repository: str
    reference: str
    limit: int
    first_parent: bool
    since: _timestamp_pb2.Timestamp
    stop_at: str
    paths: _containers.RepeatedScalarFieldContainer[str]
    prefixes: _containers.RepeatedScalarFieldContainer[str]
    after: str
    def __init__(self, repository: _Optional[str] = ..., reference: _Optional[str] = ..., limit: _Optional[int] = ..., first_parent: _Optional[bool] = ..., since: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., stop_at: _Optional[str] = ..., paths: _Optional[_Iterable[str]] = ..., prefixes: _Optional[_Iterable[str]] = ..., after: _Optional[str] = ...) -> None: ...

class LogResponse(_message.Message):
    __slots__ = ("commits",)
    COMMITS_FIELD_NUMBER: _ClassVar[int]
    commits: _containers.RepeatedCompositeFieldContainer[Commit]
    def __init__(self, commits: _Optional[_Iterable[_Union[Commit, _Mapping]]] = ...) -> None: ...

class DiffRequest(_message.Message):
    __slots__ = ("repository", "left", "right", "mode", "prefix", "delimiter", "after")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    repository: str
    left: str
    right: str
    mode: DiffMode
    prefix: str
    delimiter: str
    after: str
    def __init__(self, repository: _Optional[str] = ..., left: _Optional[str] = ..., right: _Optional[str] = ..., mode: _Optional[_Union[DiffMode, str]] = ..., prefix: _Optional[str] = ..., delimiter: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class ListDiffRequest(_message.Message):
    __slots__ = ("repository", "left", "right", "mode", "prefix", "delimiter", "after", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    left: str
    right: str
    mode: DiffMode
    prefix: str
    delimiter: str
    after: str
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., left: _Optional[str] = ..., right: _Optional[str] = ..., mode: _Optional[_Union[DiffMode, str]] = ..., prefix: _Optional[str] = ..., delimiter: _Optional[str] = ..., after: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class DiffBranchRequest(_message.Message):
    __slots__ = ("repository", "branch", "prefix", "delimiter", "after")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    prefix: str
    delimiter: str
    after: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., prefix: _Optional[str] = ..., delimiter: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class DiffEntry(_message.Message):
    __slots__ = ("path", "kind", "left", "right", "conflict")
    PATH_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    CONFLICT_FIELD_NUMBER: _ClassVar[int]
    path: str
    kind: DiffKind
    left: _object_pb2.Object
    right: _object_pb2.Object
    conflict: bool
    def __init__(self, path: _Optional[str] = ..., kind: _Optional[_Union[DiffKind, str]] = ..., left: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., right: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., conflict: _Optional[bool] = ...) -> None: ...

class PrefixChanges(_message.Message):
    __slots__ = ("prefix", "added", "removed", "changed", "conflicts")
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    ADDED_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    CONFLICTS_FIELD_NUMBER: _ClassVar[int]
    prefix: str
    added: int
    removed: int
    changed: int
    conflicts: int
    def __init__(self, prefix: _Optional[str] = ..., added: _Optional[int] = ..., removed: _Optional[int] = ..., changed: _Optional[int] = ..., conflicts: _Optional[int] = ...) -> None: ...

class DiffItem(_message.Message):
    __slots__ = ("entry", "common_prefix")
    ENTRY_FIELD_NUMBER: _ClassVar[int]
    COMMON_PREFIX_FIELD_NUMBER: _ClassVar[int]
    entry: DiffEntry
    common_prefix: PrefixChanges
    def __init__(self, entry: _Optional[_Union[DiffEntry, _Mapping]] = ..., common_prefix: _Optional[_Union[PrefixChanges, _Mapping]] = ...) -> None: ...

class DiffResponse(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[DiffItem]
    def __init__(self, items: _Optional[_Iterable[_Union[DiffItem, _Mapping]]] = ...) -> None: ...

class ListDiffResponse(_message.Message):
    __slots__ = ("items", "next_page_token")
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[DiffItem]
    next_page_token: str
    def __init__(self, items: _Optional[_Iterable[_Union[DiffItem, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ConflictChoice(_message.Message):
    __slots__ = ("pattern", "side", "row", "row_side")
    PATTERN_FIELD_NUMBER: _ClassVar[int]
    SIDE_FIELD_NUMBER: _ClassVar[int]
    ROW_FIELD_NUMBER: _ClassVar[int]
    ROW_SIDE_FIELD_NUMBER: _ClassVar[int]
    pattern: str
    side: MergeSide
    row: RowChoice
    row_side: MergeSide
    def __init__(self, pattern: _Optional[str] = ..., side: _Optional[_Union[MergeSide, str]] = ..., row: _Optional[_Union[RowChoice, _Mapping]] = ..., row_side: _Optional[_Union[MergeSide, str]] = ...) -> None: ...

class RowChoice(_message.Message):
    __slots__ = ("key", "column")
    KEY_FIELD_NUMBER: _ClassVar[int]
    COLUMN_FIELD_NUMBER: _ClassVar[int]
    key: _containers.RepeatedScalarFieldContainer[str]
    column: str
    def __init__(self, key: _Optional[_Iterable[str]] = ..., column: _Optional[str] = ...) -> None: ...

class MergeRequest(_message.Message):
    __slots__ = ("repository", "source", "destination", "strategy", "message", "metadata", "squash", "allow_empty", "request_id", "choices")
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
    STRATEGY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    SQUASH_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    CHOICES_FIELD_NUMBER: _ClassVar[int]
    repository: str
    source: str
    destination: str
    strategy: MergeStrategy
    message: str
    metadata: _containers.ScalarMap[str, str]
    squash: bool
    allow_empty: bool
    request_id: str
    choices: _containers.RepeatedCompositeFieldContainer[ConflictChoice]
    def __init__(self, repository: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., strategy: _Optional[_Union[MergeStrategy, str]] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., squash: _Optional[bool] = ..., allow_empty: _Optional[bool] = ..., request_id: _Optional[str] = ..., choices: _Optional[_Iterable[_Union[ConflictChoice, _Mapping]]] = ...) -> None: ...

class ListMergeConflictsRequest(_message.Message):
    __slots__ = ("repository", "source", "destination")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    repository: str
    source: str
    destination: str
    def __init__(self, repository: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ...) -> None: ...

class MergeConflict(_message.Message):
    __slots__ = ("path", "base", "source", "destination", "rows")
    PATH_FIELD_NUMBER: _ClassVar[int]
    BASE_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    path: str
    base: _object_pb2.Object
    source: _object_pb2.Object
    destination: _object_pb2.Object
    rows: RowConflicts
    def __init__(self, path: _Optional[str] = ..., base: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., source: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., destination: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., rows: _Optional[_Union[RowConflicts, _Mapping]] = ...) -> None: ...

class RowConflicts(_message.Message):
    __slots__ = ("reason", "key_columns", "total", "conflicts")
    REASON_FIELD_NUMBER: _ClassVar[int]
    KEY_COLUMNS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    CONFLICTS_FIELD_NUMBER: _ClassVar[int]
    reason: str
    key_columns: _containers.RepeatedScalarFieldContainer[str]
    total: int
    conflicts: _containers.RepeatedCompositeFieldContainer[RowConflict]
    def __init__(self, reason: _Optional[str] = ..., key_columns: _Optional[_Iterable[str]] = ..., total: _Optional[int] = ..., conflicts: _Optional[_Iterable[_Union[RowConflict, _Mapping]]] = ...) -> None: ...

class RowConflict(_message.Message):
    __slots__ = ("kind", "key", "column", "base", "destination", "source")
    KIND_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    COLUMN_FIELD_NUMBER: _ClassVar[int]
    BASE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    kind: RowConflictKind
    key: _containers.RepeatedScalarFieldContainer[str]
    column: str
    base: str
    destination: str
    source: str
    def __init__(self, kind: _Optional[_Union[RowConflictKind, str]] = ..., key: _Optional[_Iterable[str]] = ..., column: _Optional[str] = ..., base: _Optional[str] = ..., destination: _Optional[str] = ..., source: _Optional[str] = ...) -> None: ...

class ListMergeConflictsResponse(_message.Message):
    __slots__ = ("conflicts",)
    CONFLICTS_FIELD_NUMBER: _ClassVar[int]
    conflicts: _containers.RepeatedCompositeFieldContainer[MergeConflict]
    def __init__(self, conflicts: _Optional[_Iterable[_Union[MergeConflict, _Mapping]]] = ...) -> None: ...

class ListConflictsRequest(_message.Message):
    __slots__ = ("merge", "cherry_pick", "revert")
    MERGE_FIELD_NUMBER: _ClassVar[int]
    CHERRY_PICK_FIELD_NUMBER: _ClassVar[int]
    REVERT_FIELD_NUMBER: _ClassVar[int]
    merge: MergeRequest
    cherry_pick: CherryPickRequest
    revert: RevertRequest
    def __init__(self, merge: _Optional[_Union[MergeRequest, _Mapping]] = ..., cherry_pick: _Optional[_Union[CherryPickRequest, _Mapping]] = ..., revert: _Optional[_Union[RevertRequest, _Mapping]] = ...) -> None: ...

class RevertRequest(_message.Message):
    __slots__ = ("repository", "branch", "reference", "parent_number", "allow_empty", "message", "metadata", "request_id", "strategy", "choices")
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
    PARENT_NUMBER_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    STRATEGY_FIELD_NUMBER: _ClassVar[int]
    CHOICES_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    reference: str
    parent_number: int
    allow_empty: bool
    message: str
    metadata: _containers.ScalarMap[str, str]
    request_id: str
    strategy: MergeStrategy
    choices: _containers.RepeatedCompositeFieldContainer[ConflictChoice]
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., reference: _Optional[str] = ..., parent_number: _Optional[int] = ..., allow_empty: _Optional[bool] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., request_id: _Optional[str] = ..., strategy: _Optional[_Union[MergeStrategy, str]] = ..., choices: _Optional[_Iterable[_Union[ConflictChoice, _Mapping]]] = ...) -> None: ...

class CherryPickRequest(_message.Message):
    __slots__ = ("repository", "branch", "reference", "parent_number", "message", "metadata", "request_id", "strategy", "choices", "allow_empty")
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
    PARENT_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    STRATEGY_FIELD_NUMBER: _ClassVar[int]
    CHOICES_FIELD_NUMBER: _ClassVar[int]
    ALLOW_EMPTY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    reference: str
    parent_number: int
    message: str
    metadata: _containers.ScalarMap[str, str]
    request_id: str
    strategy: MergeStrategy
    choices: _containers.RepeatedCompositeFieldContainer[ConflictChoice]
    allow_empty: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., reference: _Optional[str] = ..., parent_number: _Optional[int] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., request_id: _Optional[str] = ..., strategy: _Optional[_Union[MergeStrategy, str]] = ..., choices: _Optional[_Iterable[_Union[ConflictChoice, _Mapping]]] = ..., allow_empty: _Optional[bool] = ...) -> None: ...

class CommitSetRequest(_message.Message):
    __slots__ = ("members", "request_id")
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    members: _containers.RepeatedCompositeFieldContainer[CommitSetMember]
    request_id: str
    def __init__(self, members: _Optional[_Iterable[_Union[CommitSetMember, _Mapping]]] = ..., request_id: _Optional[str] = ...) -> None: ...

class CommitSetMember(_message.Message):
    __slots__ = ("commit", "merge", "hard_reset", "tag")
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    MERGE_FIELD_NUMBER: _ClassVar[int]
    HARD_RESET_FIELD_NUMBER: _ClassVar[int]
    TAG_FIELD_NUMBER: _ClassVar[int]
    commit: CommitRequest
    merge: MergeRequest
    hard_reset: _ref_pb2.HardResetBranchRequest
    tag: _ref_pb2.CreateTagRequest
    def __init__(self, commit: _Optional[_Union[CommitRequest, _Mapping]] = ..., merge: _Optional[_Union[MergeRequest, _Mapping]] = ..., hard_reset: _Optional[_Union[_ref_pb2.HardResetBranchRequest, _Mapping]] = ..., tag: _Optional[_Union[_ref_pb2.CreateTagRequest, _Mapping]] = ...) -> None: ...

class CommitSetResponse(_message.Message):
    __slots__ = ("commits",)
    COMMITS_FIELD_NUMBER: _ClassVar[int]
    commits: _containers.RepeatedCompositeFieldContainer[Commit]
    def __init__(self, commits: _Optional[_Iterable[_Union[Commit, _Mapping]]] = ...) -> None: ...

class GetCommitJobRequest(_message.Message):
    __slots__ = ("repository", "branch")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ...) -> None: ...

class GetCommitJobResponse(_message.Message):
    __slots__ = ("job",)
    JOB_FIELD_NUMBER: _ClassVar[int]
    job: CommitJob
    def __init__(self, job: _Optional[_Union[CommitJob, _Mapping]] = ...) -> None: ...

class CommitJob(_message.Message):
    __slots__ = ("user", "started_at", "restarts", "files_written", "worker_parts")
    USER_FIELD_NUMBER: _ClassVar[int]
    STARTED_AT_FIELD_NUMBER: _ClassVar[int]
    RESTARTS_FIELD_NUMBER: _ClassVar[int]
    FILES_WRITTEN_FIELD_NUMBER: _ClassVar[int]
    WORKER_PARTS_FIELD_NUMBER: _ClassVar[int]
    user: str
    started_at: _timestamp_pb2.Timestamp
    restarts: int
    files_written: int
    worker_parts: int
    def __init__(self, user: _Optional[str] = ..., started_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., restarts: _Optional[int] = ..., files_written: _Optional[int] = ..., worker_parts: _Optional[int] = ...) -> None: ...

class CancelCommitJobRequest(_message.Message):
    __slots__ = ("repository", "branch", "only_own")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    BRANCH_FIELD_NUMBER: _ClassVar[int]
    ONLY_OWN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    branch: str
    only_own: bool
    def __init__(self, repository: _Optional[str] = ..., branch: _Optional[str] = ..., only_own: _Optional[bool] = ...) -> None: ...

class CancelCommitJobResponse(_message.Message):
    __slots__ = ("cancelled",)
    CANCELLED_FIELD_NUMBER: _ClassVar[int]
    cancelled: bool
    def __init__(self, cancelled: _Optional[bool] = ...) -> None: ...
