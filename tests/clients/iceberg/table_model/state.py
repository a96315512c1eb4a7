"""What a table holds at one commit, and which changes led there."""

from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

import pyarrow

# The values of the partition column. They need escaping in paths.
DAYS = ("mon", "tue 2", "wed:3", "thu")


class Kind(Enum):
    APPEND = auto()
    # A delete, an update or an overwrite.
    DELETE = auto()
    COMPACT = auto()
    CHECKPOINT = auto()
    # Snapshot expiry, or the cleanup of a Delta log.
    EXPIRE = auto()
    VACUUM = auto()
    # A new or renamed column.
    EVOLVE = auto()
    DROP_COLUMN = auto()
    REPARTITION = auto()
    # It counts as a merge.
    SQUASH = auto()
    # A cherry-pick, after which two branches share rows that their merge base lacks.
    COPY = auto()
    # A revert, or a merge that took one side's table.
    UNDO = auto()


class Expiry(NamedTuple):
    """A merge must carry over the expiry of these snapshots, and may remove others from before this time."""

    snapshots: frozenset = frozenset()
    before_ms: int = 0


class Change(NamedTuple):
    step: int
    kind: Kind
    days: frozenset = frozenset()
    expiry: Expiry | None = None


def kinds(changes):
    return {change.kind for change in changes}


class Row(NamedTuple):
    """An update gives a row another `n`, and may give it another day. It keeps the key."""

    n: int
    key: int
    day: str
    # The columns that the row was written with.
    written: tuple


@dataclass(frozen=True)
class State:
    rows: frozenset = frozenset()
    # The rows that were deleted, updated or reverted, and that no merge may bring back.
    deleted: frozenset = frozenset()
    # The names of the columns beside `n`, `key` and `day`, by the step that added each.
    columns: dict = field(default_factory=dict)
    is_partitioned: bool = False
    # The changes of this commit and of all its ancestors.
    changes: frozenset = frozenset()
    # The table's entries in the tree. They only tell whether it was written to.
    entries: frozenset = frozenset()

    @property
    def numbers(self):
        return sorted(row.n for row in self.rows)

    @property
    def keys(self):
        return {row.key for row in self.rows}

    def visible(self):
        """Returns the rows that a reader must see."""
        return [
            {"n": row.n, "key": row.key, "day": row.day}
            | {name: value(row, column) for column, name in self.columns.items()}
            for row in sorted(self.rows)
        ]

    def arrow(self):
        texts = [(name, pyarrow.string()) for name in ("day", *self.columns.values())]
        numbers = [(name, pyarrow.int64()) for name in ("n", "key")]
        return pyarrow.Table.from_pylist(self.visible(), pyarrow.schema([*numbers, *texts]))


def value(row, column):
    """A value names its row and its column, so it is noticed when it is read as another's."""
    return f"{row.key} in {column}" if column in row.written else None
