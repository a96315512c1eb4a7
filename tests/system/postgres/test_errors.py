"""Each mistake and each fault of the database gets an error that names its cause, and loses nothing."""

import os
import re
import secrets
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest
from harness import LOOPBACK, Authority, Key, Postgres, listens, request
from harness.postgres import NOBODY, url_of
from lake import URI, Lake, attempt, refusal, refusal_of_node


def assert_refused(cluster, url, cause):
    """Both a node and a command that opens the store must end, and say why."""
    for said in (refusal_of_node(cluster, url), refusal(cluster, "key", "create", "--user", "x", "--kv", url)):
        assert re.search(cause, said), said
        assert re.search(r":([^:@/]+)@", url)[1] not in said


def assert_awaited(cluster, url, cause):
    """A command ends. A node waits, because the fault may pass, and says why it is not ready."""
    node = cluster.server("metadata", variables={"BRAID_KV": url}, wait=False)
    node.wait_until("logs the cause", lambda: re.search(cause, node.log.read_text()) and listens(node.http))
    status, readiness = request(node.http, "GET", "/readyz")
    node.kill()
    assert status == 503
    for said in (readiness, node.log.read_text(), refusal(cluster, "key", "create", "--user", "x", "--kv", url)):
        assert re.search(cause, said), said
        assert re.search(r":([^:@/]+)@", url)[1] not in said


@pytest.fixture(scope="module")
def secure(module_cluster, authority):
    """A server whose certificate is valid only for its address."""
    return Postgres(module_cluster, tls=authority.issue("secure", LOOPBACK))


@pytest.fixture(scope="module")
def lake(module_cluster, secure):
    lake = Lake(module_cluster, secure.url)
    lake.put("committed")
    lake.commit()
    lake.put("staged")
    return lake


def test_a_wrong_address(lake, secure):
    address = lake.cluster.address()
    assert_awaited(lake.cluster, url_of(address, password=secure.password), rf"{address}.*(?i:connection refused)")


def test_a_wrong_password(lake, secure):
    assert_refused(lake.cluster, url_of(secure.address, password="not-the-one"), "password authentication failed")
    lake.check()


def test_a_missing_password(lake, secure):
    assert "password" in refusal_of_node(lake.cluster, url_of(secure.address))
    assert "nowhere" in refusal_of_node(lake.cluster, url_of(secure.address, password_file="nowhere"))


def test_a_wrong_database(lake, secure):
    url = url_of(secure.address, password=secure.password, database="other")
    assert_refused(lake.cluster, url, 'database "other" does not exist')


@pytest.mark.parametrize("mode", ["verify-ca", "verify-full", "require"])
def test_a_certificate_of_an_unknown_authority(lake, secure, mode):
    """As in libpq, `require` verifies the certificate if an authority is given."""
    url = secure.url_with(sslmode=mode, sslrootcert=Authority(lake.cluster.folder, "other").file)
    assert_refused(lake.cluster, url, "(?i)certificate.*(unknown ?issuer|authority)")


def test_a_certificate_for_another_name(lake, secure):
    cluster = lake.cluster
    assert_refused(cluster, secure.url.replace(LOOPBACK, "localhost"), "(?i)certificate.*name.*localhost")
    any_name = secure.url_with(sslmode="verify-ca").replace(LOOPBACK, "localhost")
    cluster.execute([cluster.braid, "kv", "check", "--kv", any_name])


@pytest.mark.parametrize("mode", ["require", "verify-ca", "verify-full"])
def test_a_server_without_tls(lake, database, authority, mode):
    assert_refused(lake.cluster, database.url_with(sslmode=mode, sslrootcert=authority.file), "(does not|no).*TLS")


@pytest.mark.parametrize(("parameter", "value"), [("sslmode", "yes"), ("connections", "0"), ("shema", "lake")])
def test_a_wrong_parameter(lake, secure, parameter, value):
    assert_refused(lake.cluster, secure.url_with(**{parameter: value}), parameter)


def test_a_newer_schema(lake, secure):
    lake.node.stop()
    rows = "select count(*), max(ts) from braid.base"
    before = secure.sql("update braid.head set version = version + 41", rows)
    version = secure.sql("select version from braid.head")
    assert_refused(lake.cluster, secure.url, rf"version {version}\b")
    assert secure.sql(rows) == before
    secure.sql("update braid.head set version = version - 41")
    lake.restart()
    lake.check()


def test_missing_privileges(lake, secure):
    secure.sql("create role guest login password 'of-the-guest'")
    for schema, cause in [("braid", "permission denied.*schema"), ("new", "permission denied.*database")]:
        url = url_of(secure.address, user="guest", password="of-the-guest", schema=schema)
        assert_refused(lake.cluster, url, cause)
    lake.check()


def test_a_schema_with_a_table_of_someone_else(lake, secure):
    secure.sql("set role braid", "create schema taken", "create table taken.base as select 'theirs' as news")
    assert_refused(lake.cluster, secure.url_with(schema="taken"), "base")
    assert secure.sql("select * from taken.base") == "theirs"
    assert secure.sql("select tablename from pg_tables where schemaname = 'taken'") == "base"


