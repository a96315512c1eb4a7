"""Merges of rows: their keys, and the conflicts of a merge by path, key and column."""

import json
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from braid._arguments import PathLike, as_list, as_metadata, as_path, as_str, optional, wrong_type
from braid._connection import Place
from braid.errors import InvalidArgumentError
from braid.v1 import commit_pb2

_KEYS = ".braid.merge.keys"

Keys = Mapping[Any, str | Iterable[str]]
"""Maps a pattern of paths, as a string or a `Path`, to the key column or the key columns of those files."""
RowConflictKind = Literal["cell", "deleted_row", "deleted_column", "repeated_key"]
"""Both sides changed a cell, one side deleted a row or a column that the other edited, or rows share a key."""

_KINDS: dict[int, RowConflictKind] = {
    commit_pb2.ROW_CONFLICT_KIND_CELL: "cell",
    commit_pb2.ROW_CONFLICT_KIND_DELETED_ROW: "deleted_row",
    commit_pb2.ROW_CONFLICT_KIND_DELETED_COLUMN: "deleted_column",
    commit_pb2.ROW_CONFLICT_KIND_REPEATED_KEY: "repeated_key",
}


@dataclass(frozen=True)
class Rows:
    """Selects conflicts inside the files that match `pattern`. Use it as a key of `take` in a merge.

    For example, `take={Rows("labels/a.csv", key="7", column="label"): "source"}` resolves one cell. Leave out `column`
    to select a whole row, or `key` to select a whole column. Leave out both to select all conflicts of the file that no
    other entry resolves.
    """

    pattern: PathLike
    key: str | tuple[str, ...] = ()
    column: str | None = None


@dataclass(frozen=True)
class RowConflict:
    """A conflict inside a file. To resolve it, use it as a key of `take` in a merge.

    `base`, `destination` and `source` show the cell or the row in each version. A long value is shortened, and the
    value is `None` if that version does not have the cell or the row.
    """

    path: str
    kind: RowConflictKind
    key: tuple[str, ...]
    """The row's values in the key columns. It is empty if a whole column conflicts."""
    column: str | None
    """`None` if a whole row conflicts."""
    base: str | None
    destination: str | None
    source: str | None


@dataclass(frozen=True)
class Conflict:
    """A path that makes a merge fail. The fields after `path` apply to files of rows."""

    path: str
    reason: str = ""
    """Why Braid could not merge the file's rows at all."""
    key_columns: tuple[str, ...] = ()
    total: int = 0
    """How many conflicts there are inside the file."""
    rows: tuple[RowConflict, ...] = field(default=(), repr=False)
    """The first of those conflicts."""


def add_keys(metadata: Mapping[str, str] | None, keys: Keys | None) -> dict[str, str]:
    """Returns the metadata of a merge, in which its keys travel."""
    converted = as_metadata(metadata, "metadata")
    if keys is not None and not isinstance(keys, Mapping):
        raise wrong_type(keys, "keys", "a dictionary that maps patterns of paths to key columns")
    if not keys:
        return converted
    if _KEYS in converted:
        raise InvalidArgumentError(f"keys and metadata[{_KEYS!r}] both name keys: give only one", subject="keys")
    entries = [
        {"paths": as_path(pattern, "each key of keys"), "columns": as_list(as_str, columns, f"keys[{pattern!r}]")}
        for pattern, columns in keys.items()
    ]
    return converted | {_KEYS: json.dumps(entries, ensure_ascii=False)}


def build_choice(subject: object, side: commit_pb2.MergeSide) -> commit_pb2.ConflictChoice:
    """Converts a key of `take`."""
    if isinstance(subject, RowConflict):
        subject = Rows(re.sub(r"[\\*?]", r"\\\g<0>", subject.path), subject.key, subject.column)
    if not isinstance(subject, Rows):
        return commit_pb2.ConflictChoice(pattern=as_path(subject, "each key of take"), side=side)
    row = commit_pb2.RowChoice(
        key=as_list(as_str, subject.key, "Rows.key"), column=optional(as_str, subject.column, "Rows.column")
    )
    return commit_pb2.ConflictChoice(pattern=as_path(subject.pattern, "Rows.pattern"), row=row, row_side=side)


def list_conflicts(place: Place, request: commit_pb2.ListConflictsRequest) -> list[Conflict]:
    batches = place.connection.rpc.whole_stream(request, commit_pb2.ListMergeConflictsResponse)
    return [_read_conflict(conflict) for batch in batches for conflict in batch.conflicts]


def _read_conflict(conflict: commit_pb2.MergeConflict) -> Conflict:
    path, found = conflict.path, conflict.rows
    rows = tuple(_read_row_conflict(path, row) for row in found.conflicts)
    return Conflict(path, found.reason, tuple(found.key_columns), found.total, rows)


def _read_row_conflict(path: str, row: commit_pb2.RowConflict) -> RowConflict:
    return RowConflict(
        path=path,
        kind=_KINDS[row.kind],
        key=tuple(row.key),
        column=row.column if row.HasField("column") else None,
        base=row.base if row.HasField("base") else None,
        destination=row.destination if row.HasField("destination") else None,
        source=row.source if row.HasField("source") else None,
    )
