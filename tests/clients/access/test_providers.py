"""The manual's recipes for OIDC providers, each against a mock of the provider."""

import re
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests
from harness import Cluster
from providers import SECRET, Entra, Google, Keycloak, Okta, Provider
from servers import Refused, Server, User

PAGE = Path(__file__).parents[3] / "docs/operations/oidc-providers.md"


def recipe(provider: Provider) -> str:
    sections = PAGE.read_text().split("\n## ")[1:]
    return next(section for section in sections if type(provider).__name__ in section.splitlines()[0])


@contextmanager
def following_recipe(cluster: Cluster, provider: Provider) -> Iterator[Server]:
    http = cluster.address()
    for name in ["client-secret", "device-secret"]:
        (cluster.folder / name).write_text(SECRET)
    options = ",".join(f"{provider.url}?{query}" for query in re.findall(r'^  "\S+?\?(\S+)",$', recipe(provider), re.M))
    options = options.replace("/etc/braid/oidc", str(cluster.folder)).replace("https://braid.example", f"http://{http}")
    with provider, Server(cluster, "--oidc-issuers", options, http=http, BRAID_LOG="debug") as server:
        yield server
    assert SECRET not in server.log.read_text() and "eyJ" not in server.log.read_text()


def browse(server: Server) -> requests.Response:
    return requests.Session().get(f"{server.url}/api/v1/oidc/login?next=/api/v1/user")


@pytest.mark.parametrize(
    ("kind", "person", "job", "stranger"),
    [
        (Keycloak, "ada", "service-account-etl", {"aud": "braid"}),
        (Entra, "ada@example.com", "0b9e5c44", {"roles": []}),
        (Okta, "ada@example.com", "JOB", {"cid": "OTHER"}),
        (Google, "ada@example.com", "JOB", {"sub": "OTHER"}),
    ],
)
def test_people_and_jobs_sign_in(
    cluster: Cluster, kind: type[Provider], person: str, job: str, stranger: dict[str, object]
) -> None:
    provider = kind()
    with following_recipe(cluster, provider) as server:
        server.admin.run("group create ml")
        bindings = re.findall(r"`braid (group bind .*?)`", recipe(provider))
        for line in bindings:
            cluster.command(server.process, server.first_key, *shlex.split(line))

        assert browse(server).json()["user"]["id"] == f"corp:{person}"
        assert f"signed in as corp:{person} " in User(server).run("login")
        assert server.admin.json(f"user show corp:{person}")[0]["groups"] == ([] if kind is Google else ["ml"])
        assert f"signed in as corp:{job} " in User(server).run("login --jwt-file -", provider.token())
        with pytest.raises(Refused, match="sign-in is refused"):
            User(server).run("login --jwt-file -", provider.token(**stranger))


@pytest.mark.parametrize(
    ("kind", "person", "info", "said"),
    [
        (Okta, {}, {"sub": "another"}, "another 'sub'"),
        (Okta, {}, {"email_verified": False}, "not verified"),
        (Keycloak, {"azp": "another"}, {}, "another client"),
        (Entra, {"groups": None, "hasgroups": True}, {}, "left the claim"),
        (Google, {"hd": None}, {}, "claim 'hd'"),
    ],
)
def test_a_person_is_refused_by_the_cause(
    cluster: Cluster, kind: type[Provider], person: dict[str, object], info: dict[str, object], said: str
) -> None:
    provider = kind()
    provider.person, provider.info = provider.person | person, provider.info | info
    with following_recipe(cluster, provider) as server:
        refused = browse(server)
        assert refused.status_code == 401 and said in refused.text


def test_the_reason_of_the_issuer_is_shown_and_logged(cluster: Cluster) -> None:
    provider = Keycloak()
    with following_recipe(cluster, provider) as server:
        provider.objection = "no browsers today"
        assert provider.objection in browse(server).text
        provider.objection = "no devices today"
        with pytest.raises(Refused, match=provider.objection):
            User(server).run("login")
    assert "no browsers today" in server.log.read_text() and "no devices today" in server.log.read_text()
