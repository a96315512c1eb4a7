"""Sessions and tokens end when they are revoked, and all credentials when their user is suspended."""

import hashlib
import json
from collections.abc import Callable, Iterator
from http.server import ThreadingHTTPServer

import pytest
import requests
from botocore.exceptions import ClientError
from harness import Cluster
from providers import Provider
from servers import Refused, Server, User, eventually

Probes = dict[str, Callable[[], bool]]

S3_KEYS = ["access_key_id", "secret_access_key", "session_token"]


@pytest.fixture
def corp() -> Iterator[Provider]:
    with Provider() as provider:
        yield provider


@pytest.fixture
def server(cluster: Cluster, corp: Provider) -> Iterator[Server]:
    with Server(cluster, "--oidc-issuers", f"{corp.url}?name=corp&audience=braid") as server:
        server.admin.run("repo create lake")
        server.admin.run("put - braid://lake/main/a", "1")
        yield server


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


def session_of(user: User) -> str:
    key = {"access_key_id": user.key, "secret_access_key": user.secret}
    return requests.post(f"{user.server.url}/api/v1/auth/login", json=key).json()["token"]


def works(call: Callable[..., object], *arguments: object, **options: object) -> bool:
    try:
        call(*arguments, **options)
    except (Refused, ClientError):
        return False
    return True


def probes_of_bearer(server: Server, token: str) -> Probes:
    def get(path: str) -> Callable[[], bool]:
        return lambda: requests.get(server.url + path, headers=bearer(token)).ok

    return {
        "grpc": lambda: works(User(server, BRAID_TOKEN=token).run, "cat braid://lake/main/a"),
        "rest": get("/api/v1/repositories/lake"),
        "webhdfs": get("/webhdfs/v1/lake/main/a?op=GETFILESTATUS"),
        "iceberg": get("/iceberg/v1/lake/main/namespaces"),
    }


def probes_of_job(server: Server, made: dict[str, str]) -> Probes:
    """Returns a request by each protocol, and one with the keys of a table that the job has created."""
    url, headers = f"{server.url}/iceberg/v1/lake/main/namespaces", bearer(made["token"])
    requests.post(url, json={"namespace": ["db"]}, headers=headers).raise_for_status()
    schema = {"type": "struct", "fields": [{"id": 1, "name": "n", "required": False, "type": "long"}]}
    table = requests.post(f"{url}/db/tables", json={"name": "t", "schema": schema}, headers=headers).json()
    bucket, key = table["metadata-location"].removeprefix("s3://").split("/", 1)
    of_table = server.admin.s3(**{f"aws_{name}": table["config"]["s3." + name.replace("_", "-")] for name in S3_KEYS})
    s3 = server.admin.s3(**{f"aws_{name}": made[name] for name in S3_KEYS})
    return probes_of_bearer(server, made["token"]) | {
        "s3": lambda: works(s3.head_object, Bucket="lake", Key="main/a"),
        "table": lambda: works(of_table.head_object, Bucket=bucket, Key=key),
    }


def working(probes: Probes) -> set[str]:
    return {name for name, probe in probes.items() if probe()}


@pytest.mark.parametrize(
    "line", ["token revoke JOB --user ada", "token revoke SESSION --user ada", "token revoke --all --user ada"]
)
def test_a_revocation_ends_what_was_made_from_the_token_on_every_protocol(server: Server, line: str) -> None:
    ada = server.create_user("ada", "writer --repo lake")
    signed_in = User(server, BRAID_TOKEN=session_of(ada))
    [made] = signed_in.json("token writer --repo lake")
    probes = probes_of_job(server, made)
    assert working(probes) == set(probes)
    job, session = sorted(signed_in.json("token list"), key=lambda token: token["current"])
    assert (job["id"], job["parent_id"], session["access_key_id"]) == (made["id"], session["id"], ada.key)

    server.admin.run(line.replace("JOB", job["id"]).replace("SESSION", session["id"]))
    assert not working(probes)
    assert [token["id"] for token in ada.json("token list")] == ([session["id"]] if "JOB" in line else [])
    assert works(signed_in.run, "whoami") == ("JOB" in line)


