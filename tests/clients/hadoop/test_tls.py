"""swebhdfs://, with a token and with a client certificate."""

import socket
import subprocess

import pytest
from protocol import tree
from servers import MAIN, SHORT_RUN, Jvm, Up

PASSWORD = "for-tests"


@pytest.fixture(scope="module")
def keys(only_braid, tmp_path_factory):
    """A folder with an authority, and certificates for `server` and `spark`, as PEM and as Java's stores."""
    folder = tmp_path_factory.mktemp("keys")

    def run(line):
        subprocess.run(line.split(), cwd=folder, check=True, capture_output=True)

    def issue(name, options):
        key = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key"
        run(f"openssl req -x509 -days 2 -subj /CN={name} -out {name}.pem {key} {options}")

    issue("ca", "-addext keyUsage=keyCertSign")
    signed = "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE"
    # Hadoop looks up the name of an address, and expects that name in the certificate.
    issue("server", f"{signed} -addext subjectAltName=IP:127.0.0.1,DNS:{socket.gethostbyaddr('127.0.0.1')[0]}")
    issue("spark", signed)
    run(f"openssl pkcs12 -export -in spark.pem -inkey spark.key -out spark.p12 -passout pass:{PASSWORD}")
    run(f"keytool -importcert -noprompt -file ca.pem -keystore ca.p12 -storepass {PASSWORD}")
    return folder


@pytest.fixture(scope="module")
def secure(shared_cluster, keys):
    options = ["--http-tls-cert", f"{keys}/server.pem", "--http-tls-key", f"{keys}/server.key"]
    return Up(shared_cluster, *options, "--client-ca", f"{keys}/ca.pem", ca=f"{keys}/ca.pem")


def configure(folder, **stores):
    """Writes Hadoop's files of settings into a folder for the class path."""
    ssl = {}
    for kind, file in stores.items():
        for name, value in {"location": file, "password": PASSWORD, "type": "pkcs12"}.items():
            ssl[f"ssl.client.{kind}.{name}"] = value
    core = {"hadoop.ssl.require.client.cert": "keystore" in stores}
    for file, settings in {"ssl-client.xml": ssl, "core-site.xml": core}.items():
        lines = [f"<property><name>{name}</name><value>{value}</value></property>" for name, value in settings.items()]
        (folder / file).write_text(f"<configuration>{''.join(lines)}</configuration>")
    return folder


def writes_and_reads(hadoop, server, folder, local):
    local.write_text("data")
    path = f"{server.uri}{folder}/a"
    for command in [("-mkdir", server.uri + folder), ("-put", local, path), ("-appendToFile", local, path)]:
        done = hadoop.call("fs", *command)
        assert done["status"] == 0, done
    assert hadoop.call("fs", "-cat", path)["output"] == "datadata"
    assert tree(server, folder) == {"a": "datadata"}


def test_a_token(shared_cluster, secure, keys, folder, tmp_path):
    settings = configure(tmp_path, truststore=keys / "ca.p12")
    with Jvm(shared_cluster, secure.variables, *SHORT_RUN, "Client", classes=[settings]) as hadoop:
        writes_and_reads(hadoop, secure, folder, tmp_path / "local")


def test_a_client_certificate(shared_cluster, secure, keys, folder, tmp_path):
    settings = configure(tmp_path, truststore=keys / "ca.p12", keystore=keys / "spark.p12")
    with Jvm(shared_cluster, {}, *SHORT_RUN, "Client", classes=[settings]) as hadoop:
        refused = hadoop.call("fs", "-mkdir", "-p", f"{secure.uri}{MAIN}/denied")
        assert refused["status"] != 0 and "cert:spark" in refused["errors"], refused
        secure.run("grant", "writer", "--user", "cert:spark", "--repo", "lake")
        writes_and_reads(hadoop, secure, folder, tmp_path / "local")
