"""Where settings come from, and TLS."""

import base64
import hashlib
import subprocess

import pytest

import braid


def login(**arguments):
    kind, value = braid.Client(**arguments)._connection.settings.authorization().split()
    return base64.b64decode(value).decode() if kind == "Basic" else value


@pytest.fixture
def config(tmp_path):
    (tmp_path / "config/braid/sessions").mkdir(parents=True)
    return tmp_path / "config/braid/config.toml"


def test_arguments_go_before_variables_the_file_and_the_session(config, monkeypatch):
    (config.parent / "sessions" / hashlib.md5(b"http://127.0.0.1:8001").hexdigest()).write_text("session\n")
    assert login() == "session"
    assert braid.Client("https://other.invalid")._connection.settings.authorization() is None
    config.write_text('access_key_id = "file"\nsecret_access_key = "1"', encoding="utf-16")
    assert login() == "file:1"
    monkeypatch.setenv("BRAID_TOKEN", "variable")
    assert login() == "variable"
    assert login(access_key_id="argument", secret_access_key="2") == "argument:2"


def test_a_token_file_is_read_for_each_call(tmp_path):
    (tmp_path / "token").write_text("old")
    settings = braid.Client(token_file=tmp_path / "token")._connection.settings
    (tmp_path / "token").write_text("new")
    assert settings.authorization() == "Bearer new"


@pytest.mark.parametrize(
    "text, said",
    [
        ('endpiont = "x"', "has 'endpiont'"),
        ("secret_access_key = hidden", "is not TOML"),
        ('endpoint = "lake:8001"', "must be http://HOST:PORT"),
        ('access_key_id = "id"', "set BRAID_SECRET_ACCESS_KEY"),
        ('secret_access_key = "hidden"', "set BRAID_ACCESS_KEY_ID"),
        ('client_cert = "a"', "needs both"),
        ('ca_file = "missing"', "cannot read 'missing'"),
        ('endpoint = "http://lake.invalid"\naccess_key_id = "id"\nsecret_access_key = "hidden"', "use https://"),
    ],
)
def test_wrong_settings_are_refused_without_showing_the_secret(config, text, said):
    config.write_text(text)
    with pytest.raises(braid.InvalidArgumentError, match=said) as raised:
        braid.Client()
    assert "hidden" not in str(raised.value)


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
