"""Braid connects where psql does, with the same choice of encryption, and says in words why it does not."""

import os
import re
import secrets
import subprocess
from dataclasses import dataclass, field
from functools import cache

import pytest
from harness import LOOPBACK, Postgres
from harness.certificates import Certificate
from harness.postgres import ACCESS, hand_over, postgres_program, url_of
from lake import attempt

HOST = "localhost"
TLS, PLAIN = "encrypted", "plain"
AUTHORITY = "basicConstraints=critical,CA:TRUE"
RSA = ("-newkey", "rsa:2048")
P256, P384 = (("-newkey", "ec", "-pkeyopt", f"ec_paramgen_curve:{curve}") for curve in ("P-256", "P-384"))
PAST = ("-startdate", "20200101000000Z", "-enddate", "20210101000000Z")
FUTURE = ("-startdate", "20900101000000Z", "-enddate", "20910101000000Z")
# Only `openssl ca` can choose the dates in all versions of OpenSSL.
DATING = """
[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
policy = names
[names]
commonName = supplied
"""
# With this, the server offers certificates that it would refuse as weak.
LENIENT = """
openssl_conf = init
[init]
ssl_conf = ssl
[ssl]
system_default = lenient
[lenient]
CipherString = DEFAULT:@SECLEVEL=0
"""


@dataclass(frozen=True)
class Made:
    """How a certificate is made. Without extensions it has version 1, and without an issuer it signs itself."""

    name: str
    issuer: Made | None = None
    extensions: str = ""
    key: tuple = P256
    dates: tuple = ()
    digest: str = "-sha256"

    @property
    def intermediates(self):
        return [self.issuer, *self.issuer.intermediates] if self.issuer and self.issuer.issuer else []


# The certificates in "Creating Certificates" of PostgreSQL's manual.
SELF_SIGNED = Made(HOST, None, AUTHORITY, RSA)
ROOT = Made("root", None, AUTHORITY, RSA)
SIGNED = Made(HOST, ROOT, key=RSA)
INTERMEDIATE = Made("intermediate", ROOT, AUTHORITY, RSA)
CHAINED = Made(HOST, INTERMEDIATE, key=RSA)

OTHER_ROOT = Made("other", None, AUTHORITY)
OLD_ROOT = Made("old")
CONSTRAINED = Made("constrained", ROOT, f"{AUTHORITY}\nnameConstraints=critical,permitted;DNS:{HOST}")


def named(names, name=HOST, issuer=ROOT):
    return Made(name, issuer, f"subjectAltName={names}")


def below(extensions, **options):
    """Returns a server's certificate whose intermediate has these extensions."""
    return Made(HOST, Made("middle", ROOT, extensions, **options))


@dataclass
class Case:
    """`refusal` is what Braid says in the modes that check the chain, or with `is_about_name` only in verify-full."""

    server: Made
    refusal: str | None = None
    trusted: Made | list = ROOT
    host: str = HOST
    is_about_name: bool = False
    sends_intermediates: bool = True
    settings: dict = field(default_factory=dict)


def other_name(server, names, host=HOST):
    return Case(server, f"does not have the name '{host}', but {names}", host=host, is_about_name=True)


