"""Histories that every run must cover, in both formats. The model's readers judge each step."""

import random

import pytest
from harness import Failure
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


def promote(writes, merges, change):
    """Two jobs are each merged into `staging` and into `main`, which then have two merge bases."""
    for name in ("staging", "other"):
        writes.branches.create(name)
    for job, day in (("job", "tue 2"), ("other", "wed:3")):
        change(job, day)
    for target in ("staging", "main"):
        for job in ("job", "other"):
            request = merges.merge(job, target)
            assert merges.apply(request) or merges.resolve(request, "source-wins")


def test_changes_after_a_promotion_of_two_jobs_arrive(writes, merges):
    promote(writes, merges, writes.append)
    writes.overwrite_day("staging", "tue 2")
    writes.overwrite_day("staging", "wed:3")
    request = merges.merge("staging")
    assert len(request.bases) == 2
    assert merges.apply(request, combines=False)


def test_the_conflicts_of_a_table_with_two_bases_are_listed_and_combined(writes, merges):
    promote(writes, merges, writes.append)
    for branch in ("main", "staging"):
        writes.append(branch, "mon")
    with pytest.raises(Failure, match=r"\d conflicts?\n"):
        merges.lake.run(*merges.merge("staging").command, "--tables", "refuse")
    assert merges.apply(merges.merge("staging"))


def test_a_table_whose_bases_conflict_is_taken_from_one_side(writes, merges):
    promote(writes, merges, lambda job, _: writes.overwrite_day(job, "mon"))
    writes.append("staging", "thu")
    request = merges.merge("staging")
    assert not merges.apply(request)
    assert merges.resolve(request, "source-wins")


def hand_over(writes, merges, by):
    """The job's rows of Tuesday reach a `main` that has gone on. Returns their commit on the job."""
    writes.append("main", "thu")
    commit = writes.append("job", "tue 2")
    assert merges.apply(merges.merge("job", squash=True) if by == "squash" else merges.cherry_pick(commit))
    return commit


@pytest.mark.parametrize("by", ["squash", "cherry-pick"])
def test_a_job_moves_and_deletes_rows_that_it_has_handed_over(writes, merges, by):
    hand_over(writes, merges, by)
    writes.move_row("job", "tue 2", to="wed:3")
    writes.overwrite_day("job", "tue 2")
    # After a cherry-pick the model allows a conflict, and otherwise demands that the old rows are gone.
    assert merges.apply(merges.merge("job", squash=True)) or by == "cherry-pick"


@pytest.mark.parametrize("compacted", ["main", "job"])
def test_a_compaction_does_not_hide_that_picked_rows_were_deleted(writes, merges, compacted):
    hand_over(writes, merges, "cherry-pick")
    writes.append(compacted, "tue 2")
    writes.compact(compacted)
    writes.delete_day("job", "tue 2")
    merges.apply(merges.merge("job"))


def test_a_delete_and_a_revert_reach_rows_that_main_has_compacted(writes, merges):
    loaded = writes.append("main", "mon")
    writes.compact("main")
    assert merges.apply(merges.revert(loaded))
    writes.append("main", "mon")
    writes.branches.create("job")
    writes.overwrite_day("job", "mon")
    writes.compact("main")
    assert merges.apply(merges.merge("job"))


def test_an_insert_that_is_picked_again_does_not_double_an_updated_row(writes, merges):
    inserted = hand_over(writes, merges, "cherry-pick")
    writes.move_row("main", "tue 2", to="wed:3")
    assert not merges.apply(merges.cherry_pick(inserted))


def test_a_revert_spares_the_write_that_was_under_way(writes, merges):
    middle = writes.begin_write("main")
    appended = writes.append("main")
    assert merges.apply(merges.revert(middle))
    assert merges.apply(merges.revert(appended))


@pytest.mark.parametrize("is_cleaned", [False, True])
def test_a_rollback_brings_back_the_rows_of_an_earlier_commit(writes, merges, is_cleaned):
    good = writes.append("main")
    writes.delete_row("main")
    writes.append("main")
    writes.compact("main")
    if is_cleaned:
        clean(writes, "main")
    before = writes.append("main")
    assert merges.apply(merges.rollback(good))
    assert merges.apply(merges.rollback(before))
    writes.append("main")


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
