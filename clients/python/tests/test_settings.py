"""Where settings come from, and TLS."""

import base64
import itertools
import os
import pickle
import subprocess
import threading

import pytest

import braid
from braid import _credentials


def test_a_renewal_keeps_the_fingerprint_and_reaches_a_pickled_client(tmp_path):
    (tmp_path / "token").write_text("old")
    client = braid.Client(token_file=tmp_path / "token")
    before, copy = repr(client), pickle.loads(pickle.dumps(client))
    (tmp_path / "token").write_text("new")
    assert copy._connection.settings.credentials.load_proof().authorization == "Bearer new"
    assert repr(copy) == before


def test_a_pipe_is_read_only_once(tmp_path):
    os.mkfifo(pipe := tmp_path / "token")
    threading.Thread(target=pipe.write_text, args=["piped"]).start()
    credentials = braid.Client(token_file=pipe)._connection.settings.credentials
    pipe.unlink()
    pipe.write_text("other")
    assert credentials.load_proof().authorization == "Bearer piped"


def test_a_secret_as_an_argument_goes_before_variables(monkeypatch):
    monkeypatch.setenv("BRAID_TOKEN", "variable")
    settings = braid.Client(access_key_id="id", secret_access_key="secret")._connection.settings
    assert settings.credentials.load_proof().authorization == "Basic " + base64.b64encode(b"id:secret").decode()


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


def test_tls_on_both_ports_with_a_key_or_a_certificate(cluster, tmp_path, monkeypatch):
    # The given authority is enough on a system that has none.
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "none"))
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path / "none"))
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
    with pytest.raises(braid.UnavailableError, match="BRAID_CA_FILE"):
        list(braid.Client(endpoint, attempts=1, **admin).repositories())


def test_a_renewed_certificate_is_used_once_its_key_has_come(cluster, tmp_path, monkeypatch):
    names = ("ca", "server", "old", "new")
    (authority, _), (chain, private), old, new = (certificate(tmp_path, name) for name in names)
    node = cluster.up("--tls-cert", chain, "--tls-key", private, "--client-ca", authority)
    client = braid.Client(f"https://{node.grpc}", ca_file=authority, client_cert=old[0], client_key=old[1], attempts=1)
    monkeypatch.setattr(_credentials, "monotonic", itertools.count().__next__)
    for replaced, user in [(0, "cert:old"), (1, "cert:new")]:
        os.replace(new[replaced], old[replaced])
        with pytest.raises(braid.PermissionDeniedError, match=user):
            client.create_repository("lake")
