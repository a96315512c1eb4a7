"""Braid shares its database with logical replication and with `pg_dump`, also while its tables are migrated."""

import re
import subprocess
import tarfile
from pathlib import Path

from harness import Postgres, wait_until
from harness.postgres import postgres_program
from lake import Lake

RELEASE = Path(__file__).parents[2] / "compatibility/releases/release-0.6-postgres.tar.gz"
PUBLICATION = "create publication everything for all tables"
ROWS = """select md5(string_agg(t::text, '' order by key, ts))
    from (table braid.version union all select key, ts, value from braid.base) t"""


def psql(server, *options):
    return [postgres_program("psql"), "-XqAt", "-v", "ON_ERROR_STOP=1", server.url, *options]


def dump_tables(cluster, server, schema):
    options = ["--schema-only", "--no-publications", "--schema", schema, server.url]
    dump = cluster.execute([postgres_program("pg_dump"), *options])
    # Left out are a random key, and the names that PostgreSQL 18 has given to "not null" in a table that was renamed.
    return re.sub(r"\\(un)?restrict .*|CONSTRAINT latest_\w+_not_null ", "", dump)


def test_a_subscriber_gets_all_rows_and_can_take_the_place_of_its_publisher(cluster):
    publisher, subscriber = Postgres(cluster, settings={"wal_level": "logical"}), Postgres(cluster)
    lake = Lake(cluster, publisher.url)
    publisher.sql(PUBLICATION, "alter role braid replication")
    subprocess.run(psql(subscriber), input=dump_tables(cluster, publisher, "braid"), text=True, check=True)
    subscriber.sql(f"create subscription lake connection '{publisher.url}' publication everything")
    lake.put("before")
    lake.commit()
    lake.put("after")
    lake.node.stop()
    publisher.sql("select braid.collect((select ts from braid.newest), 100000, 0, '')", "delete from braid.mark")
    synchronizing = "select count(*) from pg_subscription_rel where srsubstate <> 'r'"
    wait_until("all tables are copied", lambda: subscriber.sql(synchronizing) == "0")
    wait_until("the subscriber has all rows", lambda: subscriber.sql(ROWS) == publisher.sql(ROWS))
    subscriber.sql("drop subscription lake")
    lake.restart(subscriber.url)
    lake.put("there")
    lake.check()


def test_the_migration_waits_for_a_dump_and_gives_the_tables_of_a_new_store(cluster):
    old, new = Postgres(cluster, settings={"wal_level": "logical"}), Postgres(cluster)
    with tarfile.open(RELEASE) as release:
        release.extractall(cluster.folder / "release", ["postgres.sql", "data/master.key"], filter="data")
    cluster.execute(psql(old, "--file", str(cluster.folder / "release/postgres.sql")))
    old.sql(PUBLICATION)
    cluster.variables["BRAID_MASTER_KEY"] = (cluster.folder / "release/data/master.key").read_text().strip()
    record = "select value from braid.latest where key = 'v'"
    before = old.sql(record)

    with subprocess.Popen(psql(old), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as dump:
        dump.stdin.write("begin; select count(*) from braid.latest;\n")
        dump.stdout.readline()
        upgrade = cluster.start("upgrade", [cluster.braid, "kv", "upgrade", "--kv", old.url])
        upgrade.wait_until("waits", lambda: "pg_dump" in upgrade.log.read_text())
        assert old.sql(record) == before, "the older servers go on"
    assert upgrade.child.wait(60) == 0
    cluster.processes.remove(upgrade)
    assert "migrated the tables in PostgreSQL" in upgrade.printed() + upgrade.log.read_text()

    cluster.variables["BRAID_KV"] = new.url
    cluster.create_key()
    assert dump_tables(cluster, old, "braid") == dump_tables(cluster, new, "braid")
