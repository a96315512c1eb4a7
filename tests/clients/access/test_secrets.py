"""Secrets are in no log, trace, event or audit record."""

import base64
import contextlib

import pytest
import requests
from botocore.exceptions import ClientError
from servers import Refused, Server, User, eventually

WRONG = "planted" * 6


def test_planted_secrets_are_found_nowhere(cluster, receiver):
    traces = {"OTEL_EXPORTER_OTLP_ENDPOINT": f"http://{receiver.host}", "OTEL_EXPORTER_OTLP_PROTOCOL": "http/protobuf"}
    with Server(cluster, "--audit-reads", "--webhook-hosts", receiver.host, BRAID_LOG="trace", **traces) as server:
        admin, api = server.admin, f"{server.url}/api/v1"
        admin.run("repo create lake")
        signing = admin.run(f"webhook create lake hook http://{receiver.host}/hook").strip()
        user = server.create_user("ada", "writer --repo lake")
        [job] = user.json("token writer --repo lake")
        session = requests.post(f"{api}/auth/login", json={"access_key_id": user.key, "secret_access_key": user.secret})
        assert requests.get(f"{api}/user", cookies=session.cookies).ok
        User(server, BRAID_TOKEN=job["token"]).run("put - braid://lake/main/a", "1")
        s3 = user.s3(**{f"aws_{name}": job[name] for name in ["access_key_id", "secret_access_key", "session_token"]})
        s3.put_object(Bucket="lake", Key="main/b", Body="2")
        url = s3.generate_presigned_url("get_object", {"Bucket": "lake", "Key": "main/b"})
        assert requests.get(url).ok
        for wrong in [
            server.with_key(user.key, WRONG),
            server.with_key(user.secret, user.key),
            User(server, BRAID_TOKEN=WRONG),
        ]:
            with pytest.raises(Refused):
                wrong.run("repo list")
            with contextlib.suppress(ClientError):
                wrong.s3(aws_access_key_id=wrong.key or WRONG, aws_secret_access_key=WRONG).list_buckets()
        requests.post(f"{api}/auth/jwt/login", json={"token": WRONG})
        eventually(lambda: b"main/b" in b"".join(receiver.bodies.get("/hook", [])))
        places = {
            "audit": admin.run("audit -o json"),
            "feed": admin.run("watch lake --from earliest --until-now -o json"),
        }
    places.update(
        {path: b"".join(bodies).decode("latin-1") for path, bodies in receiver.bodies.items()},
        log=server.log.read_text(),
    )
    assert len(places) == 5 and all("ada" in text for name, text in places.items() if name != "/v1/traces")

    secrets = [
        admin.secret,
        user.secret,
        WRONG,
        signing,
        session.json()["token"],
        url.partition("X-Amz-Signature=")[2][:64],
    ]
    secrets += [job[name] for name in ["token", "secret_access_key", "session_token"]]
    secrets += [
        (server.data / "master.key").read_text().strip(),
        base64.b64encode(f"{user.key}:{user.secret}".encode()).decode(),
    ]
    found = [
        (name, line[:300])
        for name, text in places.items()
        for line in text.splitlines()
        if any(map(line.count, secrets))
    ]
    assert not found


def test_a_webhook_ends_with_the_right_of_its_author(cluster, receiver):
    with Server(cluster, "--webhook-hosts", receiver.host) as server:
        admin, author = server.admin, server.create_user("ada", "maintainer --repo lake")
        admin.run("repo create lake")
        author.run(f"webhook create lake hook http://{receiver.host}/hook")
        admin.run("put - braid://lake/main/before", "1")
        eventually(lambda: receiver.bodies)
        admin.run("revoke maintainer --user ada --repo lake")
        admin.run("put - braid://lake/main/after", "1")
        eventually(lambda: "lacks the permission" in admin.run("webhook list lake"))
    assert b"main/after" not in b"".join(receiver.bodies["/hook"])
