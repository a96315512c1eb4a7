"""Databases that were not set up for Braid alone, and the ways to connect to them."""

import pytest
from harness import LOOPBACK, Postgres
from harness.client import Client
from harness.postgres import url_of
from harness.writers import Load, Writer, check_branches, create_repository
from lake import Lake, refusal_of_node

DANGERS = ["fsync", "full_page_writes", "synchronous_standby_names"]
RELATIONS = """
select string_agg(distinct nspname, ' ' order by nspname) from pg_namespace n join
  (select relnamespace from pg_class union select pronamespace from pg_proc
   union select typnamespace from pg_type) o(id)
  on n.oid = o.id where nspname !~ '^pg_|^information_schema$'
"""


def warnings_of(lake):
    """Returns the settings that the node's last start and `braid info` name."""
    info = lake.attempt("info")
    assert info.returncode == 0, info.stderr
    logged = "".join(line for line in lake.node.log.read_text().splitlines() if "WARN" in line)
    return [[name for name in DANGERS if name in text] for text in (logged, info.stderr)]


def test_settings_that_can_lose_commits_are_named(cluster):
    database = cluster.postgres(fsync="off", full_page_writes="off")
    lake = Lake(cluster, database.url)
    assert warnings_of(lake) == [DANGERS, DANGERS]

    for wanted in (["synchronous_standby_names"], []):
        lake.node.stop()
        lake.node.log.write_text("")
        if wanted:
            database.stop()
            database.settings.clear()
            database.start()
        else:
            database.standby()
        lake.restart()
        assert warnings_of(lake) == [wanted, wanted]


def test_two_installations_share_a_database_with_other_tables(cluster):
    database = cluster.postgres()
    database.sql(
        "set role braid",
        "create table head as select 'theirs' as name",
        "create table latest as select 'theirs' as name",
        "create schema prepared",
    )
    lakes = [Lake(cluster, database.url), Lake(cluster, database.url_with(schema="prepared"))]
    for number, lake in enumerate(lakes):
        lake.put("same")
        lake.put(f"only-{number}")
        lake.commit()
    for number, lake in enumerate(lakes):
        lake.check()
        assert f"only-{1 - number}" not in lake.run("ls", "braid://lake/main/")
    assert database.sql("select name from head union all select name from latest") == "theirs\ntheirs"
    assert database.sql(RELATIONS) == "braid prepared public"
    assert database.sql("select extname from pg_extension") == "plpgsql"

    database.sql("drop schema braid cascade")
    lakes[1].put("after the other has gone")
    lakes[1].check()


def test_nodes_that_start_together_create_one_schema(cluster, database, new_schema):
    schema = new_schema()
    cluster.s3()
    cluster.variables["BRAID_KV"] = database.url_with(schema=schema)
    for node in [cluster.node(wait=False) for _ in range(3)]:
        node.wait_until("is ready", node.ready)
    assert database.sql(f"select count(*) from {schema}.head") == "1"


def test_the_defaults_of_a_database_break_nothing(cluster):
    """With this writer's delay, a crash would lose every recent commit that did not wait for the disk."""
    database = cluster.postgres(wal_writer_delay="10s")
    defaults = {
        "default_transaction_isolation": "serializable",
        "synchronous_commit": "off",
        "statement_timeout": "500ms",
        "search_path": "nowhere",
        "bytea_output": "escape",
        "array_nulls": "off",
        "timezone": "Pacific/Kiritimati",
    }
    database.sql(*(f"alter role braid set {name} = '{value}'" for name, value in defaults.items()))
    cluster.s3()
    key = cluster.create_key()
    nodes = [cluster.node().grpc, cluster.node().grpc]
    with Client(nodes, key) as first, Client(nodes[::-1], key) as second:
        create_repository(first)
        with Load() as load:
            writers = [Writer("a", first, first, load), Writer("b", second, second, load)]

            def write_until(rounds):
                def have_written():
                    load.check()
                    return all(writer.rounds >= rounds for writer in writers)

                database.process.wait_until("has served the writers", have_written)

            for writer in writers:
                load.repeat(writer.round)
            write_until(3)
            # Commits then wait for longer than the timeout.
            database.sql("begin", "lock table braid.turn in exclusive mode", "select pg_sleep(1)", "commit")
            write_until(max(writer.rounds for writer in writers) + 2)
        database.crash()
        database.start()
        check_branches(first, writers)
    assert "could not serialize" not in database.process.log.read_text()


@pytest.fixture(scope="module")
def secure(module_cluster, authority):
    """A server with TLS. The role `holder` signs in by its certificate, and `encrypted` only over TLS."""
    server = Postgres(module_cluster, tls=authority.issue("secure", LOOPBACK))
    rules = "hostssl all holder all cert\nhostnossl all holder,encrypted all reject\n"
    access = server.data / "pg_hba.conf"
    access.write_text(rules + access.read_text())
    for name in ("holder", "encrypted"):
        server.sql(f"create role {name} login in role braid password '{server.password}'")
    server.stop()
    server.start()
    return server


def uses_tls(cluster, server, url, user="braid"):
    """Returns the distinct answers for the connections of a new node."""
    cluster.s3()
    cluster.variables["BRAID_KV"] = url
    since = server.sql("select now()")
    cluster.node()
    own = f"usename = '{user}' and backend_start > '{since}'"
    return server.sql(f"select distinct ssl from pg_stat_ssl join pg_stat_activity using (pid) where {own}")


@pytest.mark.parametrize(
    ("mode", "user", "is_encrypted"),
    [
        ("disable", "braid", "f"),
        ("allow", "braid", "f"),
        ("allow", "encrypted", "t"),
        (None, "braid", "t"),
        ("require", "braid", "t"),
    ],
)
def test_sslmode_is_that_of_libpq(cluster, secure, new_schema, mode, user, is_encrypted):
    parameters = {"schema": new_schema()} | ({"sslmode": mode} if mode else {})
    url = url_of(secure.address, user=user, password=secure.password, **parameters)
    assert uses_tls(cluster, secure, url.replace("postgres:", "postgresql:"), user) == is_encrypted


def test_a_certificate_takes_the_place_of_a_password(cluster, secure, authority, new_schema):
    own = authority.issue("holder")
    parameters = {"user": "holder", "schema": new_schema(), "sslmode": "verify-full", "sslrootcert": authority.file}
    url = url_of(secure.address, sslcert=own.file, sslkey=own.key, **parameters)
    assert uses_tls(cluster, secure, url, "holder") == "t"
    assert "certificate" in refusal_of_node(cluster, url_of(secure.address, **parameters))
