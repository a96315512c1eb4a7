from braid.v1 import commit_pb2 as _commit_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DiffRowsRequest(_message.Message):
    __slots__ = ("repository", "left", "right", "mode", "path", "key", "options", "examples", "max_seconds", "max_bytes")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    RIGHT_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    EXAMPLES_FIELD_NUMBER: _ClassVar[int]
    MAX_SECONDS_FIELD_NUMBER: _ClassVar[int]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    repository: str
    left: str
    right: str
    mode: _commit_pb2.DiffMode
    path: str
    key: _containers.RepeatedScalarFieldContainer[str]
    options: ReadOptions
    examples: int
    max_seconds: int
    max_bytes: int
    def __init__(self, repository: _Optional[str] = ..., left: _Optional[str] = ..., right: _Optional[str] = ..., mode: _Optional[_Union[_commit_pb2.DiffMode, str]] = ..., path: _Optional[str] = ..., key: _Optional[_Iterable[str]] = ..., options: _Optional[_Union[ReadOptions, _Mapping]] = ..., examples: _Optional[int] = ..., max_seconds: _Optional[int] = ..., max_bytes: _Optional[int] = ...) -> None: ...

class ReadOptions(_message.Message):
    __slots__ = ("format", "delimiter", "header", "encoding", "quoting", "skip_lines")
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    HEADER_FIELD_NUMBER: _ClassVar[int]
    ENCODING_FIELD_NUMBER: _ClassVar[int]
    QUOTING_FIELD_NUMBER: _ClassVar[int]
    SKIP_LINES_FIELD_NUMBER: _ClassVar[int]
    format: str
    delimiter: str
    header: bool
    encoding: str
    quoting: bool
    skip_lines: int
    def __init__(self, format: _Optional[str] = ..., delimiter: _Optional[str] = ..., header: _Optional[bool] = ..., encoding: _Optional[str] = ..., quoting: _Optional[bool] = ..., skip_lines: _Optional[int] = ...) -> None: ...

class DiffRowsResponse(_message.Message):
    __slots__ = ("progress",)
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    progress: _containers.RepeatedCompositeFieldContainer[RowDiffProgress]
    def __init__(self, progress: _Optional[_Iterable[_Union[RowDiffProgress, _Mapping]]] = ...) -> None: ...

class RowDiffProgress(_message.Message):
    __slots__ = ("pass_number", "rows", "bytes_read", "result")
    PASS_NUMBER_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    BYTES_READ_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    pass_number: int
    rows: int
    bytes_read: int
    result: RowDiff
    def __init__(self, pass_number: _Optional[int] = ..., rows: _Optional[int] = ..., bytes_read: _Optional[int] = ..., result: _Optional[_Union[RowDiff, _Mapping]] = ...) -> None: ...