TLS12 = {"ssl_max_protocol_version": "TLSv1.2"}
SHORT_ROOT = Made("short", None, f"{AUTHORITY},pathlen:0")
EXPIRED_ROOT = Made("root", None, AUTHORITY, RSA, PAST)
LEAF_ROOT = Made("leaf", None, "basicConstraints=CA:FALSE")
LEAF = Made("leaf", ROOT)
CASES = {
    "self-signed": Case(SELF_SIGNED, trusted=SELF_SIGNED),
    "signed by a root": Case(SIGNED),
    "through an intermediate": Case(CHAINED),
    "intermediate in the client's file": Case(CHAINED, trusted=[ROOT, INTERMEDIATE], sends_intermediates=False),
    "root of version 1": Case(Made(HOST, OLD_ROOT), trusted=OLD_ROOT),
    "renewed root": Case(SIGNED, trusted=[EXPIRED_ROOT, ROOT]),
    "TLS 1.2 with RSA": Case(SIGNED, settings=TLS12),
    "TLS 1.2 with P-384": Case(Made(HOST, ROOT, key=P384), settings=TLS12),
    "Ed25519": Case(Made(HOST, ROOT, key=("-newkey", "ed25519"))),
    "alternative name": Case(named("DNS:other,DNS:LocalHost", "db")),
    "alternative address": Case(named(f"IP:{LOOPBACK}"), host=LOOPBACK),
    "common name beside an address": Case(named(f"IP:{LOOPBACK}")),
    "address as the common name": Case(named("DNS:other", LOOPBACK), host=LOOPBACK),
    "within name constraints": Case(named(f"DNS:{HOST}", issuer=CONSTRAINED)),
    "wrong name": other_name(Made("other", ROOT), "'other'"),
    "common name beside a DNS name": other_name(named("DNS:other"), "'other'"),
    "common name beside another address": other_name(named("IP:127.0.0.9", LOOPBACK), "'127.0.0.9'", LOOPBACK),
    "expired": Case(Made(HOST, ROOT, dates=PAST), f"'CN={HOST}' expired on Jan +1 00:00:00 2021"),
    "not valid yet": Case(Made(HOST, ROOT, dates=FUTURE), "not valid before Jan +1 00:00:00 2090"),
    "expired intermediate": Case(below(AUTHORITY, dates=PAST), "'CN=middle' expired"),
    "expired root": Case(SIGNED, "'CN=root' expired", EXPIRED_ROOT),
    "other authority": Case(SIGNED, "unknown authority, 'CN=root'.*sslrootcert", OTHER_ROOT),
    "other authority of that name": Case(SIGNED, "not signed by the key", Made("root", None, AUTHORITY)),
    "self-signed and not trusted": Case(SELF_SIGNED, "unknown authority"),
    "trusted without its root": Case(SIGNED, "unknown authority", SIGNED),
    "missing intermediate": Case(CHAINED, "unknown authority, 'CN=intermediate'", sends_intermediates=False),
    "a leaf of version 1 signs": Case(Made(HOST, LEAF), "'CN=leaf' .* not an authority"),
    "a trusted leaf of version 1 signs": Case(Made(HOST, LEAF), "not an authority", [ROOT, LEAF]),
    "a leaf of version 3 signs": Case(below("basicConstraints=CA:FALSE"), "not an authority"),
    "a self-signed leaf signs": Case(Made(HOST, LEAF_ROOT), "not an authority", LEAF_ROOT),
    "an authority that may not sign": Case(below(f"{AUTHORITY}\nkeyUsage=cRLSign"), "not an authority"),
    "chain too long": Case(Made(HOST, Made("middle", SHORT_ROOT, AUTHORITY)), "pathlen", SHORT_ROOT),
    "for clients": Case(Made(HOST, ROOT, "extendedKeyUsage=clientAuth"), "not for servers"),
    "authority for clients": Case(below(f"{AUTHORITY}\nextendedKeyUsage=clientAuth"), "not for servers"),
    "key for other uses": Case(Made(HOST, ROOT, "keyUsage=cRLSign", RSA), "not for servers"),
    "unknown critical extension": Case(Made(HOST, ROOT, "1.2.3.4=critical,ASN1:NULL"), "extension, 1.2.3.4"),
    "SHA-1": Case(Made(HOST, ROOT, digest="-sha1"), "weak or unsupported signature"),
    "outside name constraints": Case(named(f"DNS:{HOST},DNS:other", issuer=CONSTRAINED), "name constraints"),
}


