"""The passes under kills and concurrent changes, on a terminal, and into a running cluster."""

import json
import os
import pty
import select
import signal
import subprocess

import pytest
from answers import assert_same, by_rest
from api import Api
from harness import BUCKET, START_SECONDS, wait_until
from harness.postgres import DATABASE, url_of
from proxy import Proxy
from switch import Switch

NAMES = ["one", "two", "three"]


def assert_taken_over(switch):
    assert_same(by_rest(switch.old), by_rest(switch.new))
    for name in switch.old.ids("repositories"):
        assert "lakeFS" in switch.braid("erase", "hold", "list", name)
        switch.new.repository(name).put("main", "after")
        switch.new.repository(name).commit("main")


class Killer:
    """Runs the command through proxies, and kills it when lakeFS and the bucket have answered so many requests."""

    def __init__(self, switch):
        self.switch = switch

    def watch(self, *_):
        self.requests += 1
        if self.requests == self.limit:
            self.process.kill()

    def run(self, option, limit=None):
        self.requests, self.limit = 0, limit
        command = self.switch.command(option, "--yes")
        self.process = subprocess.Popen(command, env=self.switch.variables(), stdin=subprocess.DEVNULL)
        return self.process.wait(120)


def test_both_passes_survive_kills(switch):
    switch.fill(*NAMES)
    killer = Killer(switch)
    with Proxy(switch.lakefs.http, killer.watch) as lakefs, Proxy(switch.cluster.s3_address, killer.watch) as bucket:
        switch.source, switch.endpoint = lakefs.url, bucket.url
        for option in ("--first-pass", "--last-pass"):
            # Each run goes on from the remains of the one before, and gets further, until one ends by itself.
            kills = 0
            for limit in range(30, 1000, 11):
                switch.old.repository(NAMES[kills % len(NAMES)]).put("side", f"{option}-{limit}")
                if (code := killer.run(option, limit)) != -signal.SIGKILL:
                    break
                kills += 1
            assert (code, kills >= 3) == (0, True)
    switch.start_braid()
    assert_taken_over(switch)


def test_a_kill_after_the_last_comparison_is_repaired(switch):
    names = [f"lake{number}" for number in range(12)]
    switch.fill(*names)
    switch.first_pass()
    process = subprocess.Popen(switch.command("--last-pass", "--yes"), env=switch.variables(), stderr=subprocess.PIPE)
    with process:
        for line in process.stderr:
            if line.startswith(b"[12/12]") and b"not changed" in line:
                process.kill()
    switch.last_pass()
    switch.start_braid()
    assert_taken_over(switch)


CHANGES = {
    "an upload": lambda api: api.repository("one").put("main", "late"),
    "an overwrite of equal size": lambda api: api.repository("one").put("main", "staged", os.urandom(6)),
    "a commit": lambda api: api.repository("one").commit("side"),
    "a tag": lambda api: api.repository("one").call("POST", "tags", {"id": "late", "ref": "main"}),
    "a hidden branch": lambda api: api.repository("one").branch("hidden", "main", hidden=True),
    "a protection": lambda api: api.repository("one").protect("late"),
    "a new repository": lambda api: api.create("late"),
}


@pytest.fixture(scope="module")
def unfrozen(module_cluster):
    switch = Switch(module_cluster)
    switch.fill("one", "two")
    return switch


@pytest.mark.parametrize("change", CHANGES)
def test_a_change_during_the_last_pass_fails_it_and_opens_nothing(unfrozen, change):
    switch, pending = unfrozen.with_new_folder(), [CHANGES[change]]

    def change_at_a_download(method, target, answer):
        """The pass downloads objects only to verify a copy, so it has read the repository by then."""
        if "/one/" in target and "/objects?" in target and pending:
            pending.pop()(switch.old)

    switch.start_braid()
    operator = switch.node.first_key()
    switch.stop_braid()
    with Proxy(switch.lakefs.http, change_at_a_download) as proxy:
        switch.source = proxy.url
        assert "stop lakeFS's writes" in switch.refused("--last-pass", "--yes")
    assert not pending
    switch.start_braid()
    copies = Api(switch.node.url, operator)
    assert "one" in copies.ids("repositories")
    assert not any(copies.repository(name).try_put("main", "new").ok for name in copies.ids("repositories"))
    switch.stop_braid()


def test_a_key_moves_although_lakefs_refuses_it_once(unfrozen):
    switch, trials = unfrozen.with_new_folder(), []

    def refuse_every_other_trial(method, target, answer):
        if target.split("?")[0] == "/api/v1/user":
            trials.append(target)
            return (401, b"{}") if len(trials) % 2 else None
        return None

    with Proxy(switch.lakefs.http, refuse_every_other_trial) as proxy:
        switch.source = proxy.url
        assert "keys:                1, all tried" in switch.last_pass()
    assert len(trials) == 4


