"""A server whose clock can be put forward, and the slow readers of its clients."""

import json
import shlex
import signal
import socket
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from unittest import mock

from activity import wait_until_idle
from harness import request
from harness.client import Client
from harness.clock import MINUTE, Clock
from items import INLINE_BYTES, PATHS, SEEDS, content_of_seed, seed_of, write_files
from listing import note_use

import braid
from braid.filesystem import BraidFileSystem

# Snapshots and page tokens last for 10 minutes, and URLs for 15.
PAUSE = 20 * MINUTE


class CommandError(AssertionError):
    """A command has ended with an unexpected status."""


class Lake:
    """A server and its clients. The methods with `meanwhile` call it while their client stands still."""

    def __init__(self, cluster, clock, server, key):
        self.cluster, self.clock, self.server, self.key = cluster, clock, server, key
        self.grpc = Client([self.server.grpc], self.key)
        self._numbers = count()
        self.grpc.call("CreateRepository", name="elsewhere")

    # Clients

    def connect(self, key=None):
        key = key or self.key
        return braid.Client(self.server.endpoint, access_key_id=key.id, secret_access_key=key.secret)

    def open_file_system(self, key=None):
        return BraidFileSystem(client=self.connect(key), skip_instance_cache=True)

    @contextmanager
    def start(self, line, key=None, status=0, **options):
        """Yields a running command, which prints JSON unless it has `-o`. It must end with the status.

        After the block, its `output` has all that the block has not read.
        """
        note_use(f"braid {line}")
        words = shlex.split(line)
        command = [self.cluster.braid, *([] if "-o" in words else ["-o", "json"]), *words]
        variables = self.cluster.variables | (key or self.key).variables() | {"BRAID_ENDPOINT": self.server.endpoint}
        options = {"stdin": subprocess.DEVNULL, "cwd": self.cluster.folder} | options
        with tempfile.TemporaryFile() as errors:
            with subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, stderr=errors, **options) as process:
                try:
                    yield process
                    process.output = process.stdout.read()
                    process.wait()
                finally:
                    process.kill()
            if process.returncode != status:
                errors.seek(0)
                failures = [line for line in process.output.splitlines() if b'"outcome":"failed"' in line]
                said = b"\n".join([errors.read()[-2000:], *failures[:1]]).decode(errors="replace")
                raise CommandError(f"`braid {line}` ended with {process.returncode}: {said}")

    def run(self, line, **options):
        """Returns the lines of a command's output."""
        with self.start(line, **options) as process:
            pass
        return parse_lines(process.output)

    def find_checksums(self, repository, ref, prefix=""):
        """Returns the path and the checksum of each object, without the clients that are tested."""
        batches = self.grpc.stream("StreamObjects", repository=repository, reference=ref, prefix=prefix)
        return [(item.object.path, item.object.checksum) for batch in batches for item in batch.items]

    def count_store_requests(self):
        counters = json.loads(request(self.cluster.s3_address, "GET", "/_dev/counters")[1])
        return sum(counter["requests"] for counter in counters["operations"])

    # Slow readers

    def pause(self, meanwhile=None, seconds=PAUSE):
        """Lets snapshots, page tokens and URLs expire, once all buffers are full and no request is being worked on."""
        wait_until_idle()
        if meanwhile:
            meanwhile()
        # The snapshot of the newest state never expires.
        self.grpc.call("CreateTag", repository="elsewhere", name=f"pause-{next(self._numbers)}", reference="main")
        self.clock.advance(seconds)

    def read_bytes_slowly(self, line, meanwhile=None, **options):
        """Returns the output of a command, whose pipe is not read for a long time after its first bytes."""
        with self.start(line, **options) as process:
            process.stdout.peek(1)
            self.pause(meanwhile)
        return process.output

    def read_slowly(self, line, meanwhile=None, **options):
        return parse_lines(self.read_bytes_slowly(line, meanwhile, **options))

    def iterate_slowly(self, items, meanwhile=None):
        """Returns all items, with a pause after the first."""
        items = iter(items)
        first = next(items)
        self.pause(meanwhile)
        return [first, *items]

    def make_slow_callback(self, meanwhile=None):
        """Returns a function for progress reports, which pauses at its tenth call."""
        calls = count(1)
        return lambda *_, **__: self.pause(meanwhile) if next(calls) == 10 else None

    def run_suspended(self, line, has_begun, meanwhile=None, **options):
        """Returns the output of a command that prints nothing while it works. It is suspended once it has begun."""
        with self.start(line, **options) as process:
            while process.poll() is None and not has_begun():
                time.sleep(0.02)
            process.send_signal(signal.SIGSTOP)
            self.pause(meanwhile)
            process.send_signal(signal.SIGCONT)
        return parse_lines(process.output)

    @contextmanager
    def slow_down_store(self, meanwhile=None):
        """Makes all connections of this process to the bucket wait for a pause, which the first one begins."""
        connect, lock, pauses = socket.socket.connect, threading.Lock(), [meanwhile]

        def connect_slowly(connection, address):
            if f"{address[0]}:{address[1]}" == self.cluster.s3_address:
                with lock:
                    if pauses:
                        self.pause(pauses.pop())
            return connect(connection, address)

        with mock.patch.object(socket.socket, "connect", connect_slowly):
            yield
        assert not pauses, "nothing has connected to the bucket"

    # Making items

    def create_repository(self, name):
        """Creates a repository with the tag `empty`, and with the objects that `fill` copies on the branch `seeds`."""
        self.run(f"repo create {name}")
        self.run(f"repo options {name} --inline-limit {INLINE_BYTES}")
        self.run(f"tag create braid://{name}/empty main")
        self.run(f"branch create braid://{name}/seeds empty")
        seeds = {f"{age}-{seed}": content_of_seed(age, seed) for age in ("old", "new") for seed in range(2 * SEEDS)}
        self.run(f"put -r {write_files(self.cluster.folder / 'seeds', seeds)} braid://{name}/seeds/")

    def fill(self, branch, version, paths=PATHS, choose_seed=seed_of):
        """Stages a copy of a seed at each path."""
        copies = [
            {"reference": "seeds", "source": f"{version}-{choose_seed(number)}", "path": path}
            for number, path in enumerate(paths)
        ]
        operations = [{"repository": "lake", "branch": branch, "copy": copy} for copy in copies]
        for batch in split_into_batches(operations):
            self.grpc.call("Apply", operations=batch)

    def create_branch(self, source):
        """Creates a branch of the repository `lake`, and returns its name."""
        return self.grpc.call("CreateBranch", name=f"branch-{next(self._numbers)}", source=source).name

    def call_for_each(self, method, requests):
        """Makes many calls, several at a time, and returns their responses in order."""
        with ThreadPoolExecutor(16) as pool:
            return list(pool.map(lambda fields: self.grpc.call(method, **fields), requests))


def start_lake(cluster, *options):
    """Starts `braid up` over the local S3."""
    clock = Clock(cluster)
    cluster.s3()
    server = cluster.up(*options, variables={"BRAID_MASTER_KEY": cluster.variables["BRAID_MASTER_KEY"]})
    return Lake(cluster, clock, server, server.first_key())


def split_into_batches(items, size=1_000):
    return [items[first : first + size] for first in range(0, len(items), size)]


def parse_lines(output):
    return [json.loads(line) for line in output.splitlines()]


def select(field, lines):
    """Returns the field of each line that has it."""
    return [line[field] for line in lines if field in line]