class RowDiff(_message.Message):
    __slots__ = ("before", "after", "columns", "reordered", "added", "removed", "changed", "unchanged", "examples", "other_differences", "not_compared", "notes", "skipped_files", "bytes_read", "differs", "respelled", "respelled_pairs")
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    REORDERED_FIELD_NUMBER: _ClassVar[int]
    ADDED_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    UNCHANGED_FIELD_NUMBER: _ClassVar[int]
    EXAMPLES_FIELD_NUMBER: _ClassVar[int]
    OTHER_DIFFERENCES_FIELD_NUMBER: _ClassVar[int]
    NOT_COMPARED_FIELD_NUMBER: _ClassVar[int]
    NOTES_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FILES_FIELD_NUMBER: _ClassVar[int]
    BYTES_READ_FIELD_NUMBER: _ClassVar[int]
    DIFFERS_FIELD_NUMBER: _ClassVar[int]
    RESPELLED_FIELD_NUMBER: _ClassVar[int]
    RESPELLED_PAIRS_FIELD_NUMBER: _ClassVar[int]
    before: RowSource
    after: RowSource
    columns: _containers.RepeatedCompositeFieldContainer[ColumnDiff]
    reordered: bool
    added: int
    removed: int
    changed: int
    unchanged: int
    examples: _containers.RepeatedCompositeFieldContainer[RowChange]
    other_differences: _containers.RepeatedScalarFieldContainer[str]
    not_compared: _containers.RepeatedScalarFieldContainer[str]
    notes: _containers.RepeatedScalarFieldContainer[str]
    skipped_files: int
    bytes_read: int
    differs: bool
    respelled: int
    respelled_pairs: int
    def __init__(self, before: _Optional[_Union[RowSource, _Mapping]] = ..., after: _Optional[_Union[RowSource, _Mapping]] = ..., columns: _Optional[_Iterable[_Union[ColumnDiff, _Mapping]]] = ..., reordered: _Optional[bool] = ..., added: _Optional[int] = ..., removed: _Optional[int] = ..., changed: _Optional[int] = ..., unchanged: _Optional[int] = ..., examples: _Optional[_Iterable[_Union[RowChange, _Mapping]]] = ..., other_differences: _Optional[_Iterable[str]] = ..., not_compared: _Optional[_Iterable[str]] = ..., notes: _Optional[_Iterable[str]] = ..., skipped_files: _Optional[int] = ..., bytes_read: _Optional[int] = ..., differs: _Optional[bool] = ..., respelled: _Optional[int] = ..., respelled_pairs: _Optional[int] = ...) -> None: ...

class RowSource(_message.Message):
    __slots__ = ("format", "files", "rows")
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    format: str
    files: int
    rows: int
    def __init__(self, format: _Optional[str] = ..., files: _Optional[int] = ..., rows: _Optional[int] = ...) -> None: ...

class ColumnDiff(_message.Message):
    __slots__ = ("before", "after", "is_key", "changed_cells", "respelled_cells")
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    IS_KEY_FIELD_NUMBER: _ClassVar[int]
    CHANGED_CELLS_FIELD_NUMBER: _ClassVar[int]
    RESPELLED_CELLS_FIELD_NUMBER: _ClassVar[int]
    before: ColumnSummary
    after: ColumnSummary
    is_key: bool
    changed_cells: int
    respelled_cells: int
    def __init__(self, before: _Optional[_Union[ColumnSummary, _Mapping]] = ..., after: _Optional[_Union[ColumnSummary, _Mapping]] = ..., is_key: _Optional[bool] = ..., changed_cells: _Optional[int] = ..., respelled_cells: _Optional[int] = ...) -> None: ...

class ColumnSummary(_message.Message):
    __slots__ = ("name", "kind", "nulls", "min", "max")
    NAME_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    NULLS_FIELD_NUMBER: _ClassVar[int]
    MIN_FIELD_NUMBER: _ClassVar[int]
    MAX_FIELD_NUMBER: _ClassVar[int]
    name: str
    kind: str
    nulls: int
    min: str
    max: str
    def __init__(self, name: _Optional[str] = ..., kind: _Optional[str] = ..., nulls: _Optional[int] = ..., min: _Optional[str] = ..., max: _Optional[str] = ...) -> None: ...

class RowChange(_message.Message):
    __slots__ = ("before", "after", "changed", "respelled")
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    RESPELLED_FIELD_NUMBER: _ClassVar[int]
    before: Row
    after: Row
    changed: _containers.RepeatedScalarFieldContainer[int]
    respelled: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, before: _Optional[_Union[Row, _Mapping]] = ..., after: _Optional[_Union[Row, _Mapping]] = ..., changed: _Optional[_Iterable[int]] = ..., respelled: _Optional[_Iterable[int]] = ...) -> None: ...

class Row(_message.Message):
    __slots__ = ("cells",)
    CELLS_FIELD_NUMBER: _ClassVar[int]
    cells: _containers.RepeatedCompositeFieldContainer[Cell]
    def __init__(self, cells: _Optional[_Iterable[_Union[Cell, _Mapping]]] = ...) -> None: ...

class Cell(_message.Message):
    __slots__ = ("text",)
    TEXT_FIELD_NUMBER: _ClassVar[int]
    text: str
    def __init__(self, text: _Optional[str] = ...) -> None: ...