def test_a_ref_that_moves_during_the_dump_gets_its_commit_from_the_next(unfrozen):
    """lakeFS dumps the commits first. So its answer can have refs that are newer than its commits."""
    switch = unfrozen.with_new_folder()
    repository = switch.old.create("busy")
    earlier = [repository.call("PUT", "refs/dump").json()["commits_meta_range_id"]]
    repository.put("main", "new")
    repository.commit("main")

    def answer_with_earlier_commits(method, target, answer):
        if "task_id" in target and (status := json.loads(answer))["done"] and earlier:
            status["refs"]["commits_meta_range_id"] = earlier.pop()
            return json.dumps(status).encode()
        return None

    with Proxy(switch.lakefs.http, answer_with_earlier_commits) as proxy:
        switch.source = proxy.url
        assert "busy: copied with its commits (2)" in switch.first_pass("--repository", "busy")
    assert not earlier


def test_no_pass_needs_a_long_request_unless_lakefs_cannot_record_a_task(switch):
    switch.fill("one")

    def end_long_requests(method, target, answer):
        return (504, b"") if "/refs/dump" in target else None

    with Proxy(switch.lakefs.http, end_long_requests) as proxy:
        switch.source = proxy.url
        switch.freeze(switch.first_pass())
        assert not switch.old.repository("one").try_put("main", "tasks/DR-like-a-task").ok
        assert not switch.old.repository("one").send("DELETE", "tags/v1").ok
        switch.last_pass()

    switch.postgres.sql("create trigger nothing before insert or update on kv execute function frozen()")
    other = switch.with_new_folder()
    other.source = switch.lakefs.url
    assert "every repository is read again" in other.last_pass("--take-over", *switch.reading_database())


class Terminal:
    def __init__(self, switch):
        self.keyboard, device = pty.openpty()
        streams = dict.fromkeys(["stdin", "stdout", "stderr"], device)
        self.process = subprocess.Popen(switch.command(), env=switch.variables(), start_new_session=True, **streams)
        os.close(device)
        self.screen = ""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.keyboard)
        print(self.screen)

    def read_until(self, words):
        """Returns what has appeared since the last call."""
        start = len(self.screen)
        while words not in self.screen[start:]:
            assert select.select([self.keyboard], [], [], START_SECONDS)[0], f"{words!r} did not appear"
            self.screen += os.read(self.keyboard, 65536).decode(errors="replace")
        return self.screen[start:]

    def type(self, line):
        os.write(self.keyboard, f"{line}\n".encode())


def test_the_command_asks_its_way_through_on_a_terminal(switch):
    switch.fill("one")
    objects = switch.objects()
    with Terminal(switch) as terminal:
        assert "Plan for lakeFS" in terminal.read_until("[y/N]")
        terminal.type("n")
        terminal.process.wait(START_SECONDS)
    assert objects.items() <= switch.objects().items()
    assert not switch.data.exists()

    with Terminal(switch) as terminal:
        terminal.read_until("[y/N]")
        terminal.type("y")
        said = terminal.read_until("[y/N]")
        switch.old.repository("one").put("main", "between")
        switch.fill("created")
        switch.freeze(said)
        terminal.type("y")
        terminal.read_until("braid erase hold release")
        assert terminal.process.wait(START_SECONDS) == 0
    switch.start_braid()
    assert_taken_over(switch)


def test_a_running_cluster_shares_the_database_of_lakefs(switch):
    cluster, postgres = switch.cluster, switch.postgres
    switch.fill(*NAMES)
    postgres.sql("create role nodes login password 'secret'", f"grant create on database {DATABASE} to nodes")
    cluster.variables["BRAID_KV"] = url_of(postgres.address, user="nodes", password="secret")
    master_key = cluster.folder / "master-key"
    master_key.write_text(cluster.variables["BRAID_MASTER_KEY"])
    switch.store = ["--kv", cluster.variables["BRAID_KV"], "--master-key-file", str(master_key)]
    own_key = cluster.create_key("operator")
    nodes = [cluster.server("up", "--data", f"node{number}") for number in range(2)]
    own = Api(nodes[1].url, own_key)
    native = own.create("native", namespace=f"s3://{BUCKET}/braid/native")

    said = switch.first_pass()
    assert own.repository("one").read("main", "staged") == b"staged"
    assert not own.repository("one").try_put("main", "early").ok
    switch.old.repository("one").put("main", "staged", b"second")
    switch.freeze(said)
    assert not switch.old.repository("one").try_put("main", "late").ok
    native.put("main", "during the pause")
    switch.last_pass()

    for node in nodes:
        new = Api(node.url, switch.key)
        wait_until("the node has the copy", lambda new=new: new.repository("one").read("main", "staged") == b"second")
        assert_same(by_rest(switch.old, NAMES), by_rest(new, NAMES))
    wait_until("the node takes writes", lambda: new.repository("one").try_put("main", "after").ok)
    native.put("main", "the operator has kept its access")
