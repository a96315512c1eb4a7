"""Differences by rows and cells."""

from collections.abc import Callable, Mapping
from contextlib import closing
from dataclasses import dataclass

from braid._rpc import Rpc
from braid.errors import BraidError
from braid.v1 import rows_pb2


@dataclass(frozen=True)
class ColumnSummary:
    """A column on one side. `kind` is its type. `min` and `max` are text, and are empty if they are not known."""

    name: str
    kind: str
    nulls: int | None
    min: str
    max: str


@dataclass(frozen=True)
class ColumnDiff:
    """A column on both sides. `before` is None if it was added, and `after` if it was removed.

    `respelled_cells` is how many of the changed cells differ only in spelling.
    """

    before: ColumnSummary | None
    after: ColumnSummary | None
    is_key: bool
    changed_cells: int
    respelled_cells: int = 0


@dataclass(frozen=True)
class RowChange:
    """A row that differs. Each side has its cells as text by column, and `changed` names the columns that differ.

    `respelled` names those of them that differ only in spelling.
    """

    before: Mapping[str, str | None] | None
    after: Mapping[str, str | None] | None
    changed: tuple[str, ...]
    respelled: tuple[str, ...] = ()


@dataclass(frozen=True)
class RowSource:
    """One side of a diff, with the files that were not skipped and the rows that were read of them."""

    format: str
    files: int
    rows: int


@dataclass(frozen=True)
class RowDiffProgress:
    """How far a diff has come: the rows of its current pass over the files, and the bytes of all passes."""

    pass_number: int
    rows: int
    bytes_read: int


@dataclass(frozen=True)
class RowDiff:
    """How the rows of two sides differ. Counts and statistics leave out the files that both sides have.

    `respelled` is how many of the changed rows differ only in spelling, such as `4.50` and `4.5`.
    `respelled_pairs` is how many of the removed rows are among the added ones in another spelling.
    """

    differs: bool
    added: int
    removed: int
    changed: int
    unchanged: int
    before: RowSource | None
    after: RowSource | None
    columns: tuple[ColumnDiff, ...]
    reordered: bool
    examples: tuple[RowChange, ...]
    other_differences: tuple[str, ...]
    not_compared: tuple[str, ...]
    notes: tuple[str, ...]
    skipped_files: int
    bytes_read: int
    respelled: int = 0
    respelled_pairs: int = 0

    @property
    def is_same(self) -> bool:
        """Whether all was compared, and rows and columns are the same."""
        return not self.differs and not self.not_compared


OnRowProgress = Callable[[RowDiffProgress], object]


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
