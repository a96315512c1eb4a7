"""Sign-in at npm's oidc-provider."""

import html
import os
import re
from urllib.parse import urljoin

import harness
import pytest
import requests
from servers import Refused, Server, User, eventually

pytestmark = pytest.mark.skipif("OIDC_PROVIDER" not in os.environ, reason="there is no npm")


class Issuer(harness.Issuer):
    def token(self, audience="urn:braid"):
        form = {"grant_type": "client_credentials", "resource": audience}
        return requests.post(f"{self.url}/token", form, auth=("ci", "ci")).json()["access_token"]


@pytest.fixture
def issuer(cluster):
    return Issuer(cluster)


@pytest.fixture
def server(cluster, issuer):
    setting = f"{issuer.setting}&audience=urn:braid"
    with Server(cluster, "--oidc-issuers", setting, http=issuer.server_http, BRAID_LOG="debug") as server:
        for line in ["repo create lake", "repo create other", "group create ml", "grant reader --group ml --repo lake"]:
            server.admin.run(line)
        yield server
    assert issuer.client_secret not in server.log.read_text() and "eyJ" not in server.log.read_text()


def sign_in(browser, url):
    """Submits each page's first form, as the user ada."""
    page = browser.get(url)
    while form := re.search(r'<form[^>]* action="([^"]*)"(.*?)</form>', page.text, re.DOTALL):
        fields = dict(re.findall(r'<input type="hidden" name="([^"]*)" value="([^"]*)"', form[2]))
        page = browser.post(urljoin(page.url, html.unescape(form[1])), {**fields, "login": "ada", "password": "any"})
    return page


def trade(server, token):
    return requests.post(f"{server.url}/api/v1/auth/jwt/login", json={"token": token})


def test_a_job_trades_its_token(server, issuer):
    job = User(server)
    assert "signed in as corp:ci" in job.run("login --jwt-file -", issuer.token())
    assert [repository["name"] for repository in job.json("repo list")] == ["lake"]
    job.run("logout")
    with pytest.raises(Refused, match="no access key"):
        job.run("repo list")
    ours = trade(server, issuer.token()).json()["token"]
    for wrong, cause in [
        (issuer.token("urn:other"), "audience"),
        (issuer.token()[:-8] + "A" * 8, "signature"),
        (ours, "token"),
    ]:
        refused = trade(server, wrong)
        assert refused.status_code == 401 and cause in refused.text


def test_a_client_of_the_iceberg_catalog_trades_its_token(server, issuer):
    def exchange(token):
        form = {"grant_type": "urn:ietf:params:oauth:grant-type:token-exchange", "subject_token": token}
        return requests.post(f"{server.url}/iceberg/v1/oauth/tokens", form)

    with requests.Session() as client:
        client.headers["Authorization"] = f"Bearer {exchange(issuer.token()).json()['access_token']}"
        config = client.get(f"{server.url}/iceberg/v1/config", params={"warehouse": "lake/main"}).json()
        namespaces = f"{server.url}/iceberg/v1/{config['overrides']['prefix']}/namespaces"
        assert client.get(namespaces).json()["namespaces"] == []
        assert client.post(namespaces, json={"namespace": ["sales"]}).status_code == 403
    refused = exchange(issuer.token("urn:other"))
    assert refused.status_code == 401 and "audience" in refused.text


def test_a_person_signs_in_by_the_device_flow(server):
    person = User(server)
    login = person.start("login")
    url = next(found[0] for line in login.stderr if (found := re.search(r"http://\S+", line)))
    assert "Success" in sign_in(requests.Session(), url).text
    assert "signed in as corp:ada" in login.communicate(timeout=60)[0]
    assert person.run("can-i ReadObject lake/main/a").startswith("yes")
    assert server.admin.json("user show corp:ada")[0]["groups"] == ["ml"]


def test_a_browser_signs_in_by_the_code_flow(server):
    login, browser = f"{server.url}/api/v1/oidc/login", requests.Session()
    page = sign_in(browser, f"{login}?next=/api/v1/user")
    assert page.json()["user"]["id"] == "corp:ada"
    callback = page.history[-1].url
    assert (
        "/oidc/callback" in callback and requests.get(callback).status_code == browser.get(callback).status_code == 401
    )
    assert requests.get(f"{login}?next=//127.0.0.1:1/", allow_redirects=False).status_code == 400


def test_an_issuer_that_is_down_is_named_and_its_new_key_is_found(server, issuer):
    old = issuer.token()
    issuer.stop()
    refused = trade(server, old)
    assert refused.status_code == 503 and issuer.url in refused.text
    for _ in range(2):
        issuer.start()
        new = issuer.token()
        eventually(lambda new=new: trade(server, new).ok, 60)
        assert trade(server, old).status_code == 401
        issuer.stop()
        old = new
