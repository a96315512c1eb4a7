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

# The key columns for patterns of paths, which are strings or `Path`s.
Keys = Mapping[Any, str | Iterable[str]]
RowConflictKind = Literal["cell", "deleted_row", "deleted_column", "repeated_key"]

_KINDS: dict[int, RowConflictKind] = {
    commit_pb2.ROW_CONFLICT_KIND_CELL: "cell",
    commit_pb2.ROW_CONFLICT_KIND_DELETED_ROW: "deleted_row",
    commit_pb2.ROW_CONFLICT_KIND_DELETED_COLUMN: "deleted_column",
    commit_pb2.ROW_CONFLICT_KIND_REPEATED_KEY: "repeated_key",
}


@dataclass(frozen=True)
class Rows:
    """As a key of `take`, it names conflicts within the files that match `pattern`.

    `key` and `column` name a cell, and either alone a row or a column. With neither, it names all other conflicts.
    """

    pattern: PathLike
    key: str | tuple[str, ...] = ()
    column: str | None = None


@dataclass(frozen=True)
class RowConflict:
    """A conflict within a file. As a key of `take`, it names itself.

    `base`, `destination` and `source` are the start of the cell or the row, or None if that version lacks it.
    """

    path: str
    kind: RowConflictKind
    key: tuple[str, ...]
    column: str | None
    base: str | None
    destination: str | None
    source: str | None


@dataclass(frozen=True)
class Conflict:
    """A path on which a merge fails.

    For a file of rows, `reason` says why they were not merged. Otherwise `rows` has the first of `total` conflicts.
    """

    path: str
    reason: str = ""
    key_columns: tuple[str, ...] = ()
    total: int = 0
    rows: tuple[RowConflict, ...] = field(default=(), repr=False)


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
