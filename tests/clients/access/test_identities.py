"""Which user a token is, and which groups its claims reach."""

import json
import time
from collections.abc import Iterator

import pytest
import requests
from harness import Cluster
from providers import Provider
from servers import Refused, Server, User


@pytest.fixture
def corp() -> Iterator[Provider]:
    with Provider() as provider:
        yield provider


def setting(name: str, provider: Provider) -> str:
    return f"{provider.url}?name={name}&audience=braid&username-claim=email&groups-claim=groups"


@pytest.fixture
def server(cluster: Cluster, corp: Provider) -> Iterator[Server]:
    with Server(cluster, "--oidc-issuers", setting("corp", corp)) as server:
        for line in ["repo create lake", "group create ml", "grant reader --group ml --repo lake"]:
            server.admin.run(line)
        yield server


def sign_in(server: Server, token: str) -> User:
    answer = requests.post(f"{server.url}/api/v1/auth/jwt/login", json={"token": token})
    if not answer.ok:
        raise Refused(answer.text)
    return User(server, BRAID_TOKEN=answer.json()["token"])


def groups(server: Server, user: str) -> list[str]:
    return server.admin.json(f"user show {user}")[0]["groups"]


def test_a_built_in_group_needs_a_binding_and_the_audit_log_tells_its_members(server: Server, corp: Provider) -> None:
    token = corp.token(email="ada", groups=["Developers", "/Admins", "/teams/data"])
    sign_in(server, token)
    assert groups(server, "corp:ada") == []
    server.admin.run("group bind Developers --issuer corp --claim /teams/data")
    assert server.admin.json("group show Developers")[0]["bindings"] == [{"issuer": "corp", "claim": "/teams/data"}]
    ada = sign_in(server, token)
    ada.run("put - braid://lake/main/a", "data")
    for line in ["group bind Admins --issuer corp --claim /Admins", "user unbind corp:ada"]:
        with pytest.raises(Refused, match="lacks"):
            ada.run(line)

    server.admin.run("group unbind Developers --issuer corp --claim /teams/data")
    with pytest.raises(Refused, match="lacks"):
        ada.run("put - braid://lake/main/b", "data")
    for action, detail in [("AddGroupMember", "by the claim '/teams/data'"), ("RemoveGroupMember", "no bound claim")]:
        records = server.admin.json(f"audit --action {action}")
        assert any("corp:ada" in record["detail"] and detail in record["detail"] for record in records)


def test_the_first_issuer_is_that_of_the_first_start(cluster: Cluster, corp: Provider) -> None:
    with Provider() as partner:
        settings = [setting("corp", corp), setting("partner", partner)]
        with Server(cluster, "--oidc-issuers", ",".join(settings)) as earlier:
            earlier.admin.run("group create ml")
        with Server(cluster, "--oidc-issuers", ",".join(reversed(settings)), like=earlier) as server:
            for provider in [partner, corp]:
                sign_in(server, provider.token(email="ada", groups=["ml"]))
            assert (groups(server, "corp:ada"), groups(server, "partner:ada")) == (["ml"], [])


def test_a_user_keeps_its_name_and_is_moved_only_by_an_administrator(server: Server, corp: Provider) -> None:
    def name(sub: str, email: str) -> str:
        return sign_in(server, corp.token(sub=sub, email=email)).json("whoami")[0]["user"]

    assert name("1", "ada") == name("1", "Ada") == name("1", "lovelace") == "corp:ada"
    with pytest.raises(Refused, match="braid user unbind"):
        name("2", "ada")
    server.admin.run("user unbind corp:ada")
    assert (name("2", "ada"), name("3", "countess")) == ("corp:ada", "corp:countess")
    server.admin.run("user rebind corp:ada --from corp:countess --yes")
    assert name("3", "countess") == "corp:ada"


def test_the_iceberg_catalog_takes_the_token_of_an_issuer_as_bearer(server: Server, corp: Provider) -> None:
    def namespaces(token: str) -> requests.Response:
        headers, url = {"Authorization": f"Bearer {token}"}, f"{server.url}/iceberg/v1"
        config = requests.get(f"{url}/config", params={"warehouse": "lake/main"}, headers=headers)
        if not config.ok:
            return config
        return requests.get(f"{url}/{config.json()['overrides']['prefix']}/namespaces", headers=headers)

    token = corp.token(email="spark", groups=["ml"])
    assert namespaces(token).json()["namespaces"] == []
    for wrong in [corp.token(email="spark", aud="other"), corp.token(email="spark", exp=1), token[:-8] + "A" * 8]:
        assert namespaces(wrong).status_code == 401
    server.admin.run("group unbind ml --issuer corp --claim ml")
    assert namespaces(token).status_code == 403


@pytest.mark.parametrize("is_bearer", [True, False])
def test_a_token_without_the_groups_claim_ends_allows_and_keeps_denies(
    server: Server, corp: Provider, is_bearer: bool
) -> None:
    issued = int(time.time())

    def ada(**claims: object) -> User:
        token = corp.token(email="ada", iat=issued, **claims)
        return User(server, BRAID_TOKEN=token) if is_bearer else sign_in(server, token)

    objects = "arn:lakefs:fs:::repository/lake/object/"
    statements = [
        {"effect": effect, "action": ["fs:ReadObject"], "resource": objects + path}
        for effect, path in [("allow", "*"), ("deny", "own/secret")]
    ]
    server.admin.run("policy create limits -", json.dumps({"statement": statements}))
    server.admin.run("policy attach limits --group ml")
    server.admin.run("user create corp:ada --role reader --repo lake --path own/")
    for path in ["shared", "own/open", "own/secret"]:
        server.admin.run(f"put - braid://lake/main/{path}", "data")

    for settle in [
        lambda: ada(groups=[]).run("repo list"),
        lambda: server.admin.run("group remove ml corp:ada"),
        lambda: server.admin.run("group delete ml --yes"),
    ]:
        ada(groups=["ml"]).run("cat braid://lake/main/shared")
        ada().run("cat braid://lake/main/own/open")
        assert groups(server, "corp:ada") == []
        for path, reason in [("shared", "lacks"), ("own/secret", "kept from the group 'ml'")]:
            with pytest.raises(Refused, match=reason):
                ada().run(f"cat braid://lake/main/{path}")
        settle()
        ada().run("cat braid://lake/main/own/secret")
