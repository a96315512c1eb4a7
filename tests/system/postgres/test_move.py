"""`braid kv move` takes an installation from one key-value store to another."""

import signal
from contextlib import ExitStack

import pytest
from harness import Key, wait_until
from harness.client import Client
from harness.writers import Consumer, Load, Writer, check_branches, create_repository, fsck
from lake import Lake, refusal

# Enough for a move to need several transactions.
STAGED = 3000
# Holds up each transaction that adds to a store which already has many rows, for as long as the table `closed` has one.
GATE = """
create table {schema}.closed as select;
create function {schema}.gate() returns trigger language plpgsql security definer as $$ begin
  if (select count(*) from {schema}.base) > 100 then
    while exists (select from {schema}.closed) loop perform pg_sleep(0.02); end loop;
  end if;
  return null;
end $$;
create trigger gate before insert on {schema}.base execute function {schema}.gate()
"""


def option_for(store):
    return ["--kv" if "://" in store else "--data", store]


class Installation:
    """One server, whose addresses stay the same on each store, with two writers and a consumer of the feed."""

    def __init__(self, cluster, stack, store):
        self.cluster, self.stack, self.store, self.server = cluster, stack, store, None
        cluster.s3()
        self.addresses = {"grpc": cluster.address(), "http": cluster.address()}
        self.start(store)
        self.key = self.server.first_key()
        self.client = self.connect(self.key)
        create_repository(self.client)
        self.load = Load()
        clients = {name: self.connect(self.key) for name in "ab"}
        self.writers = [Writer(name, client, client, self.load) for name, client in clients.items()]
        self.consumer = Consumer(self.client)
        self.write()

    def connect(self, key):
        return self.stack.enter_context(Client([self.addresses["grpc"]], key))

    def start(self, store):
        self.store = store
        own = {"BRAID_DATA": "unused"}
        self.server = self.cluster.server("up", *option_for(store), **self.addresses, variables=own)

    def run(self, *arguments, key=None):
        return self.cluster.command(self.server, key or self.key, *arguments)

    def write(self):
        for writer in self.writers:
            writer.round()

    def move_command(self, target):
        return [self.cluster.braid, "kv", "move", "--from", self.store, "--to", target]

    def move(self, target):
        self.cluster.execute(self.move_command(target))

    def refusal(self, store):
        """Returns what a server prints that does not start on a store."""
        ports = {"BRAID_GRPC": self.cluster.address(), "BRAID_HTTP": self.cluster.address(), "BRAID_DATA": "unused"}
        return refusal(self.cluster, "up", *option_for(store), **ports)

    def stage_many(self):
        """They are in another repository, of which the writers and the consumer know nothing."""
        many = self.stack.enter_context(Client([self.addresses["grpc"]], self.key, "many"))
        many.create_repository()
        for first in range(0, STAGED, 1000):
            copies = ({"source": "seed", "path": f"copy/{number}"} for number in range(first, first + 1000))
            many.call("Apply", operations=[{"repository": "many", "branch": "main", "copy": copy} for copy in copies])
        return lambda: sum(len(page.items) for page in many.stream("StreamObjects", reference="main", prefix="copy/"))

    def check(self):
        check_branches(self.client, self.writers)
        self.consumer.check(self.writers)
        fsck(self.cluster, self.server, self.key)


@pytest.fixture
def install(cluster):
    with ExitStack() as stack:
        yield lambda store: Installation(cluster, stack, store)


@pytest.fixture
def tikv(cluster):
    cluster.tikv()
    return cluster.variables.pop("BRAID_KV")


def test_an_installation_grows_and_shrinks_again(cluster, install, database, new_schema, tikv):
    master_key = cluster.folder / "master.key"
    master_key.write_text(cluster.variables.pop("BRAID_MASTER_KEY"))
    cluster.variables["BRAID_MASTER_KEY_FILE"] = str(master_key)
    folder, postgres = str(cluster.folder / "data"), database.url_with(schema=new_schema())
    installation = install(folder)
    installation.run("user", "create", "reader")
    installation.run("grant", "reader", "--user", "reader", "--repo", "lake")
    reader = Key.printed_in(installation.run("user", "key", "create", "reader"))

    # The last two stores have been moved away from.
    for target, name in [(postgres, database.address), (tikv, tikv), (postgres, database.address), (folder, folder)]:
        source = installation.store
        installation.consumer.catch_up()
        # The consumer reads these events from the next store.
        installation.write()
        installation.server.stop()
        installation.move(target)
        said = installation.refusal(source)
        assert "moved" in said and name in said and database.password not in said, said

        installation.start(target)
        installation.write()
        installation.check()
        assert installation.run("cat", "braid://lake/main/seed", key=reader) == "seed"
        login = reader.variables() | {"BRAID_ENDPOINT": installation.server.endpoint}
        assert "reader" in refusal(cluster, "rm", "braid://lake/main/seed", **login)


def kill_halfway(installation, database, schema):
    """Kills a move to a schema in one of its transactions, which then goes on. Returns the URL of the schema."""
    cluster, target = installation.cluster, database.url_with(schema=schema)
    # This creates the tables.
    cluster.execute([cluster.braid, "key", "create", "--kv", target])
    database.sql(GATE.format(schema=schema))
    mover = cluster.start("move", installation.move_command(target))
    waiting = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'"
    mover.wait_until("is halfway", lambda: database.sql(waiting) != "0")
    mover.kill()
    assert 0 < int(database.sql(f"select count(*) from {schema}.base")) < STAGED
    database.sql(f"delete from {schema}.closed")
    return target


