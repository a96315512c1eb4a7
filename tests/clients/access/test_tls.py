"""TLS on the ports for users, and client certificates."""

import socket
import ssl
import time
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import requests
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from servers import Refused, Server, User, eventually

NOW, DAY = datetime.now(UTC), timedelta(days=1)
SIGNS_CERTIFICATES_AND_LISTS = x509.KeyUsage(
    digital_signature=False,
    content_commitment=False,
    key_encipherment=False,
    data_encipherment=False,
    key_agreement=False,
    key_cert_sign=True,
    crl_sign=True,
    encipher_only=False,
    decipher_only=False,
)


class Authority:
    def __init__(self, folder):
        folder.mkdir()
        self.folder, self.key, self.serials = folder, ec.generate_private_key(ec.SECP256R1()), {}
        self.name = x509.Name.from_rfc4514_string("CN=ca")
        self.file, self.list = self.issue("ca")[0], folder / "crl.pem"
        self.revoke()

    def issue(self, name, end=NOW + DAY, unit=None, curve=ec.SECP256R1):
        key = self.key if name == "ca" else ec.generate_private_key(curve())
        self.serials[name] = x509.random_serial_number()
        subject = x509.Name.from_rfc4514_string(f"CN={name},OU={unit}" if unit else f"CN={name}")
        builder = x509.CertificateBuilder(self.name, subject, key.public_key(), self.serials[name], NOW - 2 * DAY, end)
        builder = builder.add_extension(x509.BasicConstraints(name == "ca", None), True)
        builder = builder.add_extension(x509.SubjectAlternativeName([x509.IPAddress(ip_address("127.0.0.1"))]), False)
        # Python verifies strictly, and demands these.
        builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), False)
        issuer = x509.AuthorityKeyIdentifier.from_issuer_public_key(self.key.public_key())
        builder = builder.add_extension(issuer, False)
        if name == "ca":
            builder = builder.add_extension(SIGNS_CERTIFICATES_AND_LISTS, True)
        files = self.folder / f"{name}.pem", self.folder / f"{name}.key"
        files[0].write_bytes(builder.sign(self.key, SHA256()).public_bytes(Encoding.PEM))
        files[1].write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        return tuple(map(str, files))

    def revoke(self, *names):
        revoked = [x509.RevokedCertificateBuilder(self.serials[name], NOW - DAY).build() for name in names]
        builder = x509.CertificateRevocationListBuilder(self.name, NOW - DAY, NOW + DAY, [], revoked)
        builder = builder.add_extension(x509.CRLNumber(1), False)
        self.list.write_bytes(builder.sign(self.key, SHA256()).public_bytes(Encoding.PEM))


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path / "ca")


@pytest.fixture
def server(cluster, authority):
    certificate, key = authority.issue("server")
    options = ["--tls-cert", certificate, "--tls-key", key, "--http-tls-cert", certificate, "--http-tls-key", key]
    options += ["--client-ca", authority.file, "--client-crl", authority.list, "--monitoring", "127.0.0.1:0"]
    with Server(cluster, *options, ca=authority.file) as server:
        server.admin.run("repo create lake")
        yield server


def test_data_and_metrics_go_by_tls_each_on_its_port(server):
    server.admin.run("put - braid://lake/main/a", "data")
    assert server.admin.s3().get_object(Bucket="lake", Key="main/a")["Body"].read() == b"data"
    for path in ["/metrics", "/readyz"]:
        assert requests.get(server.process.wait_for(r"monitoring +(\S+)\n") + path, verify=server.ca).ok
        assert not requests.get(server.url + path, verify=server.ca).ok


def test_the_health_probe_needs_no_certificates_and_ignores_proxies(server, tmp_path):
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        proxy = f"http://127.0.0.1:{refusing.getsockname()[1]}"
        probe = User(server, ALL_PROXY=proxy, SSL_CERT_FILE=tmp_path / "none", SSL_CERT_DIR=tmp_path / "none")
        probe.run(f"health --tls --http {urlsplit(server.url).netloc}")
        with pytest.raises(Refused):
            probe.run(f"health --http {urlsplit(server.url).netloc}")


def test_a_new_certificate_is_served_without_a_restart(server, authority):
    authority.issue("server")
    for url in map(urlsplit, [server.url, server.grpc]):

        def is_new(url=url):
            served = ssl.get_server_certificate((url.hostname, url.port)).encode()
            return x509.load_pem_x509_certificate(served).serial_number == authority.serials["server"]

        eventually(is_new)


def test_a_certificate_is_an_identity_until_it_is_revoked(server, authority):
    files = authority.issue("spark")
    user, connection = User(server, BRAID_CLIENT_CERT=files[0], BRAID_CLIENT_KEY=files[1]), requests.Session()

    def get(**headers):
        return connection.get(f"{server.url}/api/v1/repositories/lake", cert=files, verify=server.ca, headers=headers)

    assert "'cert:spark' lacks" in get().text
    server.admin.run("grant reader --user cert:spark --repo lake")
    assert get().ok and "lake" in user.run("repo list")
    assert get(Origin="https://elsewhere.invalid").status_code == 401
    authority.revoke("spark")
    # Each port reloads the list on its own, once a second.
    eventually(lambda: "revoked" in get().text, 10)
    eventually(lambda: "revoked" in user.start("repo list").communicate()[1], 10)


