"""Starts and stops the processes of a cluster. Needs Linux.

    with Cluster(program("BRAID")) as cluster:
        cluster.tikv()
        cluster.s3(latency_ms=30)
        key = cluster.create_key()
        node = cluster.node()
        cluster.command(node, key, "repo", "create", "lake")

Variables:
    KV                `postgres` makes `kv` start PostgreSQL, which needs POSTGRES_BIN, instead of TiKV
    TIKV_TEST_SERVER  TiKV's protocol server
    PD                HOST:PORT of a real TiKV to use instead. Each cluster has a prefix of its own, whose keys stay.
    KV_OPTIONS        more parameters for the address of TiKV, as `a=1&b=2`; not given to BEFORE
    NODE_OPTIONS      more options for nodes; not given to BEFORE
    KEEP              1 keeps the folder with the logs. It is also kept after a failure.
"""

import json
import os
import re
import secrets
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import TracebackType

from .failures import Failure
from .network import LOOPBACK, listens, request, reserve_port
from .postgres import Postgres
from .processes import Key, Process, Server
from .settings import program, programs

BUCKET = "lake"
EXPRESS_BUCKET = "ranges--use1-az4--x-s3"
S3_LOGIN = {"AWS_ACCESS_KEY_ID": "dev-s3", "AWS_SECRET_ACCESS_KEY": "dev-s3-secret", "AWS_REGION": "us-east-1"}


def with_settings(url: str, settings: str) -> str:
    """Adds settings to the URL of a key-value store."""
    return f"{url}{'&' if '?' in url else '?'}{settings}"


def shared_store(default: str = "tikv") -> str:
    """Returns the kind of key-value store that the variable KV names."""
    kind = os.environ.get("KV") or default
    if kind not in ("tikv", "postgres"):
        raise Failure(f"KV must be `tikv` or `postgres`, but is '{kind}'")
    return kind


