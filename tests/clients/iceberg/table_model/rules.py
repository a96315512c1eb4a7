"""What a merge, a revert or a cherry-pick must do with a table. The rules read no table metadata."""

from dataclasses import replace
from enum import Enum

from .state import Kind, kinds

CLEANUPS = {Kind.EXPIRE, Kind.VACUUM}
KEEP_FILES = {Kind.APPEND, Kind.CHECKPOINT, *CLEANUPS}
LAYOUT = {Kind.EVOLVE, Kind.DROP_COLUMN, Kind.REPARTITION}


class Verdict(Enum):
    SUCCEEDS = "must succeed"
    CONFLICTS = "must conflict"
    EITHER = "may conflict, or else must be right"


def merged(base, ours, theirs):
    """Returns the only right result, unless a strategy chooses a side.

    A row that one side has deleted is gone, even if the base lacks it and the other side has it by a cherry-pick.
    """
    state = applied(base, ours, theirs)
    deleted = three_way(base.deleted, ours.deleted, theirs.deleted)
    return replace(state, rows=state.rows - deleted, deleted=deleted)


def applied(base, ours, theirs):
    """Returns the only right result of a revert or a cherry-pick. These may ask for rows that were deleted."""

    def pick(old, our, their):
        return our if their == old else their

    sides = (base, ours, theirs)
    names = {column: pick(*(side.columns.get(column) for side in sides)) for column in ours.columns | theirs.columns}
    rows = three_way(base.rows, ours.rows, theirs.rows)
    return replace(
        ours,
        rows=rows,
        deleted=(ours.deleted | (ours.rows - rows)) - rows,
        columns={column: name for column, name in names.items() if name},
        is_partitioned=pick(*(side.is_partitioned for side in sides)),
    )


def three_way(base, ours, theirs):
    return (ours | (theirs - base)) - (base - theirs)


def has_key_twice(state):
    return len(state.keys) < len(state.rows)


def both_changed(base, ours, theirs):
    return len({base.entries, ours.entries, theirs.entries}) == 3


def judge(base, ours, theirs, combines):
    if not both_changed(base, ours, theirs):
        return Verdict.SUCCEEDS
    if combines:
        return judge_combining(base, ours, theirs)
    both_have_new_rows = own_rows(base, ours, theirs) and own_rows(base, theirs, ours)
    return Verdict.CONFLICTS if both_have_new_rows else Verdict.EITHER


def own_rows(base, side, other):
    """Returns the new rows of a side that the other has never had."""
    return side.rows - base.rows - other.rows - other.deleted


def ids_may_clash(ours, theirs):
    """Two branches may have given one id to different columns or partitionings, which no strategy can resolve."""
    return len({change.step for change in ours.changes | theirs.changes if change.kind in LAYOUT}) > 1


def judge_combining(base, ours, theirs):
    our, their = ours.changes ^ base.changes, theirs.changes ^ base.changes
    every = kinds(our | their) - {Kind.SQUASH}
    if every <= {Kind.APPEND, Kind.CHECKPOINT, Kind.COPY}:
        return Verdict.SUCCEEDS
    is_fork = base.changes == ours.changes & theirs.changes
    if not is_fork or every & {Kind.COPY, Kind.UNDO, Kind.DROP_COLUMN}:
        return Verdict.EITHER
    if deletes_beside_new_rows(base, ours, theirs) or deletes_beside_new_rows(base, theirs, ours):
        return Verdict.CONFLICTS
    if kinds(our) & LAYOUT and kinds(their) & LAYOUT:
        return Verdict.EITHER
    if Kind.DELETE in every:
        always_partitioned = base.is_partitioned and Kind.REPARTITION not in kinds(ours.changes | theirs.changes)
        is_safe = always_partitioned and not days(our) & days(their) and not every & CLEANUPS
    else:
        # Without its history, a compaction cannot be told from an overwrite.
        is_obscure = any(Kind.COMPACT in kinds(side) and kinds(side) & CLEANUPS for side in (our, their))
        is_safe = not is_obscure and Kind.COMPACT not in kinds(our) & kinds(their)
    return Verdict.SUCCEEDS if is_safe else Verdict.EITHER


def days(changes):
    return {day for change in changes for day in change.days}


def deletes_beside_new_rows(base, deleter, writer):
    return {row.day for row in base.rows - deleter.rows} & {row.day for row in writer.rows - base.rows}


def only_appends(changes):
    """Tells whether consumers must get these changes as nothing but the new rows."""
    found = kinds(changes) - {Kind.EVOLVE, Kind.SQUASH}
    return found <= KEEP_FILES | {Kind.COPY} or found <= {Kind.APPEND, Kind.CHECKPOINT, Kind.COMPACT}
