"""Who may do what, the form of refusals, and where tokens must not appear."""

import json
from urllib.parse import parse_qsl, urlsplit

import pytest
from harness import wait_until
from protocol import ask, first_step, make, must, refusal, send, tree
from servers import MAIN, Up, log

DENIED = 403, "org.apache.hadoop.security.AccessControlException"
INVALID_TOKEN = 403, "org.apache.hadoop.security.token.SecretManager$InvalidToken"


def changes_are_denied(braid, folder, **login):
    """Tries each kind of change on a folder that has the file `a`."""
    for operation, name, parameters in [
        ("CREATE", "b", {}),
        ("APPEND", "a", {}),
        ("MKDIRS", "b", {}),
        ("RENAME", "a", {"destination": f"{folder}/b"}),
        ("TRUNCATE", "a", {"newlength": 0}),
        ("DELETE", "a", {}),
    ]:
        assert refusal(ask(braid, operation, f"{folder}/{name}", **login, **parameters)) == DENIED, operation
    assert tree(braid, folder) == {"a": "a"}


@pytest.mark.parametrize("claim", [{}, {"user.name": "admin"}, {"user.name": "admin", "doas": "admin"}], ids=str)
def test_a_name_alone_is_not_believed(braid, folder, claim):
    make(braid, folder, "a")
    assert refusal(ask(braid, "OPEN", f"{folder}/a", login=claim))[0] in (401, 403)
    assert refusal(ask(braid, "DELETE", f"{folder}/a", login=claim))[0] in (401, 403)
    assert tree(braid, folder) == {"a": "a"}


def test_a_token_has_the_rights_of_its_user(braid, folder):
    make(braid, folder, "a")
    login = {"delegation": braid.create_token(braid.create_user("reader", "reader")), "user.name": "admin"}
    assert must(braid, "OPEN", f"{folder}/a", login=login).text == "a"
    changes_are_denied(braid, folder, login=login)


def test_a_token_ends_with_its_user(braid):
    login = {"delegation": braid.create_token(braid.create_user("leaver", "reader"))}
    must(braid, "GETFILESTATUS", MAIN, login=login)
    braid.run("user", "delete", "leaver", "--yes")
    wait_until("the token has ended", lambda: not ask(braid, "GETFILESTATUS", MAIN, login=login).ok, 20)
    assert refusal(ask(braid, "GETFILESTATUS", MAIN, login=login)) == INVALID_TOKEN


def test_tags_commits_and_protected_branches_are_read_only(braid):
    braid.run("repo", "create", "fixed")
    make(braid, "/fixed/main/data", "a")
    commit = json.loads(braid.run("commit", "braid://fixed/main", "-m", "Add a", "-o", "json"))["id"]
    braid.run("tag", "create", "braid://fixed/v1", "main")
    braid.run("repo", "protect", "fixed", "main")
    for ref in ["v1", commit, "main"]:
        changes_are_denied(braid, f"/fixed/{ref}/data")


@pytest.mark.parametrize(
    ("operation", "parameters"),
    [("CREATESYMLINK", {"destination": f"{MAIN}/b"}), ("CREATESNAPSHOT", {}), ("SETACL", {"aclspec": "user::rwx"})],
)
def test_what_is_not_built_is_refused_by_name(braid, folder, operation, parameters):
    make(braid, folder)
    response = ask(braid, operation, folder, **parameters)
    assert refusal(response) == (400, "java.lang.UnsupportedOperationException")
    assert operation in response.text


def test_no_token_is_in_a_log(only_braid, cluster):
    braid = Up(cluster, "--audit-reads", BRAID_LOG="debug")
    make(braid, MAIN, "a")
    steps = [first_step(braid, operation, f"{MAIN}/a") for operation in ("OPEN", "APPEND")]
    steps.append(first_step(braid, "CREATE", f"{MAIN}/b"))
    secrets = [braid.token]
    for step in steps:
        location = step.headers["Location"]
        assert send(braid, step.request.method, location).ok
        # The longest parameter is the token, or the name of a version.
        secrets.append(max((value for _, value in parse_qsl(urlsplit(location).query)), key=len))
    refusals = [
        ask(braid, "GETFILESTATUS", f"{MAIN}/missing"),
        ask(braid, "UNKNOWN", MAIN),
        ask(braid, "OPEN", f"{MAIN}/a", offset="x"),
        ask(braid, "OPEN", f"{MAIN}/a", login={"delegation": braid.token[:200]}),
    ]
    assert all(refusal(response) for response in refusals)

    wait_until("the change is in the audit log", lambda: "lake" in braid.run("audit", "--path", "b"), 20)
    records = {"audit": braid.run("audit", "-o", "json"), "metrics": send(braid, "GET", f"{braid.url}/metrics").text}
    braid.process.stop()
    records |= {"log": log(braid.process), "errors": "".join(response.text for response in refusals)}
    assert "DEBUG" in records["log"]
    for name, text in records.items():
        for secret in secrets:
            # The middle is secret even if the ends are cut off, or are the same in all tokens.
            middle = len(secret) // 2
            assert secret[max(middle - 16, 0) : middle + 16] not in text, name
