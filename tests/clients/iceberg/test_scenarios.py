"""Histories that every run must cover, in both formats. The model's readers judge each step."""

import random

import pytest
from table_model.branches import Branches
from table_model.delta import Delta
from table_model.iceberg import Iceberg
from table_model.merges import Merges
from table_model.writes import Writes

# This seed gives partitions by day, and Delta's change data feed.
SEED = 5


@pytest.fixture(params=[Iceberg, Delta])
def branches(request, lake, duck):
    return Branches(lake, request.param(lake, duck, SEED))


@pytest.fixture
def writes(branches):
    """Starts with three files on `main`, and the branch `job`."""
    writes = Writes(branches, random.Random(SEED))
    for day in ("mon", "mon", "thu"):
        writes.append("main", day)
    branches.create("job")
    return writes


@pytest.fixture
def merges(branches):
    return Merges(branches)


def clean(writes, branch):
    if "vacuum" in writes.table.upkeep:
        writes.vacuum(branch)
    writes.expire(branch)


def test_a_job_that_took_in_main_is_merged_without_combining(writes, merges):
    for branch in ("job", "main", "main"):
        writes.append(branch)
    assert merges.apply(merges.merge("main", "job"))
    assert merges.apply(merges.merge("job"), combines=False)


@pytest.mark.parametrize("takes_in_main", [False, True])
def test_a_job_outlasts_the_upkeep_of_main(writes, merges, takes_in_main):
    writes.append("job", "mon")
    writes.append("main", "mon")
    writes.compact("main")
    writes.append("main", "mon")
    clean(writes, "main")
    assert not takes_in_main or merges.apply(merges.merge("main", "job"))
    assert merges.apply(merges.merge("job"))


def test_upkeep_on_a_branch_is_merged_into_a_busy_main(branches, writes, merges):
    writes.compact("job")
    clean(writes, "job")
    writes.append("main", "mon")
    assert merges.apply(merges.merge("job"))
    branches.collect()


@pytest.mark.parametrize("day, is_combined", [("thu", True), ("mon", False)])
def test_overwrites_are_combined_only_in_different_partitions(writes, merges, day, is_combined):
    writes.overwrite_day("main", "mon")
    writes.overwrite_day("job", day)
    assert bool(merges.apply(merges.merge("job"))) == is_combined


@pytest.mark.parametrize("is_cleaned", [False, True])
@pytest.mark.parametrize("compacted", ["main", "job"])
def test_squashed_rows_are_not_doubled_after_a_compaction(writes, merges, compacted, is_cleaned):
    writes.append("main", "thu")
    writes.append("job", "mon")
    assert merges.apply(merges.merge("job", squash=True))
    writes.compact(compacted)
    writes.append(compacted, "mon")
    if is_cleaned:
        clean(writes, compacted)
    # The model allows a conflict, and otherwise demands each row once.
    merges.apply(merges.merge("job"))


def test_a_revert_spares_the_write_that_was_under_way(writes, merges):
    middle = writes.begin_write("main")
    appended = writes.append("main")
    assert merges.apply(merges.revert(middle))
    assert merges.apply(merges.revert(appended))


def test_a_reverted_delete_that_is_picked_again_is_not_ignored(writes, merges):
    deleted = writes.delete_row("main")
    assert merges.apply(merges.revert(deleted))
    again = merges.cherry_pick(deleted)
    assert merges.apply(again) or merges.resolve(again, "source-wins")


def test_a_compaction_that_lost_a_conflict_keeps_its_files_for_time_travel(writes, merges):
    for branch in ("main", "job"):
        writes.compact(branch)
    assert not merges.apply(merges.merge("main", "job"))
    assert merges.resolve(merges.merge("main", "job"), "dest-wins")
    assert merges.apply(merges.merge("job"))


def test_a_reverted_column_is_not_read_as_the_next(writes, merges):
    added = writes.change_schema("main")
    writes.begin_write("main")
    assert merges.apply(merges.revert(added))
    writes.change_schema("main")
    writes.append("main")
