"""A user who gets a deleted user's name owns nothing of that user's."""

import json

import pytest
from lakes import Lake, action, lua
from servers import Refused, Server, eventually


def create(lake, role):
    """Returns the repository as a new user has it, who is named after it."""
    return Lake.on(lake.user.server.create_user(lake.name, f"{role} --repo {lake.name}"), lake.name)


def create_again(lake, role):
    lake.run("user delete LAKE --yes")
    return create(lake, role)


def test_a_pull_request_stays_its_authors(lake):
    author = create(lake, "writer --path ml/")
    body = {"title": "t", "source_branch": lake.side({"hr/pay": "1"}), "destination_branch": "main"}
    pull = author.call("POST", "pulls", body).json()["id"]
    author.call("PATCH", f"pulls/{pull}", {"title": "edited"})
    with pytest.raises(Refused, match="may not read all"):
        create_again(lake, "writer --path ml/").run(f"pr close @{pull}")


def test_the_log_of_a_run_stays_its_users(lake):
    lake.install(action("pre-commit", lua('print("PLANTED")')))
    user = create(lake, "writer --path ml/")
    user.put("main", "ml/a")
    user.commit()
    run = lake.runs()[0]
    assert "PLANTED" in str(user.hooks(run))
    assert "PLANTED" not in str(create_again(lake, "writer --path ml/").hooks(run))


def test_a_consumer_stays_its_creators(lake):
    user = create(lake, "reader")
    for name in ["first", "second"]:
        user.run(f"watch LAKE --consumer {name} --until-now")
    user.run("consumer delete LAKE first")
    with pytest.raises(Refused, match="WriteConsumer"):
        create_again(lake, "reader").run("consumer delete LAKE second")


def test_a_status_does_not_count_again(lake):
    side = lake.side({"a": "1"})
    create(lake, "writer").run(f"check report @{side} tests success")
    check = {"name": "rule", "branches": ["main"], "type": "status", "status": "tests", "users": [lake.name]}
    lake.run("check set LAKE -", json.dumps({"checks": [check]}))
    successor = create_again(lake, "writer")
    assert "was deleted or suspended" in lake.try_merge(side).text
    successor.run(f"check report @{side} tests success")
    assert lake.try_merge(side).ok


def test_the_error_of_an_import_stays_its_users(cluster):
    cluster.s3()
    with Server(cluster) as server:
        lake = Lake.on(server.admin)
        user = create(lake, "writer --path ml/")
        allow = {"effect": "allow", "action": ["fs:ImportFromStorage"], "resource": "*"}
        lake.run("policy create imports -", json.dumps({"statement": [allow]}))
        lake.run("policy attach imports --user LAKE")
        source = {"type": "object", "path": "s3://lake/PLANTED", "destination": "ml/a"}
        started = user.call("POST", "branches/main/import", {"paths": [source], "commit": {"message": "m"}}).json()
        status = f"branches/main/import?id={started['id']}"
        eventually(lambda: "PLANTED" in user.call("GET", status).text)
        assert "PLANTED" not in create_again(lake, "writer --path ml/").call("GET", status).text
