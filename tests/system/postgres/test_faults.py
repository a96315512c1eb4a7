"""Clients of two nodes go on while the database fails. One order must explain all answers, and no write may be lost."""

import os
import signal
import time

import pytest
from harness import PgBouncer, program, wait_until
from harness.history import Client, Load, judge_histories, read_back
from harness.ledger import TRUNK, Ledger

# The nodes that each client knows, by their index.
CLIENTS = [[0], [0], [1], [1], [0, 1], [1, 0]]
SERVED_SECONDS = 60
CALLS_BETWEEN_FAULTS = 100
WAITING_COMMITS = "select count(*) from pg_stat_activity where wait_event = 'SyncRep'"


class Trial:
    def __init__(self, cluster, url):
        self.cluster, self.clients = cluster, []
        cluster.s3()
        cluster.variables["BRAID_KV"] = url
        self.key = cluster.create_key()
        self.nodes = [cluster.node(), cluster.node()]
        cluster.command(self.nodes[0], self.key, "repo", "create", "lake")

    def begin(self, seconds):
        self.ledger = Ledger([self.new_client([0, 1]), self.new_client([1, 0])])
        self.load = Load([self.new_client(nodes) for nodes in CLIENTS], seconds=seconds, seed=1)
        self.wait_until_served()

    def new_client(self, nodes):
        endpoints = {"BRAID_ENDPOINT": ",".join(self.nodes[number].endpoint for number in nodes)}
        variables = self.cluster.variables | self.key.variables() | endpoints
        self.clients.append(Client(program("BRAID_HISTORY"), "lake", variables))
        return self.clients[-1]

    def wait_until_served(self):
        since, calls = time.monotonic_ns(), len(self.load.calls()) + CALLS_BETWEEN_FAULTS

        def are_served():
            for node in self.nodes:
                node.check()
            return len(self.load.calls()) >= calls and self.load.has_served(since)

        wait_until("each client and each kind of call is served", are_served, SERVED_SECONDS)

    def judge(self):
        """Reads everything from a node that has nothing cached. Returns the counts of the outcomes."""
        self.ledger.stop()
        self.load.stop(SERVED_SECONDS)
        self.unknown = sum(node.metric("braid_kv_commits_total", outcome="unknown") for node in self.nodes)
        for node in self.nodes:
            node.kill()
        self.nodes = [self.cluster.node()]
        histories = self.load.used()
        assert read_back(histories, lambda: self.new_client([0])) == []
        (self.cluster.folder / "histories.jsonl").write_text("".join(history.line() for history in histories))
        assert self.ledger.check(self.new_client([0])) == []
        assert judge_histories(histories) == []
        self.cluster.command(self.nodes[0], self.key, "fsck", "lake", "--history")
        outcomes = self.load.outcomes() + self.ledger.outcomes()
        calls = ", ".join(f"{count} {outcome}" for outcome, count in outcomes.most_common())
        return f"{calls}; the nodes met {self.unknown:.0f} commits whose outcome was unknown"


@pytest.fixture
def begin(cluster):
    trials = []

    def begin(url, seconds=15):
        trials.append(Trial(cluster, url))
        trials[-1].begin(seconds)
        return trials[-1]

    yield begin
    for trial in trials:
        for client in trial.clients:
            client.kill()


def wait_for_commits_in_flight(primary):
    primary.process.wait_until("has a commit that waits for its standby", lambda: primary.sql(WAITING_COMMITS) != "0")


def test_nothing_is_lost_in_crashes_and_a_fail_over(cluster, begin, record_property):
    primary = cluster.postgres()
    standby = primary.standby()
    trial = begin(primary.url_with(standby))
    for _ in range(2):
        primary.crash()
        primary.start()
        trial.wait_until_served()

    # The primary has written these commits, so they happen although no node hears of it.
    standby.crash()
    wait_for_commits_in_flight(primary)
    primary.crash()
    standby.start()
    primary.start()
    trial.wait_until_served()

    # PostgreSQL reports these commits as successful, with a warning. The standby gets them only later.
    standby.crash()
    for _ in range(3):
        wait_for_commits_in_flight(primary)
        primary.sql("select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'")
    standby.start()
    trial.wait_until_served()

    # Only the primary has written these, so they never happen.
    standby.crash()
    wait_for_commits_in_flight(primary)
    primary.crash()
    standby.start()
    standby.promote()
    trial.wait_until_served()
    record_property("note", f"Through 4 crashes of the primary, 3 of the standby and a fail-over: {trial.judge()}.")
    assert trial.unknown > 0


def cut_off_standby_during_a_write(primary, standby):
    """Ends the standby while it lacks a put of the ledger, whose loss no later put can hide."""
    paths = "|".join(f"{TRUNK}-{number}/".encode().hex() for number in range(2))
    # The keys are the first array of the statement.
    has_put = f"{WAITING_COMMITS} and query ~ '^[^}}]*({paths})'"
    receiver = int(standby.sql("select pid from pg_stat_wal_receiver"))
    while True:
        os.kill(receiver, signal.SIGSTOP)
        wait_for_commits_in_flight(primary)
        if primary.sql(has_put) != "0":
            return standby.crash()
        os.kill(receiver, signal.SIGCONT)
        time.sleep(0.05)


def test_a_restart_without_the_standby_shows_nothing_that_a_fail_over_then_loses(cluster, begin, record_property):
    primary = cluster.postgres(track_activity_query_size="64kB")
    standby = primary.standby()
    trial = begin(primary.url_with(standby), seconds=90)
    cut_off_standby_during_a_write(primary, standby)
    primary.stop()
    primary.start()
    # The clients repeat their requests meanwhile, and PostgreSQL now shows the commit that was waiting.
    wait_for_commits_in_flight(primary)
    time.sleep(8)
    primary.crash()
    standby.start()
    standby.promote()
    trial.wait_until_served()
    record_property("note", f"Through a restart without the standby, and its promotion: {trial.judge()}.")
    cluster.command(trial.nodes[0], trial.key, "gc", "run", "lake")


@pytest.mark.skipif(not os.environ.get("PGBOUNCER"), reason="pgbouncer is missing")
def test_nothing_is_lost_behind_pgbouncer_in_transaction_mode(cluster, begin, record_property):
    primary = cluster.postgres()
    bouncer = PgBouncer(primary)
    trial = begin(bouncer.url)
    primary.crash()
    primary.start()
    trial.wait_until_served()
    bouncer.restart()
    trial.wait_until_served()
    record_property("note", f"Through PgBouncer, with a crash of it and of the database: {trial.judge()}.")
