"""Commits and merges that name the state which they expect, and their previews."""

import pytest
from lakes import contents

import braid


def commit(branch, **files):
    for path, data in files.items():
        branch.write(path, data)
    return branch.commit("Write")


def test_a_commit_takes_only_the_changes_that_were_seen(main):
    main.write("d/a", b"101")
    of_all, of_directory = main.changes_digest(), main.changes_digest("d/")
    main.write("other", b"1")
    with pytest.raises(braid.UnexpectedStateError) as raised:
        main.commit("All", expect_changes=of_all)
    assert isinstance(raised.value, braid.PreconditionFailedError)
    assert (raised.value.reason, raised.value.may_have_happened) == ("unexpected_state", False)
    main.write("d/a", b"999")
    with pytest.raises(braid.UnexpectedStateError):
        main.commit("Some", paths=["d/"], expect_changes=of_directory)
    main.commit("Some", paths=["d/"], expect_changes=main.changes_digest(["d/"]))
    assert contents(main.pin()) == {"d/a": b"999"}
    main.commit("All", expect_changes=main.changes_digest())
    assert list(main.changes()) == []


def test_a_commit_follows_only_the_expected_head(main):
    first, second = commit(main, a="1"), commit(main, a="2")
    main.write("a", "3")
    with pytest.raises(braid.UnexpectedStateError):
        main.commit("Late", expect_head=first)
    assert main.commit("Next", expect_head=second.id[:12]).parents == (second.id,)


@pytest.mark.parametrize("squash", [False, True])
def test_a_merge_lands_what_its_preview_showed_or_nothing(repository, main, squash):
    commit(main, a="base", b="base")
    side = repository.create_branch("side")
    side.delete("a")
    commit(side, b="side", c="side")
    head = commit(main, a="main")
    with pytest.raises(braid.MergeConflictError):
        main.preview_merge(side)

    def look():
        return main.preview_merge(side, prefer="source")

    def land(seen):
        return main.merge(side, prefer="source", squash=squash, expect_head=seen.head, expect_source=seen.source)

    seen = look()
    assert (seen.head, seen.source, seen.has_hidden_changes) == (head.id, side.head().id, False)
    expected = [("a", "removed"), ("b", "changed"), ("c", "added")]
    assert [(change.path, change.kind) for change in seen.changes()] == expected
    assert main.head() == head
    for branch in (side, main):
        commit(branch, **{branch.name: "late"})
        with pytest.raises(braid.UnexpectedStateError):
            land(seen)
        seen = look()
    shown = contents(seen.result)
    land(seen)
    assert contents(main) == shown == {"b": b"side", "c": b"side", "main": b"late", "side": b"late"}


def test_what_would_expect_nothing_is_refused(repository, main):
    head = commit(main, a="1")
    side = repository.create_branch("side")
    source = commit(side, b="1")
    repository.create_branch(source.id[:8], side)
    for wrong in ["", "side", side, source.id[:4], source.id[:8]]:
        for argument in ["expect_head", "expect_source"]:
            with pytest.raises(braid.InvalidArgumentError):
                main.merge(side, **{argument: wrong})
    for call in [lambda: main.commit("Empty", allow_empty=True, expect_changes=""), lambda: main.changes_digest([])]:
        with pytest.raises(braid.InvalidArgumentError):
            call()
    assert main.head() == head