def test_an_expired_or_foreign_certificate_is_refused_by_its_fault(server, authority, tmp_path):
    foreign = Authority(tmp_path / "other").issue("spark")
    for files, fault in [(authority.issue("old", NOW - DAY), "expired"), (foreign, "certificate")]:
        refused = requests.get(f"{server.url}/api/v1/user", cert=files, verify=server.ca)
        assert refused.status_code == 401 and fault in refused.text
        with pytest.raises(Refused, match=fault):
            User(server, BRAID_CLIENT_CERT=files[0], BRAID_CLIENT_KEY=files[1]).run("repo list")


def holder(server: Server, files: tuple[str, str]) -> User:
    return User(server, BRAID_CLIENT_CERT=files[0], BRAID_CLIENT_KEY=files[1])


def test_a_name_stays_with_its_subject_until_the_user_is_unbound(server: Server, authority: Authority) -> None:
    for _ in range(2):
        assert "cert:spark" in holder(server, authority.issue("spark", unit="ml")).run("whoami")
    assert "OU=ml" in server.admin.run("user show cert:spark")
    other = holder(server, authority.issue("spark", unit="hr"))
    with pytest.raises(Refused, match="braid user unbind"):
        other.run("whoami")
    server.admin.run("user unbind cert:spark")
    assert "cert:spark" in other.run("whoami")


def test_a_token_ends_with_the_certificate_that_makes_it(server: Server, authority: Authority) -> None:
    spark = holder(server, authority.issue("spark", datetime.now(UTC) + timedelta(hours=2)))
    spark.run("token reader --repo lake --lifetime 1h")
    with pytest.raises(Refused, match="can last until"):
        spark.run("token reader --repo lake --lifetime 3h")


def test_a_key_that_cannot_be_used_is_named(server: Server, authority: Authority) -> None:
    with pytest.raises(Refused, match="P-256"):
        holder(server, authority.issue("spark", curve=ec.SECP521R1)).run("whoami")


def test_a_running_command_follows_its_renewed_certificate(server: Server, authority: Authority) -> None:
    files = authority.issue("spark")
    spark, old_key = holder(server, files), Path(files[1]).read_bytes()
    spark.run("whoami")
    server.admin.run("group add Admins cert:spark")
    authority.serials["old"] = authority.serials["spark"]
    old = [authority.folder / "old.pem", authority.folder / "old.key"]
    for copy, file in zip(old, files, strict=True):
        copy.write_bytes(Path(file).read_bytes())

    # A consumer makes a call after each event.
    with spark.watch("--consumer job") as sees:
        assert sees("first")
        new_key = Path(authority.issue("spark")[1]).read_bytes()
        Path(files[1]).write_bytes(old_key)
        time.sleep(1)
        assert sees("without-its-key") and sees("still-without-it")
        Path(files[1]).write_bytes(new_key)
        authority.revoke("old")
        eventually(lambda: "revoked" in holder(server, old).start("whoami").communicate()[1])
        # An open connection has its certificate checked once a second.
        time.sleep(1)
        assert sees("renewed")


@pytest.fixture
def bare_system(tmp_path: Path) -> dict[str, Path]:
    """The variables of a system without CA certificates."""
    return {"SSL_CERT_FILE": tmp_path / "none", "SSL_CERT_DIR": tmp_path / "none"}


def test_the_given_authority_is_enough_for_calls_and_data(server: Server, bare_system: dict[str, Path]) -> None:
    variables = server.first_key.variables() | bare_system
    User(server, **variables).run("put - braid://lake/main/a", "1" * 100_000)
    assert User(server, **variables).run("cat braid://lake/main/a") == "1" * 100_000
    with pytest.raises(Refused, match="this system has no CA certificates.*--ca-file"):
        User(server, **variables, BRAID_CA_FILE="").run("whoami")


def test_the_given_authority_is_enough_for_a_migration(server: Server, bare_system: dict[str, Path]) -> None:
    key = {"LAKECTL_CREDENTIALS_ACCESS_KEY_ID": "wrong", "LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY": "wrong"}
    user = User(server, **key, **bare_system, BRAID_CA_FILE="")
    # Braid stands in for lakeFS, and the command ends at the key, before it opens a bucket.
    line = f"migrate --from {server.url} --no-users --dry-run --storage s3://lake/braid --s3-endpoint {server.url}"
    with pytest.raises(Refused, match="this system has no CA certificates.*--ca-file"):
        user.run(line)
    with pytest.raises(Refused, match="has accepted no key"):
        user.run(f"{line} --ca-file {server.ca}")


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_traces_need_no_certificates_of_the_system(server, authority, receiver, bare_system, scheme):
    variables = {"OTEL_EXPORTER_OTLP_ENDPOINT": f"{scheme}://{receiver.host}"}
    if scheme == "https":
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*authority.issue("collector"))
        receiver.socket = context.wrap_socket(receiver.socket, server_side=True)
        variables["OTEL_EXPORTER_OTLP_CERTIFICATE"] = authority.file
    User(server, **server.first_key.variables(), **bare_system, **variables).run("whoami")
    assert b"braid whoami" in receiver.bodies["/v1/traces"][0]
