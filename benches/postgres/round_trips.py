"""The statements of each hot request on a warm node with one client, and how many of them follow one another.

Statements come from the node's metrics, less its rate while it is idle. They include the background work that a
request causes at once. Serial round trips are the time that a request loses when a relay delays all statements,
divided by that delay.

Variables:
    CALLS     of each request, with and without the delay: 20
    DELAY_MS  20
"""

import contextlib
import itertools
import socket
import statistics
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Iterator

from harness import LOOPBACK, Cluster, Server, counts, figure, setting
from harness.client import Client
from harness.postgres import url_of

KINDS = ("read", "scan", "write", "upkeep")
IDLE_SECONDS = 3


class Relay:
    """Forwards connections to a server, and holds back each request for `delay` seconds."""

    def __init__(self, server: str) -> None:
        self.delay = 0.0
        self._server = (LOOPBACK, int(server.rsplit(":", 1)[1]))
        self._listener = socket.create_server((LOOPBACK, 0))
        self.address = f"{LOOPBACK}:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, server = self._listener.accept()[0], socket.create_connection(self._server)
                for source, sink in (client, server), (server, client):
                    sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self._copy, args=(source, sink, source is client), daemon=True).start()

    def _copy(self, source: socket.socket, sink: socket.socket, is_delayed: bool) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                if is_delayed and self.delay:
                    time.sleep(self.delay)
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


def statements(node: Server) -> Counter[str]:
    page = node.metrics()
    return Counter({kind: round(page.total("braid_postgres_statements_total", kind=kind)) for kind in KINDS})


class Meter:
    """Records the time and the statements of requests, by their names."""

    def __init__(self, node: Server) -> None:
        self._node = node
        self.seconds: dict[str, list[float]] = defaultdict(list)
        self.statements: dict[str, Counter[str]] = defaultdict(Counter)
        # The time in which the statements were counted, which includes that of reading the metrics.
        self.window: dict[str, float] = defaultdict(float)

    @contextlib.contextmanager
    def measuring(self, name: str) -> Iterator[None]:
        before, begun = statements(self._node), time.monotonic()
        yield
        self.seconds[name].append(time.monotonic() - begun)
        self.statements[name] += statements(self._node) - before
        self.window[name] += time.monotonic() - begun


def make_requests(client: Client, meter: Meter, branch: str) -> None:
    with meter.measuring("create_branch"):
        client.call("CreateBranch", name=branch, source="main")
    with meter.measuring("first_put"):
        client.put(branch, f"{branch}/a", b"a")
    with meter.measuring("put"):
        client.put(branch, f"{branch}/b", b"b")
    for name, reference, path in ("committed", "main", "seed"), ("staged", branch, f"{branch}/b"):
        with meter.measuring(f"stat_{name}"):
            client.call("StatObject", reference=reference, path=path)
        with meter.measuring(f"list_{name}"):
            client.call("ListObjects", reference=reference, page_size=1000)
    with meter.measuring("commit"):
        client.call("Commit", branch=branch, message=branch)
    with meter.measuring("merge"):
        client.call("Merge", source=branch, destination="main")


def measure(cluster: Cluster) -> None:
    database = cluster.postgres()
    cluster.s3()
    key, calls, delay = cluster.create_key(), counts("CALLS", "20")[0], setting("DELAY_MS", 20) / 1000
    with contextlib.closing(Relay(database.address)) as relay:
        cluster.variables["BRAID_KV"] = url_of(relay.address, password=database.password)
        node = cluster.node()
        warm_up, idle, direct, delayed = (Meter(node) for _ in range(4))
        branches = (f"branch-{number}" for number in itertools.count())
        with Client([node.grpc], key) as client:
            client.create_repository()
            make_requests(client, warm_up, next(branches))
            time.sleep(1)
            with idle.measuring("idle"):
                time.sleep(IDLE_SECONDS)
            for _ in range(calls):
                for meter, relay.delay in (direct, 0), (delayed, delay):
                    make_requests(client, meter, next(branches))
    idle_rates = {kind: idle.statements["idle"][kind] / idle.window["idle"] for kind in KINDS}
    figure("postgres.idle.statements", sum(idle_rates.values()), "1/s")
    for name, counted in direct.statements.items():
        each = {kind: max(0, counted[kind] - idle_rates[kind] * direct.window[name]) / calls for kind in KINDS}
        for kind, count in (each | {"all": sum(each.values())}).items():
            if count >= 0.05 or kind == "all":
                figure(f"postgres.{name}.statements.{kind}", round(count, 1), "statements")
        lost = statistics.median(delayed.seconds[name]) - statistics.median(direct.seconds[name])
        figure(f"postgres.{name}.serial", round(lost / delay, 1), "trips")
