"""Successive installations over the same buckets."""

import json
import shlex
import time

import pytest
from harness import Failure, Key
from harness.clock import HOUR, Clock
from harness.connection import S3, Connection
from harness.network import request

BACKUPS = "s3://lake/braid/_backups"
SALES = "s3://lake/sales"


class Drill:
    def __init__(self, cluster):
        self.cluster, self.clock = cluster, Clock(cluster)
        self.server = self.key = None
        cluster.s3("--bucket", "replica", "--bucket", "vault")
        self.s3 = S3(Connection(cluster.s3_address), Key("dev-s3", "dev-s3-secret"), self.clock.now)

    def up(self, folder, options=""):
        self.server = self.cluster.server("up", "--data", folder, *options.split(), variables=Clock.SERVER)
        self.key = self.key or self.server.first_key()

    def tikv(self):
        self.cluster.tikv()
        return self.cluster.variables["BRAID_KV"]

    def run(self, line):
        return self.cluster.command(self.server, self.key, *shlex.split(line))

    def json(self, line):
        return [json.loads(one) for one in self.run(f"{line} -o json").splitlines()]

    def refused(self, line, status=1):
        """Returns what a failing command prints."""
        with pytest.raises(Failure, match=f"` ended with {status}: ") as failure:
            self.run(line)
        return str(failure.value).split("` ended with ", 1)[1]

    def put(self, path, text, ref="sales/main"):
        """Uploads an object, and returns the URI of its data."""
        (self.cluster.folder / "upload").write_text(text)
        self.run(f"put upload braid://{ref}/{path}")
        return self.json(f"stat braid://{ref}/{path}")[0]["physical_address"]

    def cat(self, path, ref="sales/main"):
        return self.run(f"cat braid://{ref}/{path}")

    def commit(self, ref="sales/main"):
        self.run(f"commit braid://{ref} -m change")

    def fill(self):
        self.run(f"repo create sales --storage-namespace {SALES}")
        self.committed = self.put("committed", "one")
        self.commit()
        self.staged = self.put("staged", "two")

    def backup(self):
        return self.json("backup")[0]

    def states(self, folder=""):
        return {backup["name"]: backup["state"] for backup in self.json(f"backup list {folder}")}

    def collect(self, repository="sales"):
        """Runs GC on enough days to delete all garbage."""
        for _ in range(3):
            self.clock.advance(26 * HOUR)
            self.run(f"gc run {repository} --full")

    def tick(self):
        """Lets the server follow its schedule once."""

        def runs():
            return self.server.metric("braid_background_runs_total", task="old_uploads")

        def has_run():
            nonlocal next_jump
            if runs() > before:
                return True
            # A server that has just started, or has just ended a run, may set its timer only after the first jump.
            if time.monotonic() >= next_jump:
                self.clock.advance_timers(80)
                next_jump = time.monotonic() + 15
            return False

        before, next_jump = runs(), 0
        self.server.wait_until("has cleaned up", has_run)

    def copy(self, source, destination):
        for uri in self.s3.uris(source):
            self.s3.send("PUT", destination + uri.removeprefix(source), self.s3.send("GET", uri).body)

    def delete(self, prefix):
        uris = self.s3.uris(prefix)
        assert uris
        for uri in uris:
            self.s3.send("DELETE", uri)

    def lose_bucket(self, name):
        request(self.cluster.s3_address, "DELETE", f"/_dev/objects/{name}")
        self.s3.send("DELETE", name)
