"""What the admin of a repository can do, what a new user can do, and what the audit log tells."""

import json
from pathlib import Path

import lakefs_sdk
import pytest
import requests
from botocore.exceptions import ClientError
from servers import Refused, Server, User


@pytest.fixture
def admin(server: Server) -> User:
    for name in ["lake", "other"]:
        server.admin.run(f"repo create {name}")
    return server.admin


def warnings(user: User, line: str, stdin: str = "") -> str:
    process = user.start(line)
    _, errors = process.communicate(stdin, timeout=120)
    assert process.returncode == 0, errors
    return errors


def test_the_admin_of_a_repository_runs_it_and_nothing_else(server: Server, admin: User) -> None:
    lead, member = server.create_user("lead", "admin --repo lake"), server.create_user("member", "writer --repo other")
    lead.run("grant writer --user member --repo lake --path ml/")
    for repository in ["lake", "other"]:
        member.run(f"put - braid://{repository}/main/ml/{repository}", "1")
    listed = [(grant["user"], grant["role"]) for grant in lead.json("grants --repo lake")]
    assert listed == [("lead", "admin"), ("member", "writer")]
    records = lead.run("audit --repo lake")
    assert "ml/lake" in records and "user 'member': role writer" in records and "other" not in records

    for line in [
        "grant reader --user member --repo other",
        "grant reader --user member --repo lake*",
        "grant admin --user lead",
        "revoke writer --user member --repo other",
        "grants",
        "grants --repo other",
        "audit",
        "audit --repo other",
        "user suspend member",
        "token list --user member",
    ]:
        with pytest.raises(Refused, match="lacks the permission"):
            lead.run(line)
    lead.run("revoke writer --user member --repo lake --path ml/")
    with pytest.raises(Refused, match="lacks the permission"):
        member.run("cat braid://lake/main/ml/lake")


def test_rules_that_may_not_do_what_was_meant_are_warned_of(admin: User) -> None:
    assert "no repository 'laek'" in warnings(admin, "user create ada --role reader --repo laek")
    assert not warnings(admin, "grant writer --user ada --repo lake")
    deny = {"effect": "deny", "action": ["fs:*"], "resource": "arn:lakefs:fs:::repository/lake"}
    for verb in ["create", "update"]:
        assert "warning" in warnings(admin, f"policy {verb} p -", json.dumps({"statement": [deny]}))


def test_roles_and_checks_end_with_their_repository(server: Server, admin: User) -> None:
    lead = server.create_user("lead", "admin --repo lake")
    lead.run("check set lake -", "checks: [{name: by-lead, branches: [main], type: approvals, users: [lead]}]")
    lead.run("repo delete lake --yes")
    admin.run("repo create lake")
    assert not admin.json("grants --repo lake") and "by-lead" not in admin.run("check get lake")
    with pytest.raises(Refused, match="lacks the permission"):
        lead.run("ls braid://lake/main/")


def test_a_new_user_has_no_permissions(admin: User) -> None:
    admin.run("user create by-command")
    admin.lakefs().sdk_client.auth_api.create_user(lakefs_sdk.UserCreation(id="by-sdk"))
    for name in ["by-command", "by-sdk"]:
        with pytest.raises(Refused, match="no role or policy allows it"):
            admin.run(f"can-i ReadRepository lake --user {name}")


@pytest.mark.parametrize(
    ("line", "result"), [("repo protect lake main", "protected_branch"), ("repo read-only lake", "read_only")]
)
def test_a_refused_upload_is_recorded_by_every_protocol(admin: User, tmp_path: Path, line: str, result: str) -> None:
    admin.run(line)
    (tmp_path / "file").write_text("data")
    with pytest.raises(Refused):
        admin.run(f"put {tmp_path / 'file'} braid://lake/main/grpc")
    s3, rest = admin.s3(), "/api/v1/repositories/lake/branches/main"
    with pytest.raises(ClientError):
        s3.put_object(Bucket="lake", Key="main/s3", Body="data")
    with pytest.raises(ClientError):
        s3.create_multipart_upload(Bucket="lake", Key="main/parts")
    for method, path in [
        ("POST", f"{rest}/objects?path=rest"),
        ("GET", f"{rest}/staging/backing?path=presigned&presign=true"),
        ("PUT", "/webhdfs/v1/lake/main/webhdfs?op=CREATE"),
    ]:
        with requests.Session() as session:
            session.auth, session.headers["Content-Type"] = (admin.key, admin.secret), "application/octet-stream"
            assert session.request(method, admin.server.url + path, data="data").status_code == 403, path
    recorded = {(record["path"], record["result"]) for record in admin.json("audit --refused --user admin")}
    assert recorded == {(path, result) for path in ["grpc", "s3", "parts", "rest", "presigned", "webhdfs"]}


def test_records_have_new_values_new_ids_and_the_token(server: Server, admin: User) -> None:
    for line, detail in [
        ("repo read-only lake", "read-only"),
        ("repo read-only lake --off", "writable"),
        ("repo protect lake release-*", '{"patterns":["release-*"]}'),
        ("gc rules lake --days 14", '"default_days":14'),
    ]:
        admin.run(line)
        assert detail in admin.json("audit --limit 1")[0]["detail"], line
    [key] = admin.json("user key create admin")
    assert key["access_key_id"] in admin.json("audit --limit 1")[0]["detail"]
    [made] = admin.json("token writer --repo lake")
    assert made["id"] in admin.json("audit --limit 1")[0]["detail"]
    User(server, BRAID_TOKEN=made["token"]).run("put - braid://lake/main/a", "1")
    assert [record["token_id"] for record in admin.json("audit --action WriteObject")] == [made["id"]]


def test_a_failed_check_is_a_refusal(admin: User) -> None:
    admin.run("put - braid://lake/main/raw/a", "1")
    admin.run("commit braid://lake/main -m first")
    check = {"name": "only-grows", "branches": ["main"], "type": "append_only", "paths": ["raw/"]}
    admin.run("check set lake -", json.dumps({"checks": [check]}))
    admin.run("rm braid://lake/main/raw/a")
    with pytest.raises(Refused, match="only-grows"):
        admin.run("commit braid://lake/main -m second")
    [record] = admin.json("audit --refused --action CreateCommit")
    run = admin.json("check list lake")[0]["id"]
    assert (record["action"], record["detail"]) == ("braid:CommitBranch", f"the checks failed in the run {run}")
