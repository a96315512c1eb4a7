"""Starts and stops the processes of a cluster, and reads their CPU time, memory and metrics. Needs Linux.

    with Cluster(program("BRAID")) as cluster:
        cluster.tikv()
        cluster.s3(latency_ms=30)
        key = cluster.create_key()
        node = cluster.node()
        cluster.command(node, key, "repo", "create", "lake")

Variables:
    TIKV_TEST_SERVER  TiKV's protocol server
    PD                HOST:PORT of a real TiKV to use instead. Each cluster has a prefix of its own, whose keys stay.
    KV_OPTIONS        more parameters for the address of TiKV, as `a=1&b=2`; not given to BEFORE
    NODE_OPTIONS      more options for nodes; not given to BEFORE
    KEEP              1 keeps the folder with the logs. It is also kept after a failure.
"""

import http.client
import json
import os
import random
import re
import secrets
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType

LOOPBACK = "127.0.0.1"
BUCKET = "lake"
EXPRESS_BUCKET = "ranges--use1-az4--x-s3"
MIB = 1 << 20

# Below the ports that the system gives to outgoing connections.
PORTS = range(10_000, 32_000)
START_SECONDS = 60
STOP_SECONDS = 40


class Failure(Exception):
    """The run cannot go on, or has found a fault."""


def program(variable: str) -> str:
    """Returns the absolute path of the program that a variable names."""
    found = shutil.which(os.environ.get(variable, ""))
    if not found:
        raise Failure(f"{variable} must name a program, but is '{os.environ.get(variable, '')}'")
    return os.path.abspath(found)


def programs() -> dict[str, str]:
    """Returns the programs to measure by the prefix of their figures: BEFORE if it is set, and BRAID."""
    before = {"before.": program("BEFORE")} if os.environ.get("BEFORE") else {}
    return before | {"": program("BRAID")}


def setting(variable: str, default: float) -> float:
    """Returns the positive number in a variable."""
    text = os.environ.get(variable) or str(default)
    if not re.fullmatch(r"\d+(\.\d+)?", text) or float(text) == 0:
        raise Failure(f"{variable} must be a positive number, but is '{text}'")
    return float(text)


def counts(variable: str, default: str, least: int = 1) -> list[int]:
    """Returns the whole numbers in a variable, which spaces separate."""
    words = os.environ.get(variable, "").split() or default.split()
    if not all(word.isdecimal() and int(word) >= least for word in words):
        raise Failure(f"{variable} must be whole numbers from {least} on, but is '{' '.join(words)}'")
    return [int(word) for word in words]


def figure(name: str, value: float, unit: str) -> None:
    """Prints a result."""
    digits = 0 if value == round(value, 0) or abs(value) >= 1000 else 1 if abs(value) >= 10 else 3
    print(f"figure {name} {value:.{digits}f} {unit}", flush=True)


def quantile(values: Sequence[float], share: float) -> float:
    """Returns the value that this share of the values does not exceed."""
    if not values:
        raise Failure("nothing was measured")
    return sorted(values)[min(int(share * len(values)), len(values) - 1)]


def wait_until(what: str, holds: Callable[[], bool], seconds: float = START_SECONDS) -> None:
    """Polls a condition, and fails if it does not hold in time."""
    deadline = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > deadline:
            raise Failure(f"waited {seconds:.0f} s in vain until {what}")
        time.sleep(0.05)


