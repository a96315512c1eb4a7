"""Where settings come from, and TLS."""

import base64
import subprocess

import pytest

import braid


def test_a_token_file_is_read_for_each_call(tmp_path):
    (tmp_path / "token").write_text("old")
    settings = braid.Client(token_file=tmp_path / "token")._connection.settings
    (tmp_path / "token").write_text("new")
    assert settings.authorization() == "Bearer new"


def test_a_secret_as_an_argument_goes_before_variables(monkeypatch):
    monkeypatch.setenv("BRAID_TOKEN", "variable")
    settings = braid.Client(access_key_id="id", secret_access_key="secret")._connection.settings
    assert settings.authorization() == "Basic " + base64.b64encode(b"id:secret").decode()


def test_a_missing_file_of_authorities_is_named():
    with pytest.raises(braid.InvalidArgumentError, match="cannot read 'missing'"):
        braid.Client(ca_file="missing")


def certificate(folder, name):
    """Returns the files of a certificate and its key. The one named `ca` signs the others."""
    files = str(folder / f"{name}.pem"), str(folder / f"{name}.key")
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    command += ["-subj", f"/CN={name}", "-out", files[0], "-keyout", files[1]]
    if name == "ca":
        command += ["-addext", "keyUsage=keyCertSign"]
    else:
        command += ["-CA", folder / "ca.pem", "-CAkey", folder / "ca.key"]
        command += ["-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1"]
    subprocess.run(command, check=True, capture_output=True)
    return files


def test_tls_on_both_ports_with_a_key_or_a_certificate(cluster, tmp_path):
    (authority, _), (chain, private), job = (certificate(tmp_path, name) for name in ("ca", "server", "job"))
    options = ["--tls-cert", chain, "--tls-key", private, "--http-tls-cert", chain, "--http-tls-key", private]
    node = cluster.up(*options, "--client-ca", authority)
    key, endpoint = node.first_key(), f"https://{node.grpc}"
    admin = {"access_key_id": key.id, "secret_access_key": key.secret}

    main = braid.Client(endpoint, ca_file=authority, **admin).create_repository("lake").branch("main")
    main.write("a", b"encrypted")
    assert main.url("a").url.startswith("https://") and main.read("a") == b"encrypted"
    with pytest.raises(braid.PermissionDeniedError, match="cert:job"):
        braid.Client(endpoint, ca_file=authority, client_cert=job[0], client_key=job[1]).create_repository("other")
    with pytest.raises(braid.UnavailableError, match="(?i)certificate"):
        list(braid.Client(endpoint, attempts=1, **admin).repositories())
