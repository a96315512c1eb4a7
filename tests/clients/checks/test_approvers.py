"""Whose approvals count."""

import json

import pytest
from servers import Refused, User
from test_script_permissions import member


def require(lake, *checks):
    named = [{"name": f"rule{at}", "branches": ["main"], "type": "approvals", **one} for at, one in enumerate(checks)]
    lake.run("check set LAKE --yes -", json.dumps({"checks": named}))


def propose(lake, *paths):
    body = {"title": "a", "source_branch": lake.side(dict.fromkeys(paths, "1")), "destination_branch": "main"}
    return lake.call("POST", "pulls", body).json()["id"]


def refusal(lake, pull):
    """Returns why the merge is refused, or nothing if it lands."""
    response = lake.send("PUT", f"pulls/{pull}/merge")
    assert response.status_code in (200, 412), response.text
    return "" if response.ok else response.json()["message"]


def current(lake, pull):
    """Returns the users whose approvals `pr show` calls current."""
    shown = lake.user.json(f"pr show braid://{lake.name}/{pull}")[0]
    return [one["user"] for one in shown["approvals"] if one["current"]]


def test_who_cannot_read_all_of_a_change_neither_approves_nor_closes_it(lake):
    require(lake, {})
    pull, partial = propose(lake, "docs/a", "hr/a"), member(lake, "writer --repo LAKE --path docs/")
    whole = member(lake, "writer --repo LAKE")
    token = whole.user.json(f"token writer --repo {lake.name} --path docs/")[0]["token"]
    for user in [partial.user, User(lake.user.server, BRAID_TOKEN=token)]:
        for verb in ["approve", "close"]:
            with pytest.raises(Refused, match="may not read"):
                user.run(f"pr {verb} braid://{lake.name}/{pull}")
    assert "0 of 1" in refusal(lake, pull)
    pull = propose(lake, "docs/b")
    partial.run(f"pr approve @{pull}")
    assert not refusal(lake, pull)


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        (["user delete NAME --yes"], "deleted or suspended"),
        (["user delete NAME --yes", "user create NAME --role writer --repo LAKE"], "deleted or suspended"),
        (["user suspend NAME"], "deleted or suspended"),
        (["revoke writer --repo LAKE --user NAME"], "may no longer review"),
        (["revoke writer --repo LAKE --user NAME", "grant writer --repo LAKE --path a/ --user NAME"], "may not read"),
    ],
)
def test_an_approval_ends_with_its_user_or_that_users_permissions(lake, lines, reason):
    require(lake, {})
    pull, reviewer = propose(lake, "hr/a"), member(lake, "writer --repo LAKE")
    reviewer.run(f"pr approve @{pull}")
    assert current(lake, pull) == [reviewer.login]
    for line in lines:
        lake.run(line.replace("NAME", reviewer.login))
    assert reason in refusal(lake, pull)
    assert current(lake, pull) == []


def test_a_reader_approves_only_where_it_is_named(lake):
    pull, reader = propose(lake, "a"), member(lake, "reader --repo LAKE")
    reader.run(f"pr approve @{pull}")
    assert current(lake, pull) == [reader.login]
    require(lake, {})
    assert current(lake, pull) == []
    assert "a reader must be named" in refusal(lake, pull)
    require(lake, {"users": [reader.login]})
    assert not refusal(lake, pull)


def test_groups_approve_the_changes_of_their_paths(lake):
    owners = {path: member(lake, f"reader --repo LAKE --path {path}/") for path in ["docs", "hr"]}
    for path, owner in owners.items():
        lake.run(f"group create LAKE-{path}")
        lake.run(f"group add LAKE-{path} {owner.login}")
    require(lake, *({"groups": [f"{lake.name}-{path}"], "paths": [f"{path}/"]} for path in owners))
    assert not refusal(lake, propose(lake, "other/a"))
    pull = propose(lake, "docs/a", "hr/a", "other/b")
    owners["docs"].run(f"pr approve @{pull}")
    member(lake, "writer --repo LAKE").run(f"pr approve @{pull}")
    assert f"0 of 1 approvals by the group {lake.name}-hr" in refusal(lake, pull)
    assert current(lake, pull) == [owners["docs"].login]
    owners["hr"].run(f"pr approve @{pull}")
    assert not refusal(lake, pull)


@pytest.mark.parametrize("way", ["staged", "committed", "squashed", "picked"])
def test_nobody_approves_what_they_wrote(lake, way):
    require(lake, {"paths": ["ml/"]})
    writer = member(lake, "writer --repo LAKE")
    colleague = member(lake, "writer --repo LAKE")
    for name in "first", "proposed":
        lake.run(f"branch create @{name}")
    branch = "proposed" if way in ("staged", "committed") else "first"
    writer.put(branch, "ml/unreviewed")
    (lake if way == "staged" else writer).commit(branch)
    if way == "squashed":
        lake.run("merge @first proposed --squash")
    if way == "picked":
        lake.run("cherry-pick @proposed first")
    lake.put("proposed", "docs/a")
    lake.commit("proposed")
    body = {"title": "a", "source_branch": "proposed", "destination_branch": "main"}
    pull = lake.call("POST", "pulls", body).json()["id"]
    writer.run(f"pr approve @{pull}")
    assert "staged or committed the change" in refusal(lake, pull)
    assert current(lake, pull) == []
    colleague.run(f"pr approve @{pull}")
    assert not refusal(lake, pull)


def test_two_writers_approve_each_others_commits(lake):
    require(lake, {})
    writers = [member(lake, "writer --repo LAKE") for _ in range(2)]
    lake.run("branch create @shared")
    for user in [*writers, lake]:
        user.put("shared", getattr(user, "login", "last"))
        user.commit("shared")
    body = {"title": "a", "source_branch": "shared", "destination_branch": "main"}
    pull = lake.call("POST", "pulls", body).json()["id"]
    writers[0].run(f"pr approve @{pull}")
    assert "0 of 1" in refusal(lake, pull)
    writers[1].run(f"pr approve @{pull}")
    assert not refusal(lake, pull)
