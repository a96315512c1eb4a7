"""What a table must hold after each operation on its branches. The model reads no metadata."""

from dataclasses import dataclass, replace
from enum import Enum


@dataclass(frozen=True)
class State:
    """A table at one commit. Each step of a run has a number, and the sets hold those that led to this state."""

    # Each row is its number `n`, and the columns that it was written with.
    rows: frozenset = frozenset()
    # Each column beside `n` is the step that added it, and its name.
    columns: tuple = ()
    deletes: frozenset = frozenset()
    schema_changes: frozenset = frozenset()
    cleanups: frozenset = frozenset()
    # The table's entries in the tree. They only tell whether it was written to.
    entries: frozenset = frozenset()

    def visible(self):
        """Returns the rows that a reader must see. A value tells its row and its column."""
        return [
            {"n": n} | {name: f"{n} in {column}" if column in written else None for column, name in self.columns}
            for n, written in sorted(self.rows)
        ]


class Verdict(Enum):
    TAKEN = "one side is taken as it is"
    COMBINED = "must be combined"
    CONFLICT = "must conflict"
    EITHER = "may conflict, or else must be right"


def merge(base, ours, theirs, combines_schemas):
    """Yields what may happen, each with the state if there is no conflict."""
    # One side has all changes of the other if that has none, or after a squash.
    for more, fewer in ((ours, theirs), (theirs, ours)):
        if fewer.entries ^ base.entries <= more.entries ^ base.entries:
            yield Verdict.TAKEN, more
            if fewer.entries in (base.entries, more.entries):
                return
    schema = ours if theirs.schema_changes == base.schema_changes else theirs
    result = replace(
        ours,
        rows=(ours.rows | (theirs.rows - base.rows)) - (base.rows - theirs.rows),
        columns=schema.columns,
        schema_changes=schema.schema_changes,
        cleanups=ours.cleanups | theirs.cleanups,
    )
    yield judge(base, ours, theirs, combines_schemas), result


def judge(base, ours, theirs, combines_schemas):
    if not base.deletes == ours.deletes == theirs.deletes:
        return Verdict.CONFLICT
    if len({base.columns, ours.columns, theirs.columns}) == 3:
        return Verdict.CONFLICT
    fewer, more = sorted([ours.schema_changes, theirs.schema_changes], key=len)
    one_side_at_most = base.schema_changes == fewer and (fewer <= more if combines_schemas else fewer == more)
    # A cleanup may remove the history that shows a merge to be safe.
    complete = base.cleanups == ours.cleanups == theirs.cleanups
    return Verdict.COMBINED if one_side_at_most and complete else Verdict.EITHER


class History:
    """Commits with their parents and states."""

    def __init__(self):
        self.parents, self.states = {}, {}

    def add(self, commit, parents, state):
        self.parents[commit], self.states[commit] = parents, state

    def ancestors(self, *commits):
        """Returns these commits and all before them."""
        found, waiting = set(), list(commits)
        while waiting:
            if (commit := waiting.pop()) not in found:
                found.add(commit)
                waiting += self.parents[commit]
        return found

    def merge_bases(self, left, right):
        """Returns the latest common ancestors. Merges both ways can leave several."""
        common = self.ancestors(left) & self.ancestors(right)
        return common - self.ancestors(*(parent for commit in common for parent in self.parents[commit]))
