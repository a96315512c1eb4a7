"""Random work on three branches. After each step, real readers must see exactly the rows of the model."""

import os
import random
from collections import Counter
from functools import partial

import pytest
from table_model.branches import Branches
from table_model.delta import Delta
from table_model.iceberg import Iceberg
from table_model.merges import Merges
from table_model.tally import Tally
from table_model.writes import Writes

BRANCHES = ("main", "left", "right")
FIRST_SEED = int(os.environ.get("FIRST_SEED") or 0)
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("SEEDS") or 2))
# The number of commits in a run.
STEPS = int(os.environ.get("STEPS") or 60)
# A run takes the steps of a deck in a random order. Few merges of the first deck conflict, so its histories get long.
JOBS = Counter(append=14, begin_write=2, upkeep=7, merge=14, squash=2, cherry_pick=2, new_branch=2, tag=1, collect=1)
JOBS += Counter(hand_over=3)
EVERYTHING = JOBS + Counter(revert=5, change_schema=2, undo_layout=2)
EDITS = ["update_row", "move_row", "move_row", "delete_row", "delete_day", "overwrite_day"]
EVERYTHING += Counter(EDITS)


class Run:
    def __init__(self, branches, seed):
        self.branches, self.random = branches, random.Random(seed)
        self.writes, self.merges = Writes(branches, self.random), Merges(branches)
        self.deck = EVERYTHING if seed % 3 else JOBS
        for branch in BRANCHES[1:]:
            branches.create(branch)

    def play(self):
        deck = []
        while (step := self.branches.next_step()) <= STEPS:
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
        if not request.is_merge and self.merges.inserts_key_again(request):
            return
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

    def hand_over(self, branch):
        """A job's new rows reach the branch by a squash or a cherry-pick. The job goes on, and is merged again."""
        job = self.random.choice([other for other in BRANCHES[1:] if other != branch])
        if self.random.random() < 0.7:
            self.branches.create(job, branch)
        if self.random.random() < 0.5:
            self.writes.append(branch)
        before, commit = self.branches.state(job), self.writes.append(job)
        day = min(self.branches.state(job).rows - before.rows).day
        is_squash = self.random.random() < 0.5
        self.apply(
            self.merges.merge(job, branch, squash=True) if is_squash else self.merges.cherry_pick(commit, branch)
        )
        # Either side may compact the rows, and the job may do so before or after its change.
        steps = [partial(self.writes.compact, side) for side in (job, branch) if self.random.random() < 0.3]
        steps.append(partial(getattr(self.writes, self.random.choice([*EDITS, "append"])), job, day))
        for step in self.random.sample(steps, len(steps)):
            step()
        self.apply(self.merges.merge(job, branch, squash=self.random.random() < 0.3))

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
    totals = {Iceberg: Tally(), Delta: Tally()}
    yield totals
    for kind, tally in totals.items():
        notes.extend(f"{kind.__name__}: {line}" for line in tally.lines())


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("kind", [Iceberg, Delta])
def test_model(lake, duck, totals, kind, seed):
    branches = Branches(lake, kind(lake, duck, seed))
    Run(branches, seed).play()
    totals[kind].add(branches.tally)
    assert kind is Delta or branches.collected_files