class Bench:
    """A server whose certificate and rules change, and two clients."""

    def __init__(self, cluster):
        self.cluster, self.folder = cluster, cluster.folder / "certificates"
        self.folder.mkdir()
        for name, text in [("dating.cnf", DATING), ("lenient.cnf", LENIENT), ("empty.cnf", ""), ("index", "")]:
            (self.folder / name).write_text(text)
        self.key, self.certificate = cache(self._key), cache(self._certificate)
        prefix = ["env", f"OPENSSL_CONF={self.folder / 'lenient.cnf'}"]
        self.server = Postgres(cluster, prefix=prefix)

    def openssl(self, *arguments):
        ended = subprocess.run(["openssl", *arguments], cwd=self.folder, capture_output=True, text=True)
        assert ended.returncode == 0, ended.stderr
        return ended.stdout

    def new_file(self, text=""):
        file = self.folder / secrets.token_hex(6)
        file.write_text(text)
        file.chmod(0o600)
        return file

    def _key(self, name, kind):
        """Returns a key and its request. Certificates with the same name and kind of key share them."""
        key, request = self.new_file(), self.new_file()
        self.openssl("req", "-new", "-nodes", "-text", *kind, "-subj", f"/CN={name}", "-keyout", key, "-out", request)
        return key, request

    def _certificate(self, made):
        key, request = self.key(made.name, made.key)
        issuer = made.issuer and self.certificate(made.issuer)
        signer = self.key(made.issuer.name, made.issuer.key)[0] if issuer else key
        options = ["-in", request, *(["-extfile", self.new_file(made.extensions)] if made.extensions else [])]
        if made.dates:
            options += ["-batch", "-config", "dating.cnf", "-keyfile", signer, *made.dates]
            return self.new_file(self.openssl("ca", *options, *(["-cert", issuer] if issuer else ["-selfsign"])))
        options += ["-text", "-days", "365", made.digest]
        signing = ["-CA", issuer, "-CAkey", signer] if issuer else ["-signkey", key]
        text = self.openssl("x509", "-req", *options, *signing)
        if not made.extensions and "Version: 1" not in text:
            # Since 3.2, OpenSSL makes version 1 only on demand.
            signing = signing if issuer else ["-key", key]
            text = self.openssl("req", "-x509", "-x509v1", "-config", "empty.cnf", *options, *signing)
            assert "Version: 1" in text
        return self.new_file(text)

    def file_of(self, certificates):
        certificates = certificates if isinstance(certificates, list) else [certificates]
        return self.new_file("".join(self.certificate(made).read_text() for made in certificates))

    def identity(self, made, sends_intermediates=True):
        chain = [made, *made.intermediates] if sends_intermediates else [made]
        return Certificate(self.file_of(chain), self.key(made.name, made.key)[0], self.certificate(ROOT))

    def serve(self, identity, rules="", **settings):
        self.server.stop()
        self.server.tls, self.server.settings = identity, {"log_connections": "on"} | settings
        (self.server.data / "pg_hba.conf").write_text(f"{rules}\n{ACCESS}")
        hand_over(self.server.data / "pg_hba.conf")
        self.server.start()

    def connect(self, client, host, options):
        """Returns how the server has let a client in, if it has, and what the client has said."""
        name = secrets.token_hex(6)
        url = url_of(f"{host}:{self.server.port}", **({"password": self.server.password} | options))
        url += f"&application_name={name}"
        if client == "psql":
            command = [postgres_program("psql"), "-Xw", "--command=select", url]
            # The files in the user's ~/.postgresql must not count.
            variables = {"PATH": os.environ["PATH"], "HOME": str(self.folder)}
            ended = subprocess.run(command, env=variables, capture_output=True, text=True)
        else:
            ended = attempt(self.cluster, "kv", "check", "--kv", url)
        sessions = re.findall(f"connection authorized: .*={name}(.*)", self.server.process.log.read_text())
        ways = {TLS if "SSL enabled" in session else PLAIN for session in sessions}
        return "/".join(sorted(ways)), ended.stdout + ended.stderr

    def check(self, expected, host=HOST, **options):
        """`expected` is TLS, PLAIN, or the pattern of Braid's refusal."""
        way = expected if expected in (TLS, PLAIN) else ""
        for client in ("psql", "braid"):
            found, said = self.connect(client, host, options)
            assert found == way, f"{client} with {options}: {said}"
        assert way or re.search(expected, said), said
        assert not re.search(r"Other\(|[a-z][A-Z]\w+\(|alert: ", said), said
        return said


@pytest.fixture(scope="module")
def bench(module_cluster):
    return Bench(module_cluster)


@pytest.mark.parametrize("name", CASES)
def test_the_certificate_of_a_server(bench, name):
    case = CASES[name]
    bench.serve(bench.identity(case.server, case.sends_intermediates), **case.settings)
    trusting = {"host": case.host, "sslrootcert": bench.file_of(case.trusted)}
    about_chain = None if case.is_about_name else case.refusal
    bench.check(TLS, case.host, sslmode="require")
    bench.check(case.refusal or TLS, sslmode="verify-full", **trusting)
    bench.check(about_chain or TLS, sslmode="verify-ca", **trusting)


@pytest.mark.parametrize("made", [SELF_SIGNED, SIGNED, CHAINED], ids=["self-signed", "signed", "chained"])
def test_the_certificates_of_the_manual_in_the_weaker_modes(bench, made):
    bench.serve(bench.identity(made), "hostnossl all all all reject")
    for mode in ("allow", "prefer", "require"):
        bench.check(TLS, sslmode=mode)
        bench.check(TLS, sslmode=mode, sslrootcert=bench.file_of(ROOT if made.issuer else made))


def test_an_intermediate_alone_is_trusted_unlike_in_libpq(bench):
    bench.serve(bench.identity(CHAINED))
    options = {"sslmode": "verify-full", "sslrootcert": bench.file_of(INTERMEDIATE)}
    assert [bench.connect(client, HOST, options)[0] for client in ("psql", "braid")] == ["", TLS]


