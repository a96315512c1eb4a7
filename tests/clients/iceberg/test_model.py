"""Random work on three branches. After each step, real readers must see exactly the rows of the model."""

import os
import random
from collections import Counter
from dataclasses import replace

import pytest
from formats import Delta, Iceberg
from harness import Failure
from model import History, State, Verdict, merge

BRANCHES = ("main", "left", "right")
FIRST_SEED = int(os.environ.get("FIRST_SEED") or 0)
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("SEEDS") or 2))
STEPS = int(os.environ.get("STEPS") or 40)
# Each 40 steps are these, in a random order.
DECK = Counter(
    append=15, merge=11, cherry_pick=3, revert=3, delete=1, change_schema=2, clean_up=1, new_branch=2, tag=1, collect=1
)


class Run:
    def __init__(self, lake, table, seed):
        self.lake, self.table, self.random = lake, table, random.Random(seed)
        self.history, self.counts, self.step = History(), Counter(), 0
        first = lake.commit("main")
        self.history.add(first, [], State(entries=table.entries("main")))
        for branch in BRANCHES[1:]:
            lake.branch(branch)
        self.refs = dict.fromkeys(BRANCHES, first)
        # The commits since the last collection. Older ones may have expired.
        self.recent = []

    def play(self):
        deck = []
        for self.step in range(1, STEPS + 1):
            deck = deck or self.random.sample(list(DECK.elements()), DECK.total())
            action, branch = deck.pop(), self.random.choice(BRANCHES)
            print(f"{self.step}: {action} on {branch}")
            getattr(self, action)(branch)
            self.check(branch)
        self.collect("main")

    def state(self, ref):
        return self.history.states[self.refs[ref]]

    def check(self, ref):
        for reader, found in self.table.read(ref).items():
            assert sorted(found, key=lambda row: row["n"]) == self.state(ref).visible(), f"{reader} on {ref}"

    def record(self, branch, state, *other_parents):
        commit = self.lake.head(branch)
        if commit not in self.history.states:
            state = replace(state, entries=self.table.entries(branch))
            self.history.add(commit, [self.refs[branch], *other_parents], state)
            self.recent.append(commit)
        self.refs[branch] = commit
        print(f"    {commit[:8]} has {sorted(n for n, _ in state.rows)} and {state.columns}")

    def commit(self, branch, **changes):
        self.lake.commit(branch)
        self.record(branch, replace(self.state(branch), **changes))

    def append(self, branch):
        state = self.state(branch)
        written = tuple(column for column, _ in state.columns)
        rows = frozenset((10 * self.step + n, written) for n in range(self.random.randint(1, 3)))
        self.table.append(branch, self.step, replace(state, rows=rows))
        self.commit(branch, rows=state.rows | rows)

    def delete(self, branch):
        state = self.state(branch)
        if state.rows:
            row = self.random.choice(sorted(state.rows))
            self.table.delete(branch, self.step, row[0])
            self.commit(branch, rows=state.rows - {row}, deletes=state.deletes | {self.step})

    def change_schema(self, branch):
        state = self.state(branch)
        columns = dict(state.columns)
        kind = self.random.choice(self.table.schema_changes) if columns else "add"
        column = self.step if kind == "add" else self.random.choice(list(columns))
        old, columns[column] = columns.get(column), None if kind == "drop" else f"c{self.step}"
        self.table.change_schema(branch, old, columns[column])
        kept = tuple((column, name) for column, name in columns.items() if name)
        self.commit(branch, columns=kept, schema_changes=state.schema_changes | {self.step})

    def clean_up(self, branch):
        self.table.clean_up(branch)
        self.commit(branch, cleanups=self.state(branch).cleanups | {self.step})

    def merge(self, branch):
        source = self.random.choice([other for other in BRANCHES if other != branch])
        bases = self.history.merge_bases(self.refs[branch], self.refs[source])
        command = ["merge", self.lake.address(source), branch]
        if self.random.random() < 0.2:
            self.apply(branch, [*command, "--squash"], bases, self.refs[source])
        else:
            self.apply(branch, command, bases, self.refs[source], self.refs[source])

    def cherry_pick(self, branch):
        if self.recent:
            commit = self.random.choice(self.recent[-10:])
            self.apply(branch, self.naming("cherry-pick", branch, commit), self.history.parents[commit][:1], commit)

    def revert(self, branch):
        ancestors = self.history.ancestors(self.refs[branch])
        if own := [commit for commit in self.recent if commit in ancestors]:
            commit = self.random.choice(own[-5:])
            self.apply(branch, self.naming("revert", branch, commit), [commit], self.history.parents[commit][0])

    def naming(self, verb, branch, commit):
        parent = ["--parent", "1"] if len(self.history.parents[commit]) > 1 else []
        return [verb, self.lake.address(branch), commit, *parent]

    def apply(self, branch, command, bases, source, *other_parents):
        """Runs a command that brings the changes from one of the bases to the source into the branch."""
        ours, theirs = self.state(branch), self.history.states[source]
        states = [self.history.states[base] for base in sorted(bases)]
        allowed = [each for base in states for each in merge(base, ours, theirs, self.table.combines_schemas)]
        verdicts = {verdict for verdict, _ in allowed}
        print(f"    {' '.join(command)}, from {[base[:8] for base in bases]}: {[each.value for each in verdicts]}")
        command = [*command, "--tables", "combine", "--allow-empty"]
        try:
            self.lake.run(*command)
        except Failure as failure:
            said = str(failure).partition(" ended with ")[2]
            print(f"    {said}")
            assert verdicts & {Verdict.CONFLICT, Verdict.EITHER}, said
            assert "conflict" in said and (self.table.name in said or self.table.path in said), said
            assert self.lake.head(branch) == self.refs[branch]
            self.counts["conflicts"] += 1
            strategy, whole = self.random.choice([("dest-wins", ours), ("source-wins", theirs)])
            self.lake.run(*command, "--strategy", strategy)
            self.record(branch, whole, *other_parents)
        else:
            self.record(branch, self.outcome(branch, allowed), *other_parents)

    def outcome(self, branch, allowed):
        """Returns the state after a command that has succeeded. Braid may choose any of several merge bases."""
        possible = [(verdict, state) for verdict, state in allowed if verdict != Verdict.CONFLICT]
        assert possible, "it did not conflict"
        combined = self.lake.combined(self.lake.head(branch))
        if len(possible) > 1:
            possible.sort(key=lambda each: (each[0] == Verdict.TAKEN) == bool(combined))
            found = sorted(next(iter(self.table.read(branch).values())), key=lambda row: row["n"])
            possible = [each for each in possible if each[1].visible() == found] or possible
        if len(allowed) == 1 and possible[0][1].rows != self.state(branch).rows:
            assert combined == ([] if possible[0][0] == Verdict.TAKEN else [self.table.path])
        self.counts["combined"] += len(combined)
        return possible[0][1]

    def new_branch(self, _):
        """Deletes a branch, and makes another of its name."""
        branch = self.random.choice(BRANCHES[1:])
        source = self.random.choice([other for other in BRANCHES if other != branch])
        print(f"    {branch} from {source}")
        self.lake.rest("DELETE", f"branches/{branch}")
        self.lake.branch(branch, source)
        self.refs[branch] = self.refs[source]
        self.check(branch)

    def tag(self, branch):
        self.lake.tag(f"v{self.step}", branch)
        self.refs[f"v{self.step}"] = self.refs[branch]

    def collect(self, _):
        before = self.table.count_files()
        self.lake.collect()
        self.counts["files collected"] += before - self.table.count_files()
        self.recent.clear()
        for ref in self.refs:
            self.check(ref)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("kind", [Iceberg, Delta])
def test_model(lake, duck, notes, kind, seed):
    run = Run(lake, kind(lake, duck, seed), seed)
    run.play()
    notes.append(f"{kind.__name__}, seed {seed}: " + ", ".join(f"{n} {what}" for what, n in (+run.counts).items()))
    assert kind is Delta or run.counts["files collected"]
