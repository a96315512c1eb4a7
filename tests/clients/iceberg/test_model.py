"""Random work on three branches. After each step, real readers must see exactly the rows of the model."""

import os
import random
from collections import Counter

import pytest
from table_model.branches import Branches
from table_model.delta import Delta
from table_model.iceberg import Iceberg
from table_model.merges import Merges
from table_model.writes import Writes

BRANCHES = ("main", "left", "right")
FIRST_SEED = int(os.environ.get("FIRST_SEED") or 0)
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("SEEDS") or 2))
STEPS = int(os.environ.get("STEPS") or 60)
# A run takes the steps of a deck in a random order. Few merges of the first deck conflict, so its histories get long.
JOBS = Counter(append=14, begin_write=2, upkeep=7, merge=14, squash=2, cherry_pick=2, new_branch=2, tag=1, collect=1)
EVERYTHING = JOBS + Counter(revert=5, delete_row=2, delete_day=1, overwrite_day=2, change_schema=2, undo_layout=2)


class Run:
    def __init__(self, branches, seed):
        self.branches, self.random = branches, random.Random(seed)
        self.writes, self.merges = Writes(branches, self.random), Merges(branches)
        self.deck = EVERYTHING if seed % 3 else JOBS
        for branch in BRANCHES[1:]:
            branches.create(branch)

    def play(self):
        deck = []
        for step in range(STEPS):
            deck = deck or self.random.sample(list(self.deck.elements()), self.deck.total())
            action, branch = deck.pop(), self.random.choice(BRANCHES)
            if action != "merge" and not self.branches.state(branch).rows:
                action = "append"
            print(f"{step}: {action} on {branch}")
            (getattr(self, action, None) or getattr(self.writes, action))(branch)
        self.branches.collect()

    def other_than(self, branch):
        return self.random.choice([other for other in BRANCHES if other != branch])

    def apply(self, request):
        combines = self.random.random() < 0.85
        if not self.merges.apply(request, combines):
            self.merges.resolve(request, self.random.choice(["dest-wins", "source-wins"]), combines)

    def upkeep(self, branch):
        getattr(self.writes, self.random.choice(self.branches.table.upkeep))(branch)

    def merge(self, branch):
        """Merges another branch, which may first take in this one."""
        source = self.other_than(branch)
        if self.random.random() < 0.3:
            self.apply(self.merges.merge(branch, source))
        self.apply(self.merges.merge(source, branch))

    def squash(self, branch):
        self.apply(self.merges.merge(self.other_than(branch), branch, squash=True))

    def cherry_pick(self, branch):
        if self.branches.recent:
            self.apply(self.merges.cherry_pick(self.random.choice(self.branches.recent[-10:]), branch))

    def revert(self, branch):
        ancestors = self.branches.history.ancestors(self.branches.refs[branch])
        if own := [commit for commit in self.branches.recent if commit in ancestors]:
            self.apply(self.merges.revert(self.random.choice(own[-4:]), branch))

    def undo_layout(self, branch):
        """Changes the schema or the partitioning, may use the change, and reverts it."""
        commit = self.random.choice([self.writes.change_schema, self.writes.repartition])(branch)
        if use := self.random.choice([None, self.writes.append, self.writes.begin_write]):
            use(branch)
        self.apply(self.merges.revert(commit, branch))

    def new_branch(self, _):
        branch = self.random.choice(BRANCHES[1:])
        self.branches.create(branch, self.other_than(branch))

    def tag(self, branch):
        self.branches.tag(branch)

    def collect(self, _):
        self.branches.collect()


@pytest.fixture(scope="module")
def totals(notes):
    totals = {Iceberg: Counter(), Delta: Counter()}
    yield totals
    for kind, counts in totals.items():
        notes.extend(f"{kind.__name__}: {n:4} {what}" for what, n in counts.most_common())


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("kind", [Iceberg, Delta])
def test_model(lake, duck, totals, kind, seed):
    branches = Branches(lake, kind(lake, duck, seed))
    Run(branches, seed).play()
    totals[kind] += branches.counts
    assert kind is Delta or branches.counts["files collected"]