def test_a_move_that_was_killed_is_run_again(cluster, install, database, new_schema):
    installation = install(str(cluster.folder / "data"))
    count_staged = installation.stage_many()
    installation.server.stop()
    target = kill_halfway(installation, database, new_schema())
    for store in (installation.store, target):
        assert "kv move" in installation.refusal(store)

    installation.move(target)
    installation.start(target)
    installation.write()
    installation.check()
    assert count_staged() == STAGED


def test_a_move_that_was_killed_is_cancelled(cluster, install, database, new_schema, tikv):
    installation = install(tikv)
    count_staged = installation.stage_many()
    installation.server.stop()
    target = kill_halfway(installation, database, new_schema())
    cluster.execute([cluster.braid, "kv", "move", "--from", tikv, "--cancel"])
    assert "kv move" in installation.refusal(target)
    installation.start(tikv)
    installation.write()
    installation.check()

    # The rows of the first attempt are stale by then.
    installation.run("rm", "--recursive", "--yes", "braid://many/main/copy/")
    installation.server.stop()
    installation.move(target)
    installation.start(target)
    installation.check()
    assert count_staged() == 0


@pytest.mark.parametrize("is_paused", [False, True], ids=["running", "paused"])
@pytest.mark.parametrize("source", ["postgres", "tikv"])
def test_a_node_that_was_not_stopped_loses_no_write(install, database, new_schema, tikv, source, is_paused):
    """The writers never stop. They repeat each call until a server at their address answers it."""
    installation = install(tikv if source == "tikv" else database.url_with(schema=new_schema()))
    target, old, writers = database.url_with(schema=new_schema()), installation.server, installation.writers

    def wait_for_writers():
        before = [writer.rounds for writer in writers]

        def have_written():
            installation.load.check()
            return all(writer.rounds > rounds + 1 for writer, rounds in zip(writers, before, strict=True))

        wait_until("each writer has made a whole round", have_written)

    with installation.load as load:
        for writer in writers:
            load.repeat(writer.round)
        wait_for_writers()
        if is_paused:
            old.child.send_signal(signal.SIGSTOP)
        installation.move(target)
        old.child.send_signal(signal.SIGCONT)
        wait_until("the old node has stopped by itself", lambda: not old.runs())
        assert "moved" in old.log.read_text()
        installation.start(target)
        wait_for_writers()
    installation.check()


def test_a_move_is_refused_where_it_would_lose_data(cluster, install, database, new_schema):
    installation = install(str(cluster.folder / "data"))
    other = Lake(cluster, database.url_with(schema=new_schema()))
    other.put("theirs")
    del cluster.variables["BRAID_KV"]

    def refusal_of(target, **variables):
        return refusal(cluster, *installation.move_command(target)[1:], **variables)

    empty = database.url_with(schema=new_schema())
    assert "is running" in refusal_of(empty)
    installation.server.stop()
    assert "not empty" in refusal_of(other.url)
    assert "same store" in refusal(cluster, "kv", "move", "--from", other.url, "--to", other.url)
    assert "master key" in refusal_of(empty, BRAID_MASTER_KEY="0123456789abcdef" * 4)
    assert "password" in refusal_of(empty.replace(database.password, "wrong"))

    other.check()
    installation.start(installation.store)
    installation.write()
    installation.check()


def start_paused(cluster, name, command, text):
    """Starts a command, and pauses it once it has printed the text."""
    process = cluster.start(name, command)
    process.wait_until(f"prints '{text}'", lambda: text in process.log.read_text())
    process.child.send_signal(signal.SIGSTOP)
    return process


def wake_to_fail(process):
    process.child.send_signal(signal.SIGCONT)
    assert process.child.wait(60) == 1, process.last_lines()
    return process.log.read_text()


def test_a_move_that_wakes_up_late_spares_the_moved_installation(cluster, install, database, new_schema):
    installation = install(database.url_with(schema=new_schema()))
    target = database.url_with(schema=new_schema())
    installation.server.stop()
    late = start_paused(cluster, "late", installation.move_command(target), "Waiting")
    installation.move(target)
    installation.start(target)
    installation.write()
    assert "has moved nothing" in wake_to_fail(late)
    installation.write()
    installation.check()


def test_a_repository_is_not_restored_into_a_store_that_has_moved_meanwhile(cluster, install, database, new_schema):
    installation = install(database.url_with(schema=new_schema()))
    installation.run("backup")
    installation.run("repo", "delete", "lake", "--yes")
    installation.server.stop()
    # This leaves time to pause the restore before it writes.
    cluster.set_s3(latency_ms=300)
    restore = ["backup", "restore", "s3://lake/braid/_backups", "--latest", "--repository", "lake"]
    late = start_paused(cluster, "late", [cluster.braid, *restore, "--kv", installation.store], "records")
    cluster.set_s3(latency_ms=0)
    installation.move(database.url_with(schema=new_schema()))
    assert "has taken the store" in wake_to_fail(late)
