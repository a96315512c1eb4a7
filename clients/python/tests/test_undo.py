"""Undoing changes, the reflog, and reading a branch as of a time."""

from datetime import UTC, date, datetime, timedelta, timezone

import pytest
from lakes import contents
from test_publishing import commit

import braid


def test_a_revert_undoes_one_commit(main):
    commit(main, a="1")
    bad = commit(main, a="2")
    head = commit(main, b="1")
    with pytest.raises(braid.UnexpectedStateError):
        main.revert(bad, expect_head=bad)
    made = main.revert(bad, "Undo", metadata={"ticket": "7"}, expect_head=head)
    assert (made.message, made.metadata["ticket"], made.parents) == ("Undo", "7", (head.id,))
    assert contents(main) == {"a": b"1", "b": b"1"}
    with pytest.raises(braid.NothingToDoError):
        main.revert(bad)
    assert main.revert(bad, allow_empty=True) == main.head()


def test_the_revert_of_a_merge_names_a_parent(repository, main):
    side = repository.create_branch("side")
    commit(side, a="1")
    merged = main.merge(side)
    for parent in [None, 0, -1, 3]:
        with pytest.raises(braid.InvalidArgumentError):
            main.revert(merged, parent=parent)
    main.revert(merged, parent=1)
    assert contents(main) == {}


def test_a_cherry_pick_applies_one_commit(repository, main):
    side = repository.create_branch("side")
    commit(side, skipped="1")
    picked = commit(side, a="side")
    commit(main, a="main")
    with pytest.raises(braid.MergeConflictError):
        main.cherry_pick(picked)
    made = main.cherry_pick(side, prefer="source", expect_source=picked)
    assert made.metadata["cherry-pick-origin"] == picked.id
    assert contents(main) == {"a": b"side"}


def test_a_rollback_returns_a_protected_branch_to_a_tag(lake, repository, main):
    tag = repository.create_tag("v1", commit(main, a="1"))
    commit(main, a="2")
    head = commit(main, b="1")
    lake.run("repo", "protect", repository.name, "main")
    with pytest.raises(braid.UnexpectedStateError):
        main.rollback(tag, expect_head=tag.head())
    assert main.rollback(tag).parents == (head.id,)
    assert contents(main) == {"a": b"1"}
    with pytest.raises(braid.NothingToDoError):
        main.rollback(tag)


def test_no_commit_is_made_inside_a_transaction(main):
    head = commit(main, a="1")
    with main.transaction():
        for change in [main.revert, main.cherry_pick, main.rollback]:
            with pytest.raises(braid.InvalidArgumentError, match="transaction"):
                change(head)


def test_a_deleted_branch_is_found_and_restored(repository):
    side = repository.create_branch("side")
    head = commit(side, a="1")
    repository.delete_branch("side")
    assert [entry.action for entry in repository.reflog(side)] == ["delete", "commit", "create"]
    (deletion,) = repository.deleted_branches()
    assert (deletion.ref, deletion.kind, deletion.old_commit, deletion.commit) == ("side", "branch", head.id, None)
    assert next(repository.reflog()) == deletion
    assert repository.restore_branch("side").head() == head
    assert list(repository.deleted_branches()) == []
    with pytest.raises(braid.AlreadyExistsError):
        repository.restore_branch("side")


def test_a_list_has_the_last_activity_of_each_branch(repository, main):
    repository.create_branch("idle")
    head = commit(main, a="1")
    idle, busy = repository.branch_details()
    assert (idle.name, busy.name, busy.commit) == ("idle", "main", head.id)
    assert idle.last_activity <= busy.last_activity <= datetime.now(UTC)


def test_a_branch_is_read_as_of_a_time_in_any_zone(repository, main):
    first = commit(main, a="1")
    then = next(repository.reflog(main)).time
    commit(main, a="2")
    for zone in [UTC, timezone(timedelta(hours=-5))]:
        earlier = main.as_of(then.astimezone(zone))
        assert (earlier.head(), contents(earlier)) == (first, {"a": b"1"})
    main.rollback(earlier)
    assert main.read("a") == b"1"
    with pytest.raises(braid.InvalidArgumentError):
        main.as_of(datetime(2001, 1, 1, tzinfo=UTC)).head()


@pytest.mark.parametrize(("time", "words"), [(datetime(2027, 1, 1), "ambiguous"), (date(2027, 1, 1), "datetime")])
def test_a_time_without_a_zone_is_refused(main, time, words):
    with pytest.raises(braid.InvalidArgumentError, match=words):
        main.as_of(time)
