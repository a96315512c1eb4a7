"""The branches of one table, in Braid and in the model. Real readers judge each commit that is recorded."""

import random
from dataclasses import replace

from .history import History
from .rules import only_appends
from .state import Kind, State, kinds, value
from .tally import Tally


class Branches:
    def __init__(self, lake, table):
        self.lake, self.table, self.history = lake, table, History()
        self.tally, self.sampling = Tally(), random.Random(0)
        self.collected_files, self.has_expired_copies = 0, False
        first = lake.commit("main")
        self.history.add(first, [], State(is_partitioned=table.is_partitioned("main"), entries=table.entries("main")))
        self.refs, self.followers = {"main": first}, {}
        # The commits since the last collection. Older ones may have expired.
        self.recent = []
        # The write that is under way on each branch: its rows, and the function that finishes it.
        self.unfinished = {}
        # Values that may be null, because their file was rewritten on a branch without their column.
        self.erased = set()
        self.follow("main")

    def state(self, ref):
        return self.history.states[self.refs[ref]]

    def next_step(self):
        """Returns a number that no earlier commit had."""
        return len(self.history.states)

    def follow(self, branch):
        self.followers[branch] = self.table.follower(self.table, branch, self.state(branch))

    def create(self, branch, source="main"):
        """Creates a branch, in place of any other of its name."""
        print(f"    {branch} from {source}")
        if branch in self.refs:
            self.lake.rest("DELETE", f"branches/{branch}")
        self.lake.branch(branch, source)
        self.refs[branch] = self.refs[source]
        self.unfinished.pop(branch, None)
        self.follow(branch)

    def tag(self, branch):
        name = f"v{len(self.refs)}"
        self.lake.tag(name, branch)
        self.refs[name] = self.refs[branch]

    def collect(self):
        before = self.table.count_files()
        self.lake.collect()
        self.collected_files += before - self.table.count_files()
        self.has_expired_copies = bool(self.history.copies)
        self.recent.clear()
        self.unfinished.clear()
        for ref in self.refs:
            self.check_new_readers(ref)
        for follower in self.followers.values():
            self.check_time_travel(follower)

    def record(self, branch, state, changes, source=None, other_parents=()):
        """Checks and returns the branch's new head. `source` is the state from which a merge took the changes."""
        commit, before = self.lake.head(branch), self.state(branch)
        if commit not in self.history.states:
            state = replace(state, changes=before.changes | state.changes | changes, entries=self.table.entries(branch))
            self.history.add(commit, [self.refs[branch], *other_parents], state)
            self.recent.append(commit)
        self.refs[branch] = commit
        names = sorted(kind.name for kind in kinds(changes))
        print(f"    {commit[:8]} has {state.numbers} and {state.columns} after {names}")
        if kinds(changes) & {Kind.VACUUM, Kind.REPARTITION}:
            self.unfinished.pop(branch, None)
        if source:
            self.check_new_readers(branch)
        self.check_follower(branch, before, changes, source)
        return commit

    def check_new_readers(self, ref):
        for reader, found in self.table.read(ref).items():
            keys = [row["key"] for row in found]
            assert len(set(keys)) == len(keys), f"{reader} reads a key twice on {ref}: {sorted(keys)}"
            assert self.with_erased(found, self.state(ref)) == self.state(ref).visible(), f"{reader} on {ref}"
        assert self.table.is_partitioned(ref) == self.state(ref).is_partitioned

    def check_follower(self, branch, before, changes, source):
        follower, state = self.followers[branch], self.state(branch)
        # Where a revert or a strategy has rewritten the table, a compaction may arrive as an overwrite.
        may_reload = Kind.COMPACT in kinds(changes) and Kind.UNDO in kinds(before.changes) and source
        for consumer, (inserted, deleted) in follower.advance(state, changes, source).items():
            assert sorted(before.numbers + inserted) == sorted(state.numbers + deleted), consumer
            assert may_reload or not (deleted and only_appends(changes)), f"{consumer} got rows again"
        assert self.with_erased(follower.rows(), state) == state.visible(), "the open table"
        if source:
            self.check_time_travel(follower)

    def check_time_travel(self, follower):
        if earlier := [version for version in follower.past if version != follower.position]:
            version = self.sampling.choice(earlier)
            assert follower.travel(version) == follower.past[version], f"time travel to {version}"

    def with_erased(self, found, state):
        """Sorts the rows that a reader found, and fills in the values that may be missing."""
        erased = {(row.key, state.columns.get(column)): value(row, column) for row, column in self.erased}
        filled = ({name: cell or erased.get((row["key"], name)) for name, cell in row.items()} for row in found)
        return sorted(filled, key=lambda row: row["n"])