def test_a_standby(lake, secure):
    standby = secure.standby(synchronous=False)
    assert_awaited(lake.cluster, standby.url, "read-only standby")
    lake.restart(standby.url_with(secure))
    lake.put("past the standby")
    standby.stop()
    lake.restart()
    lake.check()


def test_a_full_disk(cluster):
    disk = cluster.folder / "disk"
    disk.mkdir()
    mount = f'mount -t tmpfs -o size=16m,mode=700,uid={NOBODY} none "$0" && exec "$@"'
    prefix = ["unshare", "--mount", "sh", "-c", mount, str(disk)]
    if os.geteuid() != 0 or subprocess.run([*prefix, "true"]).returncode != 0:
        pytest.skip("cannot mount a small file system")
    database = Postgres(cluster, prefix=prefix)
    database.sql(
        f"create tablespace small owner braid location '{disk}'", "alter role braid set default_tablespace = small"
    )
    lake = Lake(cluster, database.url)
    lake.run("repo", "options", "lake", "--inline-limit", "8KiB")
    lake.put("before")

    filler = Path(f"/proc/{database.process.pid}/root{disk}/filler")
    with suppress(OSError):
        filler.write_bytes(bytes(16 << 20))
    attempts = (lake.attempt_put(f"large/{number}", secrets.token_hex(4000)) for number in range(100))
    failed = next(ended for ended in attempts if ended.returncode != 0)
    cause = "(?i)disk is full|no space left"
    assert re.search(cause, failed.stderr), failed.stderr
    assert re.search(cause, lake.node.log.read_text())
    assert request(lake.node.http, "GET", "/healthz")[0] == 200
    assert lake.run("cat", f"{URI}/before") == lake.written["before"]

    filler.unlink()
    lake.node.wait_until("is ready again", lake.node.ready)
    lake.put("after")
    lake.commit()
    lake.check()


@pytest.mark.parametrize("way", ["option", "variable", "configuration", "password-file"])
def test_the_password_is_never_shown(cluster, database, new_schema, way):
    user, password = new_schema(), f"{secrets.token_hex(6)}@:/?&%#{secrets.token_hex(6)}"
    database.sql(f"create role {user} login password '{password}'", f"create schema {user} authorization {user}")
    url = url_of(database.address, user=user, password=password, schema=user)
    if way == "password-file":
        (cluster.folder / "password").write_text(f"{password}\n")
        url = url_of(database.address, user=user, schema=user, password_file="password")
    cluster.s3()
    key = Key.printed_in(cluster.execute([cluster.braid, "key", "create", "--user", "admin", "--kv", url]))
    cluster.variables["BRAID_LOG"] = "trace"
    if way == "configuration":
        (cluster.folder / "braid.toml").write_text(f'kv = "{url}"\n')
    elif way != "option":
        cluster.variables["BRAID_KV"] = url
    node = cluster.server("metadata", *(["--kv", url] if way == "option" else []))

    login = key.variables() | {"BRAID_ENDPOINT": node.endpoint}
    commands = ["info", "info -o json", "metadata --help", "up -h", "kv check --help", "config show metadata"]
    commands += ["config show up -o json", *(["config check"] if way == "configuration" else [])]
    shown = {}
    for command in commands:
        ended = attempt(cluster, *command.split(), **login)
        assert ended.returncode == 0, ended
        shown[command] = ended.stdout + ended.stderr
    assert way == "option" or database.address in shown["config show metadata"]
    shown |= {path: request(node.http, "GET", path)[1] for path in ("/metrics", "/readyz")}
    database.sql(f"select pg_terminate_backend(pid) from pg_stat_activity where usename = '{user}'")
    cluster.command(node, key, "repo", "create", "lake")
    node.stop()
    shown["log"] = node.log.read_text() + node.printed()
    assert [name for name, text in shown.items() if password[:12] in text or password[-12:] in text] == []


@pytest.mark.parametrize(
    "url",
    [
        "postgres://braid:hunter2@127.0.0.1:port/braid",
        "postgres://braid:hunter2%zz@127.0.0.1:{port}/braid",
        "postgres://braid:hunter2/hunter2@127.0.0.1:{port}/braid",
        "postgres://braid:hunter2?hunter2@127.0.0.1:{port}/braid",
        "postgres://braid@127.0.0.1:{port}/braid?password=hunter2",
        "postgress://braid:hunter2@127.0.0.1:{port}/braid",
    ],
)
def test_the_password_of_a_malformed_address_is_not_shown(lake, database, url):
    cluster, url = lake.cluster, url.format(port=database.port)
    assert "hunter2" not in refusal_of_node(cluster, url)
    assert "hunter2" not in refusal(cluster, "kv", "check", "--kv", url)
    assert "hunter2" not in refusal(cluster, "kv", "move", "--from", url, "--to", "folder")
    shown = attempt(cluster, "config", "show", "metadata", BRAID_KV=url)
    assert "hunter2" not in shown.stdout + shown.stderr
