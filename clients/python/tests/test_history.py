"""Repositories, refs, commits and the change feed."""

import json
from datetime import UTC, datetime

import pytest
from lakes import contents

import braid


def test_repositories_branches_and_tags_come_and_go(client):
    repository = client.create_repository("refs", default_branch="trunk")
    assert [found.name for found in client.repositories("ref")] == ["refs"]
    branch = repository.create_branch("side")
    tag = repository.create_tag("v1", branch)
    assert tag.head() == repository.default_branch().head()
    assert [ref.name for ref in (*repository.branches(), *repository.tags())] == ["side", "trunk", "v1"]
    repository.delete_branch("side")
    repository.delete_tag("v1")
    assert [ref.name for ref in (*repository.branches(), *repository.tags())] == ["trunk"]
    client.delete_repository("refs")
    assert list(client.repositories("ref")) == []


def test_a_read_only_repository_is_deleted_only_by_force(lake, client):
    client.create_repository("archive")
    lake.run("repo", "read-only", "archive")
    with pytest.raises(braid.PermissionDeniedError, match="read-only"):
        client.delete_repository("archive")
    client.delete_repository("archive", force=True)
    assert list(client.repositories("archive")) == []


def test_commits_logs_and_diffs(repository, main):
    for path in ["a", "d/b", "gone"]:
        main.write(path, b"1")
    first, pinned = main.commit("First", metadata={"by": "test"}), main.pin()
    main.write("d/b", b"2")
    main.write("new", b"3")
    main.delete("gone")
    expected = [("d/b", "changed"), ("gone", "removed"), ("new", "added")]
    assert [(change.path, change.kind) for change in main.changes()] == expected
    assert [(change.old.read(), change.new.read()) for change in main.changes("d/")] == [(b"1", b"2")]
    second = main.commit("Second", paths=["d/"])
    main.reset("new")
    assert [change.path for change in main.changes()] == ["gone"]
    main.reset()
    assert contents(main) == {"a": b"1", "d/b": b"2", "gone": b"1"}

    assert (second.parents, first.metadata, pinned.read("d/b")) == ((first.id,), {"by": "test"}, b"1")
    assert list(main.log())[:2] == list(main.log(paths="d/")) == [second, first]
    assert list(main.log(paths=["a"])) == [first]
    assert [change.path for change in repository.ref("main~1").diff(main)] == ["d/b"]


def test_a_branch_is_read_as_of_a_time(repository, main, fs) -> None:
    main.write("a", b"old")
    first = main.commit("First")
    then = datetime.now(UTC)
    main.write("a", b"new")
    main.commit("Second")
    for name in (f"main@{{{then.isoformat()}}}", f"main@..{then:%Y%m%dT%H%M%S.%fZ}"):
        assert repository.ref(name).head() == first
        assert fs.cat(f"{repository.name}/{name}/*") == {f"{repository.name}/{name}/a": b"old"}
    with pytest.raises(braid.InvalidArgumentError, match="ambiguous"):
        repository.ref("main@{2026-12-31}").read("a")


def test_a_merge_names_its_conflicts_and_can_prefer_a_side(repository, main):
    side = repository.create_branch("side")
    for branch in (main, side):
        branch.write("a", branch.name)
        branch.commit("Write")
    with pytest.raises(braid.MergeConflictError):
        main.merge(side)
    assert [(change.path, change.conflict) for change in main.diff(side, merge=True)] == [("a", True)]
    assert len(main.merge(side, prefer="source").parents) == 2
    assert main.read("a") == b"side"


def test_each_kind_of_error_has_its_exception(lake, client, repository, main):
    stranger = braid.Client(secret_access_key="wrong")
    token = json.loads(lake.run("token", "reader", "--repo", repository.name, "-o", "json"))["token"]
    reader = braid.Client(token=token).repository(repository.name).branch("main")
    for call, kind, code in [
        (lambda: main.read("missing"), FileNotFoundError, "object_not_found"),
        (lambda: client.repository("missing").branch("main").exists("a"), braid.NotFoundError, "repository_not_found"),
        (lambda: repository.create_branch("main"), FileExistsError, "branch_exists"),
        (lambda: repository.create_branch("no name"), ValueError, "invalid_name"),
        (lambda: main.commit("Nothing"), braid.NothingToDoError, "nothing_to_commit"),
        (lambda: list(stranger.repositories()), braid.UnauthenticatedError, "unauthenticated"),
        (lambda: reader.write("a", b""), braid.PermissionDeniedError, "permission_denied"),
        (lambda: main.merge(client.repository("other").branch("main")), ValueError, "invalid_argument"),
    ]:
        with pytest.raises(kind) as raised:
            call()
        assert (raised.value.code, raised.value.may_have_happened) == (code, False)


def test_a_watch_begins_at_its_call_and_goes_on_from_a_position(repository, main):
    main.write("before", b"")
    events = repository.watch(refs="main")
    main.write("a", b"1")
    main.commit("One")
    created, committed = next(events), next(events)
    assert (created.kind, created.path, created.new.read()) == ("object.created", "a", b"1")
    assert (committed.kind, committed.message) == ("branch.committed", "One")
    assert [event.kind for event in repository.watch(created.position, until_now=True)] == ["branch.committed"]