def run(main: Callable[[], None]) -> None:
    """Runs a script. A signal unwinds it, so that its processes are stopped."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        main()
    except Failure as failure:
        sys.exit(f"failed: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)


def request(address: str, method: str, path: str, body: str | None = None, seconds: float = 10) -> tuple[int, str]:
    """Returns the status and the body of an HTTP response."""
    connection = http.client.HTTPConnection(address, timeout=seconds)
    try:
        connection.request(method, path, body)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def listens(address: str) -> bool:
    host, port = address.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), timeout=1).close()
    except OSError:
        return False
    return True


@dataclass(frozen=True)
class Key:
    """An access key."""

    id: str
    secret: str

    @staticmethod
    def printed_in(text: str) -> "Key":
        found = dict(re.findall(r"export (\w+)=(\S+)", text))
        return Key(found["BRAID_ACCESS_KEY_ID"], found["BRAID_SECRET_ACCESS_KEY"])

    def variables(self) -> dict[str, str]:
        return {"BRAID_ACCESS_KEY_ID": self.id, "BRAID_SECRET_ACCESS_KEY": self.secret}


class Process:
    """A started program. Its output is appended to `log`."""

    def __init__(self, name: str, command: Sequence[str], variables: Mapping[str, str], folder: Path) -> None:
        self.name = name
        self.log = folder / f"{name}.log"
        with self.log.open("ab") as log:
            # In a session of its own, Ctrl-C does not reach it before the processes that need it have stopped.
            self.child = subprocess.Popen(
                command,
                env=variables,
                cwd=folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.pid = self.child.pid

    def runs(self) -> bool:
        return self.child.poll() is None

    def last_lines(self, count: int = 10) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-count:])

    def check(self) -> None:
        """Fails if the process has ended."""
        if not self.runs():
            raise Failure(f"{self.name} ended with {self.child.returncode}:\n{self.last_lines()}")

    def wait_until(self, what: str, holds: Callable[[], bool]) -> None:
        """Polls a condition while the process runs."""

        def holds_while_running() -> bool:
            self.check()
            return holds()

        wait_until(f"{self.name} {what}", holds_while_running)

    def stop(self) -> None:
        """Asks the process to end, and kills it if it does not."""
        self.child.terminate()
        self.child.send_signal(signal.SIGCONT)
        try:
            self.child.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()

    def kill(self) -> None:
        self.child.kill()
        self.child.wait()

    def cpu_seconds(self) -> float:
        """Returns the CPU time of all threads, those that have ended included."""
        self.check()
        fields = Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def resident_bytes(self) -> int:
        self.check()
        return int(Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


class Server(Process):
    """A role of Braid. `grpc` and `http` are its HOST:PORT."""

    grpc: str
    http: str
    probe: str

    def ready(self, seconds: float = 5) -> bool:
        """Returns whether the readiness probe succeeds in time."""
        try:
            return request(self.http, "GET", self.probe, seconds=seconds)[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def metric(self, name: str, **labels: str) -> float:
        """Returns the sum of a metric's series that have these labels; 0 if there is none."""
        wanted = {f'{label}="{value}"' for label, value in labels.items()}
        text = request(self.http, "GET", "/metrics")[1]
        series = re.findall(rf"^{re.escape(name)}(?:\{{(.*)\}})? (\S+)$", text, re.MULTILINE)
        return sum(float(value) for found, value in series if wanted <= set(found.split(",")))


class Cluster:
    """The processes of one installation, which end with the `with` block.

    `variables` is the environment of each process that is started next; `tikv` and `s3` add their addresses to it.
    A `prefix` is a command that executes the rest in its own place, such as `ip netns exec a` or `taskset -c 0`.
    """

    def __init__(self, braid: str) -> None:
        self.braid = braid
        self.folder = Path(tempfile.mkdtemp(prefix="braid-cluster-"))
        self.processes: list[Process] = []
        self.s3_address = ""
        self._ports = iter(random.sample(PORTS, len(PORTS)))
        # Nothing of the user's own installation, account or proxy may reach these processes.
        foreign = re.compile(r"(BRAID_(?!LOG$)|AWS_|OTEL_).*|.*_proxy", re.IGNORECASE)
        self.variables = {name: value for name, value in os.environ.items() if not foreign.fullmatch(name)} | {
            "HOME": str(self.folder),
            "XDG_CONFIG_HOME": str(self.folder),
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ACCESS_KEY_ID": "dev-s3",
            "AWS_SECRET_ACCESS_KEY": "dev-s3-secret",
            "AWS_REGION": "us-east-1",
            "BRAID_MASTER_KEY": secrets.token_hex(32),
        }

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        for process in reversed(self.processes):
            process.kill()
        if isinstance(error, Exception) or os.environ.get("KEEP") == "1":
            print(f"The logs are in {self.folder}.", file=sys.stderr)
        else:
            shutil.rmtree(self.folder)

    def address(self, host: str = LOOPBACK) -> str:
        """Returns HOST:PORT with a port that is free here."""
        for port in self._ports:
            with socket.socket() as probe:
                try:
                    probe.bind((LOOPBACK, port))
                except OSError:
                    continue
            return f"{host}:{port}"
        raise Failure("no port is free")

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
        variables: Mapping[str, str] | None = None,
        wait: bool = True,
    ) -> Server:
        """Starts a role on free ports of `host`, or on `grpc` and `http`, and waits until it is ready."""
        grpc, http = grpc or self.address(host), http or self.address(host)
        own = self.variables | {"BRAID_GRPC": grpc, "BRAID_HTTP": http} | dict(variables or {})
        command = [*prefix, braid or self.braid, role, *options]
        server = Server(name or f"{role}{len(self.processes)}", command, own, self.folder)
        server.grpc, server.http = grpc, http
        server.probe = "/healthz" if role in ("worker", "coordinator") else "/readyz"
        self.processes.append(server)
        if wait:
            server.wait_until("is ready", lambda: server.ready() and (role == "gateway" or listens(server.grpc)))
        return server

    def node(self, *options: str, braid: str | None = None, like: Server | None = None) -> Server:
        """Starts a metadata node, or `braid up` without TiKV. `like` is a stopped node whose place it takes."""
        tuning = shlex.split(self._tuning("NODE_OPTIONS", braid or self.braid))
        role = "metadata" if "BRAID_KV" in self.variables else "up"
        name, grpc, http = (like.name, like.grpc, like.http) if like else (None, None, None)
        return self.server(role, *options, *tuning, braid=braid, name=name, grpc=grpc, http=http)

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
        """Creates a key in TiKV, and its user with full access."""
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
