"""The servers of one key-value store, and connections to each by all protocols."""

import time
from contextlib import closing, contextmanager
from functools import partial

from harness import Failure, Key
from harness.client import CALL_SECONDS, Client
from harness.clock import Clock
from harness.cluster import with_settings
from harness.connection import S3, Connection

WORKERS = ("worker0", "worker1")


def poll(what, result):
    """Returns the first result that is true. Most jobs of a server end within milliseconds."""
    begun = time.monotonic()
    while not (found := result()):
        if (waited := time.monotonic() - begun) > CALL_SECONDS:
            raise Failure(f"waited {CALL_SECONDS} s in vain until {what}")
        time.sleep(min(0.01 + waited / 4, 1))
    return found


def part_of(url, name):
    """Returns the URL of a schema or a prefix. On a real TiKV, the URL already has the prefix of this run."""
    if url.startswith("postgres"):
        return with_settings(url, f"schema={name.replace('-', '_')}")
    return url.replace("prefix=", f"prefix={name}-") if "prefix=" in url else with_settings(url, f"prefix={name}")


class Node:
    """gRPC goes to `server`, and HTTP to `gateway`, which may be the same process."""

    def __init__(self, server, gateway, key, now):
        self.server, self.key = server, key
        self.grpc = Client([server.grpc], key)
        self.connection = Connection(gateway.http)
        self.s3 = S3(self.connection, key, now)

    def close(self):
        self.grpc.__exit__()
        self.connection.close()

    def call(self, method, repository=None, /, **fields):
        return self.grpc.call(method, **({"repository": repository.name} if repository else {}), **fields)

    def items(self, method, repository, /, **fields):
        """Returns the items of all batches of a streaming call."""
        batches = self.grpc.stream(method, repository=repository.name, **fields)
        return [item for batch in batches for item in getattr(batch, batch.DESCRIPTOR.fields[0].name)]

    def http(self, method, target, body=b"", headers=None):
        return self.connection.send(method, target, body, dict(self.grpc.login) | (headers or {}))


class Installation:
    """A new, empty store: a part of the store at the URL `kv`, or else a folder. `store` has its options.

    `servers` has its processes by the names of their machines, such as `node0`, each of which has its own clock.
    """

    def __init__(self, cluster, clock, name, kv):
        self.cluster, self.clock, self.name = cluster, clock, name
        if kv:
            self.store = ["--kv", part_of(kv, name)]
        else:
            self.store = ["--data", str(cluster.folder / name)]
        self.variables = Clock.SERVER | {"BRAID_AUDIT_RETENTION": "30d"}
        self.key = None
        self.servers = {}
        self.nodes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self, count=1, with_workers=False):
        """Starts `braid up` for each node. That cannot use workers, so with them each role is a process."""
        if with_workers:
            self.key = self.key or self.create_key()
            self._start("coordinator")
            self.variables["BRAID_COORDINATORS"] = self.servers["coordinator"].grpc
            for machine in (*WORKERS, "gateway"):
                self._start(machine)
        for index in range(count):
            self._start(f"node{index}")
            self.key = self.key or self.servers[f"node{index}"].first_key()
            self.nodes.append(self.connect(index))

    def create_key(self):
        command = [self.cluster.braid, "key", "create", "--user", "admin", *self.store]
        return Key.printed_in(self.cluster.execute(command, self.variables))

    def connect(self, index):
        """Returns new connections to a node. S3 requests are signed with their server's time, as SDKs learn to do."""
        machine = f"node{index}"
        http = "gateway" if "gateway" in self.servers else machine
        return Node(self.servers[machine], self.servers[http], self.key, partial(self.clock.now, http))

    def reconnect(self):
        for index, node in enumerate(self.nodes):
            node.close()
            self.nodes[index] = self.connect(index)

    def restart(self, machine, variables=None):
        """Kills a process, and starts another in its place."""
        self.servers[machine].kill()
        self._start(machine, variables)
        self.reconnect()

    def kill(self):
        while self.nodes:
            self.nodes.pop().close()
        while self.servers:
            self.servers.popitem()[1].kill()

    def schedulers(self):
        """Returns the processes that run background tasks."""
        return [server for machine, server in self.servers.items() if machine != "coordinator"]

    def metric(self, name, **labels):
        return sum(server.metric(name, **labels) for server in self.schedulers())

    @contextmanager
    def extra_node(self, s3_endpoint):
        """Yields one more node on a shared store, which reaches S3 at this URL. Its timers never jump."""
        own = {"BRAID_S3_ENDPOINT": s3_endpoint, "SHIFTED_CLOCK_ROLE": None}
        server = self._server("extra", "up", *self.store, variables=own)
        with closing(Node(server, server, self.key, partial(self.clock.now, "extra"))) as node:
            yield node
        # Unlike a kill, this releases its leases.
        server.stop()

    def _start(self, machine, variables=None):
        role = machine.rstrip("0123456789")
        if role == "node":
            role = "metadata" if "gateway" in self.servers else "up"
        options = [] if role == "coordinator" else self.store
        # The others know a coordinator by its address.
        grpc = self.servers[machine].grpc if role == "coordinator" and machine in self.servers else None
        self.servers[machine] = self._server(machine, role, *options, grpc=grpc, variables=variables)

    def _server(self, machine, role, *options, grpc=None, variables=None):
        name = f"{self.name}-{machine}"
        own = self.variables | self.clock.on_machine(machine) | {"BRAID_DATA": name} | (variables or {})
        return self.cluster.server(role, *options, name=name, grpc=grpc, variables=own)
