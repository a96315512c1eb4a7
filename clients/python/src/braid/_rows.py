"""Differences by rows and cells."""

from collections.abc import Callable, Mapping
from contextlib import closing
from dataclasses import dataclass

from braid._rpc import Rpc
from braid.errors import BraidError
from braid.v1 import rows_pb2


@dataclass(frozen=True)
class ColumnSummary:
    """A column in one of the two compared versions."""

    name: str
    kind: str
    """The column's type."""
    nulls: int | None
    min: str
    """The least value as text, or empty if it is not known."""
    max: str
    """The greatest value as text, or empty if it is not known."""


@dataclass(frozen=True)
class ColumnDiff:
    """A column in both versions. `before` is `None` for an added column, and `after` for a removed one."""

    before: ColumnSummary | None
    after: ColumnSummary | None
    is_key: bool
    changed_cells: int
    respelled_cells: int = 0
    """How many of the changed cells differ only in spelling, such as `4.50` and `4.5`."""


@dataclass(frozen=True)
class RowChange:
    """A row that differs. `before` and `after` map the names of its columns to its cells, as text."""

    before: Mapping[str, str | None] | None
    after: Mapping[str, str | None] | None
    changed: tuple[str, ...]
    """The columns that differ."""
    respelled: tuple[str, ...] = ()
    """The changed columns that differ only in spelling."""


@dataclass(frozen=True)
class RowSource:
    """One of the two compared versions."""

    format: str
    files: int
    """How many files were compared. Files that both versions have are skipped."""
    rows: int
    """How many rows were read from those files."""


@dataclass(frozen=True)
class RowDiffProgress:
    """The progress of `Ref.diff_rows`, which may read the files in several passes."""

    pass_number: int
    rows: int
    """The rows that the current pass has read."""
    bytes_read: int
    """The bytes that all passes have read."""


@dataclass(frozen=True)
class RowDiff:
    """How the rows of two versions differ. The counts and statistics leave out files that both versions have."""

    differs: bool
    """Whether a row or a column was found to differ."""
    added: int
    removed: int
    changed: int
    unchanged: int
    before: RowSource | None
    after: RowSource | None
    columns: tuple[ColumnDiff, ...]
    reordered: bool
    """Whether the columns are in another order."""
    examples: tuple[RowChange, ...]
    other_differences: tuple[str, ...]
    """Sentences about differences outside the cells, such as order, encoding and compression."""
    not_compared: tuple[str, ...]
    """Sentences about what was not compared. If there are any, more may differ than the result shows."""
    notes: tuple[str, ...]
    """Sentences about how the files were read."""
    skipped_files: int
    bytes_read: int
    respelled: int = 0
    """How many of the changed rows differ only in spelling, such as `4.50` and `4.5`."""
    respelled_pairs: int = 0
    """How many of the removed rows were added again in another spelling."""

    @property
    def is_same(self) -> bool:
        """Whether everything was compared, and all rows and columns are the same."""
        return not self.differs and not self.not_compared


OnRowProgress = Callable[[RowDiffProgress], object]
"""A function that receives the progress of `Ref.diff_rows`."""


def diff_rows(rpc: Rpc, request: rows_pb2.DiffRowsRequest, progress: OnRowProgress | None) -> RowDiff:
    last = rows_pb2.RowDiffProgress()
    with closing(rpc.stream(request, rows_pb2.DiffRowsResponse, None)) as batches:
        for batch in batches:
            last = batch.progress[-1]
            if progress:
                progress(RowDiffProgress(last.pass_number, last.rows, last.bytes_read))
    if not last.HasField("result"):
        raise BraidError("the diff of rows ended without a result")
    return _diff_of(last.result)


def _diff_of(diff: rows_pb2.RowDiff) -> RowDiff:
    columns = tuple(map(_column_of, diff.columns))
    before, after = (RowSource(side.format, side.files, side.rows) for side in (diff.before, diff.after))
    return RowDiff(
        differs=diff.differs,
        added=diff.added,
        removed=diff.removed,
        changed=diff.changed,
        unchanged=diff.unchanged,
        before=before if diff.HasField("before") else None,
        after=after if diff.HasField("after") else None,
        columns=columns,
        reordered=diff.reordered,
        examples=tuple(_change_of(example, columns) for example in diff.examples),
        other_differences=tuple(diff.other_differences),
        not_compared=tuple(diff.not_compared),
        notes=tuple(diff.notes),
        skipped_files=diff.skipped_files,
        bytes_read=diff.bytes_read,
        respelled=diff.respelled,
        respelled_pairs=diff.respelled_pairs,
    )


def _column_of(column: rows_pb2.ColumnDiff) -> ColumnDiff:
    before, after = (
        ColumnSummary(side.name, side.kind, side.nulls if side.HasField("nulls") else None, side.min, side.max)
        for side in (column.before, column.after)
    )
    return ColumnDiff(
        before if column.HasField("before") else None,
        after if column.HasField("after") else None,
        column.is_key,
        column.changed_cells,
        column.respelled_cells,
    )


def _change_of(change: rows_pb2.RowChange, columns: tuple[ColumnDiff, ...]) -> RowChange:
    return RowChange(
        _cells_of(change.before, [column.before for column in columns]) if change.HasField("before") else None,
        _cells_of(change.after, [column.after for column in columns]) if change.HasField("after") else None,
        tuple(column.name for index in change.changed if (column := columns[index].after)),
        tuple(column.name for index in change.respelled if (column := columns[index].after)),
    )


def _cells_of(row: rows_pb2.Row, columns: list[ColumnSummary | None]) -> dict[str, str | None]:
    cells = zip(columns, row.cells, strict=True)
    return {column.name: cell.text if cell.HasField("text") else None for column, cell in cells if column}
