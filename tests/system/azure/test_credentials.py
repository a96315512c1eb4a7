"""Each kind of credentials, and what `braid storage check` says of wrong ones."""

import base64
import http.server
import json
import random
import ssl
import threading
import time
import urllib.request

import pytest
from azure_lake import Lake, attempt
from harness import BUCKET, LOOPBACK
from harness.azurite import ACCOUNT, account_sas, start_azurite, start_emulator

CHECK = ["storage", "check", f"az://{BUCKET}/checked"]
WITHOUT_KEY = {"AZURE_STORAGE_ACCOUNT_KEY": None}


@pytest.fixture(scope="module")
def azure(module_cluster):
    start_azurite(module_cluster)
    return module_cluster


@pytest.fixture(scope="module")
def relayed(azure):
    variables = {"AZURE_STORAGE_SAS_TOKEN": account_sas(), "BRAID_AZURE_CREDENTIALS": "sas"}
    lake = Lake(azure, azure.up("--no-presign", "--new-installation", variables=variables))
    lake.run("repo", "create", "relayed")
    return lake


def test_the_check_passes_with_a_key(azure):
    code, said = attempt(azure, *CHECK)
    assert code == 0 and "ok       sign URLs" in said and "remnant" not in said, said


@pytest.mark.parametrize(
    ("arguments", "variables", "reason"),
    [
        (CHECK, {"AZURE_STORAGE_ACCOUNT_KEY": "d3Jvbmc="}, "check that the credentials are this account's"),
        (CHECK, {"AZURE_STORAGE_ACCOUNT_KEY": "?"}, "not in Base64"),
        (CHECK, WITHOUT_KEY, "Azure needs credentials"),
        (CHECK, {"AZURE_STORAGE_ACCOUNT_NAME": None}, "must name a storage account"),
        (["storage", "check", "az://absent"], {}, "there is no such container"),
        ([*CHECK, "--s3-checksums", "always"], {}, "--s3-checksums does not apply"),
        (CHECK, WITHOUT_KEY | {"AZURE_STORAGE_SAS_TOKEN": account_sas("rl")}, "missing  write an object"),
    ],
)
def test_what_is_wrong_is_named(azure, arguments, variables, reason):
    code, said = attempt(azure, *arguments, **variables)
    assert code != 0 and reason in said, said


def test_with_a_sas_data_goes_through_the_gateway(azure):
    variables = {"AZURE_STORAGE_SAS_TOKEN": account_sas(), "BRAID_AZURE_CREDENTIALS": "sas"}
    code, said = attempt(azure, *CHECK, **variables)
    assert code == 0 and "sign no URLs" in said, said
    lake = Lake(azure, azure.up(variables=variables))
    lake.run("repo", "create", "shop")
    lake.gateway.put_object(Bucket="shop", Key="main/a", Body=b"." * 50_000)
    lake.run("commit", "braid://shop/main", "-m", "Add a file")
    assert lake.gateway.get_object(Bucket="shop", Key="main/a")["Body"].read() == b"." * 50_000
    lake.run("repo", "create", "copies")
    lake.gateway.copy_object(Bucket="copies", Key="main/a", CopySource="shop/main/a")
    assert "x-ms-copy-source" not in lake.blobs.send("HEAD", lake.stat("copies", "a")["physical_address"]).headers
    assert not lake.http("GET", "/api/v1/config").json()["storage_config"]["pre_sign_support"]
    code, said = lake.attempt("cat", "braid://shop/main/a")
    assert code != 0 and "only a SAS" in said and "sig=" not in said, said


@pytest.mark.parametrize("size", [50_000, 9 << 20, 65 << 20])
def test_with_a_sas_and_no_presign_the_command_line_moves_data(relayed, size):
    data = random.Random(size).randbytes(size)
    relayed.put(f"braid://relayed/main/{size}", data)
    assert relayed.get(f"braid://relayed/main/{size}") == data


class Issuer(http.server.BaseHTTPRequestHandler):
    """Stands in for Entra ID and for a machine's endpoint. Azurite checks a token's claims, and not its signature."""

    def answer(self):
        self.rfile.read(int(self.headers.get("content-length", 0)))
        now = int(time.time())
        claims = {"aud": "https://storage.azure.com", "iss": "https://sts.windows.net/tenant/", "oid": "o", "tid": "t"}
        claims |= {"iat": now - 60, "nbf": now - 60, "exp": now + 3600}
        parts = [json.dumps(part).encode() for part in ({"alg": "RS256", "typ": "JWT"}, claims, "unsigned")]
        token = ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in parts)
        body = json.dumps({"access_token": token, "expires_in": 3600, "expires_on": str(now + 3600)}).encode()
        self.send_response_only(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = answer


@pytest.fixture
def issuer():
    with http.server.ThreadingHTTPServer((LOOPBACK, 0), Issuer) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://{LOOPBACK}:{server.server_port}"
        server.shutdown()


def test_an_identity_signs_urls_with_a_delegation_key(cluster, issuer):
    certificate, key, address = cluster.folder / "azurite.pem", cluster.folder / "azurite.key", cluster.address()
    command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=azurite", "-days", "1"]
    command += ["-addext", f"subjectAltName=IP:{LOOPBACK}", "-addext", "basicConstraints=critical,CA:FALSE"]
    cluster.execute([*command, "-out", str(certificate), "-keyout", str(key)])
    # Azurite asks itself for the source of a copy.
    cluster.variables["NODE_EXTRA_CA_CERTS"] = str(certificate)
    start_emulator(cluster, address, ["--oauth", "basic", "--cert", str(certificate), "--key", str(key)])
    endpoint = f"https://{address}/{ACCOUNT}"
    tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=certificate))
    create = urllib.request.Request(f"{endpoint}/{BUCKET}?restype=container&{account_sas()}", method="PUT")
    urllib.request.build_opener(urllib.request.ProxyHandler({}), tls).open(create).close()

    (cluster.folder / "token").write_text("federated")
    cluster.variables |= {"SSL_CERT_FILE": str(certificate), "BRAID_AZURE_ENDPOINT": endpoint}
    workload = {"AZURE_FEDERATED_TOKEN_FILE": "token", "AZURE_AUTHORITY_HOST": issuer}
    workload |= {"AZURE_TENANT_ID": "tenant", "AZURE_CLIENT_ID": "client"}
    managed = {"BRAID_AZURE_CREDENTIALS": "managed-identity", "BRAID_AZURE_IDENTITY_ENDPOINT": f"{issuer}/token"}
    for variables in (workload, managed):
        code, said = attempt(cluster, "storage", "check", f"az://{BUCKET}@{ACCOUNT}/checked", **variables)
        assert code == 0 and "ok       sign URLs" in said, said