def test_signing_out_ends_a_copy_of_the_session_and_no_other(server: Server, corp: Provider) -> None:
    person = User(server)
    person.run("login --jwt-file -", corp.token(sub="ada"))
    [file] = (server.folder / ".config/braid/sessions").iterdir()
    copy = User(server, BRAID_TOKEN=file.read_text())
    traded = requests.post(f"{server.url}/api/v1/auth/jwt/login", json={"token": corp.token(sub="ada")})
    other = User(server, BRAID_TOKEN=traded.json()["token"])
    assert len(copy.json("token list")) == 2
    person.run("logout")
    with pytest.raises(Refused, match="signed out"):
        copy.run("whoami")
    assert [token["current"] for token in other.json("token list")] == [True]
    assert "login.sign_out" in [record["operation"] for record in server.admin.json("audit --user corp:ada")]


def test_a_suspended_user_is_refused_until_it_is_resumed(server: Server, corp: Provider) -> None:
    ada = server.create_user("ada", "reader --repo lake")
    server.admin.run("user create corp:bo --role reader --repo lake")
    probes = probes_of_bearer(server, corp.token(sub="bo")) | {
        "key": lambda: works(ada.run, "cat braid://lake/main/a"),
        "s3": lambda: works(ada.s3().head_object, Bucket="lake", Key="main/a"),
        "login": lambda: works(User(server).run, "login --print --jwt-file -", corp.token(sub="bo")),
    }
    session = probes_of_bearer(server, session_of(ada))
    assert working(probes) == set(probes) and working(session) == set(session)
    for name in ["ada", "corp:bo"]:
        server.admin.run(f"user suspend {name}")
    assert not working(probes) and not working(session)
    assert [user["name"] for user in server.admin.json("user list") if user.get("suspended")] == ["ada", "corp:bo"]
    with pytest.raises(Refused, match="last administrator"):
        server.admin.run("user suspend admin")

    for name in ["ada", "corp:bo"]:
        server.admin.run(f"user resume {name}")
    assert working(probes) == set(probes) and not working(session)


def test_the_webhook_of_a_suspended_user_sends_nothing_and_is_not_given_up(
    cluster: Cluster,
    receiver: ThreadingHTTPServer,
) -> None:
    with Server(cluster, "--webhook-hosts", receiver.host) as server:
        server.admin.run("repo create lake")
        server.create_user("ada", "maintainer --repo lake").run(f"webhook create lake hook http://{receiver.host}/hook")
        server.admin.run("user suspend ada")
        server.admin.run("put - braid://lake/main/secret", "1")
        eventually(lambda: "is suspended" in json.dumps(server.admin.json("webhook list lake")))
        assert "stopped, because" not in server.admin.run("webhook list lake")
        assert b"secret" not in b"".join(receiver.bodies.get("/hook", []))


@pytest.mark.parametrize("is_login", [False, True])
def test_a_watch_outlasts_the_token_that_its_file_had_at_first(server: Server, is_login: bool) -> None:
    file = server.folder / ".config/braid/sessions" / hashlib.md5(server.grpc.encode()).hexdigest()
    file.parent.mkdir(parents=True, exist_ok=True)
    ada, bob = (server.create_user(name, "reader --repo lake") for name in ("ada", "bob"))
    file.write_text(old := session_of(ada))
    with User(server).watch("" if is_login else f"--token-file {file}") as sees:
        assert sees("first")
        file.write_text(session_of(bob))
        server.admin.run("token revoke --all --user ada")
        eventually(lambda: not works(User(server, BRAID_TOKEN=old).run, "whoami"))
        assert sees("renewed")
        server.admin.run("token revoke --all --user bob")
        eventually(lambda: not works(User(server).run, "whoami"))
        assert not sees("revoked")