class Cluster:
    """The processes of one installation, which end with the `with` block.

    `variables` is the environment of each process that is started next; the stores add their addresses to it.
    A `prefix` is a command that executes the rest in its own place, such as `ip netns exec a` or `taskset -c 0`.
    """

    def __init__(self, braid: str) -> None:
        self.braid = braid
        self.folder = Path(tempfile.mkdtemp(prefix="braid-cluster-"))
        self.processes: list[Process] = []
        self.s3_address = ""
        self.keep_logs = os.environ.get("KEEP") == "1"
        self._reservations: list[socket.socket] = []
        # Nothing of the user's own installation, account or proxy may reach these processes.
        foreign = re.compile(r"(BRAID_(?!LOG$|TEST_TINY_TREES$)|AWS_|AZURE_|IDENTITY_|OTEL_).*|.*_proxy", re.IGNORECASE)
        self.variables = {name: value for name, value in os.environ.items() if not foreign.fullmatch(name)} | {
            "HOME": str(self.folder),
            "XDG_CONFIG_HOME": str(self.folder),
            "AWS_EC2_METADATA_DISABLED": "true",
            **S3_LOGIN,
            "BRAID_MASTER_KEY": secrets.token_hex(32),
        }

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        for process in reversed(self.processes):
            process.kill()
        for reservation in self._reservations:
            reservation.close()
        if isinstance(error, Exception) or self.keep_logs:
            print(f"The logs are in {self.folder}.", file=sys.stderr)
        else:
            shutil.rmtree(self.folder)

    def address(self, host: str = LOOPBACK) -> str:
        """Returns HOST:PORT with a free port, which is reserved until the cluster ends."""
        self._reservations.append(reserve_port())
        return f"{host}:{self._reservations[-1].getsockname()[1]}"

    def check_logs(self) -> None:
        """Fails if a process has logged a panic."""
        for process in self.processes:
            if panic := re.search(r"panicked.*\n?.*", process.log.read_text(errors="replace")):
                raise Failure(f"{process.name} {panic[0]}")

    def start(self, name: str, command: Sequence[str], address: str | None = None) -> Process:
        """Starts any program, and waits until it listens on the address."""
        process = Process(name, command, self.variables, self.folder)
        self.processes.append(process)
        if address:
            process.wait_until("listens", lambda: listens(address))
        return process

    def tikv(self, *options: str, address: str | None = None, prefix: Sequence[str] = ()) -> Process | None:
        """Starts TiKV's protocol server. With PD it starts nothing, and chooses a prefix of keys."""
        process = None
        parameters = [self._tuning("KV_OPTIONS", self.braid)]
        if pd := os.environ.get("PD"):
            parameters.append(f"prefix=run-{secrets.token_hex(6)}")
            # The safe point belongs to all users of that cluster.
            self.variables["BRAID_MVCC_RETENTION"] = "off"
        else:
            pd = address or self.address()
            process = self.start("tikv", [*prefix, program("TIKV_TEST_SERVER"), "--listen", pd, *options], pd)
        self.variables["BRAID_KV"] = f"tikv://{pd}?{'&'.join(filter(None, parameters))}".rstrip("?")
        return process

    def postgres(self, **settings: object) -> Postgres:
        """Starts PostgreSQL with these settings of postgresql.conf. Servers that start later keep their rows there."""
        server = Postgres(self, settings=settings)
        self.variables["BRAID_KV"] = server.url
        self.variables.pop("BRAID_MVCC_RETENTION", None)
        return server

    def kv(self) -> None:
        """Starts the key-value store that the variable KV names: `tikv`, which is the default, or `postgres`."""
        if shared_store() == "postgres":
            self.postgres()
        else:
            self.tikv()

    def s3(
        self,
        *options: str,
        latency_ms: float = 0,
        express: bool = False,
        address: str | None = None,
        prefix: Sequence[str] = (),
    ) -> Process:
        """Starts the local S3. With `express`, servers also use its directory bucket, which has no latency."""
        self.s3_address = address or self.address()
        self.variables["BRAID_S3_ENDPOINT"] = f"http://{self.s3_address}"
        self.variables["BRAID_STORAGE"] = f"s3://{BUCKET}/braid"
        if express:
            self.variables["BRAID_EXPRESS_STORAGE"] = f"s3://{EXPRESS_BUCKET}/braid"
        command = [*prefix, self.braid, "dev-s3", "--listen", self.s3_address, "--latency", str(latency_ms)]
        command += ["--directory-latency", "0", "--bucket", BUCKET, "--bucket", EXPRESS_BUCKET, *options]
        return self.start("s3", command, self.s3_address)

    def set_s3(self, **settings: object) -> None:
        """Changes settings of the local S3, such as `latency_ms`."""
        status, text = request(self.s3_address, "PUT", "/_dev/settings", json.dumps(settings))
        if status != 200:
            raise Failure(f"the local S3 refused {settings}: {text}")

    def server(
        self,
        role: str,
        *options: str,
        name: str | None = None,
        braid: str | None = None,
        host: str = LOOPBACK,
        grpc: str | None = None,
        http: str | None = None,
        prefix: Sequence[str] = (),
        variables: Mapping[str, str | None] | None = None,
        wait: bool = True,
    ) -> Server:
        """Starts a role on free ports of `host`, or on `grpc` and `http`, and waits until it is ready.

        A variable whose value is None is removed from the server's environment.
        """
        grpc, http = grpc or self.address(host), http or self.address(host)
        merged = {**self.variables, "BRAID_GRPC": grpc, "BRAID_HTTP": http, **(variables or {})}
        own = {variable: value for variable, value in merged.items() if value is not None}
        command = [*prefix, braid or self.braid, role, *options]
        server = Server(name or f"{role}{len(self.processes)}", command, own, self.folder)
        server.grpc, server.http = grpc, http
        server.probe = "/healthz" if role in ("worker", "coordinator") else "/readyz"
        self.processes.append(server)
        if wait:
            server.wait_until("is ready", lambda: server.ready() and (role == "gateway" or listens(server.grpc)))
        return server

    def up(
        self,
        *options: str,
        like: Server | None = None,
        http: str | None = None,
        variables: Mapping[str, str] | None = None,
    ) -> Server:
        """Starts `braid up` as a user would: it makes its own master key, and has S3 credentials only if it uses S3.

        Without `--data`, its data is in `folder / server.name`. `like` is a stopped server whose place it takes.
        """
        name, grpc, http = (like.name, like.grpc, like.http) if like else (f"up{len(self.processes)}", None, http)
        unset = dict.fromkeys(["BRAID_MASTER_KEY", *([] if self.s3_address else S3_LOGIN)])
        own = {**unset, "BRAID_DATA": str(self.folder / name), **(variables or {})}
        server = self.server("up", *options, name=name, grpc=grpc, http=http, variables=own, wait=False)
        # The readiness probe may be behind TLS or on another port.
        server.wait_for(r"HTTP +\S+\n")
        return server

    def store(self) -> Server:
        """Starts `braid store`, whose bucket is `braid.local`. Servers that start later keep their objects there."""
        self.s3_address = self.address()
        options = ["--data", str(self.folder / "store"), "--http", self.s3_address]
        store = self.server("store", *options, http=self.s3_address, wait=False)
        self.variables |= store.exported("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")
        self.variables |= {"BRAID_S3_ENDPOINT": store.url, "BRAID_STORAGE": "s3://braid.local/braid"}
        return store

    def node(self, *options: str, braid: str | None = None, like: Server | None = None, wait: bool = True) -> Server:
        """Starts a metadata node, or `braid up` without BRAID_KV. `like` is a stopped node whose place it takes."""
        tuning = shlex.split(self._tuning("NODE_OPTIONS", braid or self.braid))
        role = "metadata" if "BRAID_KV" in self.variables else "up"
        name, grpc, http = (like.name, like.grpc, like.http) if like else (None, None, None)
        return self.server(role, *options, *tuning, braid=braid, name=name, grpc=grpc, http=http, wait=wait)

    def workers(self, count: int) -> list[Server]:
        """Starts workers. Nodes that start later get them from the coordinators, or else as a list."""
        workers = [self.server("worker") for _ in range(count)]
        if workers and "BRAID_COORDINATORS" not in self.variables:
            self.variables["BRAID_WORKERS"] = ",".join(worker.grpc for worker in workers)
        return workers

    def coordinators(self, hosts: Sequence[str] = (LOOPBACK,), prefixes: Sequence[Sequence[str]] = ()) -> list[Server]:
        """Starts a coordinator on each host, under the prefix of the same index."""
        peers = [self.address(host) for host in hosts]
        self.variables["BRAID_COORDINATORS"] = ",".join(peers)
        group = []
        for number, (host, peer) in enumerate(zip(hosts, peers, strict=True)):
            options = ["--data", str(self.folder / f"coordinator{number}"), "--peers", ",".join(peers)]
            prefix = prefixes[number] if prefixes else ()
            group.append(self.server("coordinator", *options, host=host, grpc=peer, prefix=prefix, wait=False))
        for coordinator in group:
            coordinator.wait_until("is ready", coordinator.ready)
        return group

    def create_key(self, user: str = "admin") -> Key:
        """Creates a key in the shared key-value store, and its user with the role admin."""
        return Key.printed_in(self.execute([self.braid, "key", "create", "--user", user]))

    def command(self, node: Server, key: Key, *arguments: str, braid: str | None = None) -> str:
        """Runs the command line against a node, and returns its output."""
        variables = key.variables() | {"BRAID_ENDPOINT": f"http://{node.grpc}"}
        return self.execute([braid or self.braid, *arguments], variables)

    def execute(self, command: Sequence[str], variables: Mapping[str, str] | None = None) -> str:
        """Runs a program to its end, and returns its output. Fails unless it ends with 0."""
        own = self.variables | dict(variables or {})
        ended = subprocess.run(
            command, env=own, cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True, text=True
        )
        if ended.returncode != 0:
            said = (ended.stdout[-2000:] + ended.stderr[-2000:]).strip()
            raise Failure(f"`{shlex.join(command)}` ended with {ended.returncode}: {said}")
        return ended.stdout

    @staticmethod
    def _tuning(variable: str, braid: str) -> str:
        """Returns options that only the new program may know."""
        return "" if braid == programs().get("before.") else os.environ.get(variable, "")