def test_the_common_name_does_not_evade_name_constraints(bench):
    """OpenSSL holds the common name to them only if it has a dot."""
    authority = Made("constrained", ROOT, f"{AUTHORITY}\nnameConstraints=critical,permitted;DNS:example.com")
    bench.serve(bench.identity(Made(HOST, authority, "basicConstraints=CA:FALSE")))
    way, said = bench.connect("braid", HOST, {"sslmode": "verify-full", "sslrootcert": bench.file_of(ROOT)})
    assert not way and "name constraints" in said, said


@pytest.mark.parametrize("settings", [{}, TLS12], ids=["TLS 1.3", "TLS 1.2"])
def test_the_certificate_of_a_client(bench, settings):
    bench.serve(bench.identity(SIGNED), "hostssl all braid all cert", **settings)
    options = {"sslmode": "verify-full", "sslrootcert": bench.file_of(ROOT), "password": None}
    # The server closes the connection after its alert, which the client may notice first.
    closed = "Broken pipe|Connection reset|connection closed"
    for made, expected in [
        (Made("braid", ROOT, key=RSA), TLS),
        (Made("braid", INTERMEDIATE), TLS),
        (Made("other", ROOT), "certificate authentication failed"),
        (Made("braid", OTHER_ROOT), f"refuses the client's certificate.*ssl_ca_file|{closed}"),
        (Made("braid", ROOT, dates=PAST), f"'sslcert' as expired|{closed}"),
    ]:
        own = bench.identity(made)
        bench.check(expected, sslcert=own.file, sslkey=own.key, **options)
    bench.check("sslkey .* does not belong", sslcert=own.file, sslkey=bench.identity(LEAF).key, **options)


ONLY_PLAIN, ONLY_TLS = "hostssl all all all reject", "hostnossl all all all reject"
# Neither client offers this cipher.
NO_COMMON_CIPHER = TLS12 | {"ssl_ciphers": "NULL-SHA256:@SECLEVEL=0"}
# The mode, the server's rules and settings, the client's options, and the result.
CHOICES = {
    "prefer encrypts": ("prefer", "", {}, {}, TLS),
    "prefer without TLS": ("prefer", "", {"ssl": "off"}, {}, PLAIN),
    "prefer with hostnossl": ("prefer", ONLY_PLAIN, {}, {}, PLAIN),
    "prefer after a failed handshake": ("prefer", "", NO_COMMON_CIPHER, {}, PLAIN),
    "prefer with another authority": ("prefer", "", {}, {"sslrootcert": OTHER_ROOT}, PLAIN),
    "prefer with a wrong password": ("prefer", "hostnossl all all all trust", {}, {"password": "wrong"}, PLAIN),
    "prefer without a password": ("prefer", "hostnossl all all all trust", {}, {"password": None}, "password-file"),
    "prefer fails twice": ("prefer", ONLY_TLS, {}, {"sslrootcert": OTHER_ROOT}, "no encryption.*with TLS.*authority"),
    "require with hostnossl": ("require", ONLY_PLAIN, {}, {}, "pg_hba.conf rejects"),
    "require after a failed handshake": ("require", "", NO_COMMON_CIPHER, {}, "no version of TLS, cipher"),
    "require with another authority": ("require", "", {}, {"sslrootcert": OTHER_ROOT}, "unknown authority"),
    "allow stays plain": ("allow", "", {}, {}, PLAIN),
    "allow with hostssl": ("allow", ONLY_TLS, {}, {}, TLS),
    "allow with a wrong password": ("allow", "hostssl all all all trust", {}, {"password": "wrong"}, TLS),
    "disable with hostssl": ("disable", ONLY_TLS, {}, {}, "pg_hba.conf rejects"),
}


@pytest.mark.parametrize("name", CHOICES)
def test_the_choice_of_encryption(bench, name):
    mode, rules, settings, options, expected = CHOICES[name]
    bench.serve(bench.identity(SIGNED), rules, **settings)
    options = {name: bench.file_of(value) if isinstance(value, Made) else value for name, value in options.items()}
    bench.check(expected, sslmode=mode, **options)


def test_prefer_does_not_try_again_after_an_error_that_is_not_about_encryption(bench):
    bench.serve(bench.identity(SIGNED))
    for client in ("psql", "braid"):
        way, said = bench.connect(client, HOST, {"sslmode": "prefer", "database": "missing"})
        assert way == TLS and 'database "missing" does not exist' in said
