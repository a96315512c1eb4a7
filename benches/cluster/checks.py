"""Merges into one branch whose pre-merge webhook takes 200 ms, and without it, by REST on Braid and on lakeFS.

All servers use the local S3. Braid runs as `braid up`, and as two gateways over TiKV; lakeFS with its local database.

Variables, besides those of tests/harness/cluster.py:
    BRAID, LAKEFS  the programs
    CLIENTS        32
    SECONDS_EACH   longest time for the merges: 15
    MERGES         branches that each client has to merge: 15. The measurement ends when one client has no more.
"""

import itertools
import json
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import BUCKET, LOOPBACK, Cluster, Failure, Key, LakeFs, counts, figure, program, quantile, run, setting
from harness.client import at_once
from rest import Rest

CHECK_SECONDS = 0.2

# The addresses of a server's REST API, and a key.
Api = tuple[list[str], Key]


class Check(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    calls = 0

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        Check.calls += 1
        time.sleep(CHECK_SECONDS)
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")


class Endpoint(ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, *_: object) -> None:
        """A server may hang up on a check whose plan is outdated."""


def braid_up(cluster: Cluster) -> Api:
    node = cluster.node()
    return [node.http], node.first_key()


def braid_on_tikv(cluster: Cluster) -> Api:
    cluster.tikv()
    key = cluster.create_key()
    return [cluster.server("gateway").http for _ in range(2)], key


def lakefs(cluster: Cluster) -> Api:
    server = LakeFs(cluster, {"logging.level": "ERROR"})
    return [server.http], server.key


def prepare(api: Api, repository: str, url: str | None) -> list[Rest]:
    """Makes a repository with its hook, and the branches of each client."""
    homes = itertools.islice(itertools.cycle(api[0]), counts("CLIENTS", "32")[0])
    clients = [Rest(address, api[1], repository) for address in homes]
    clients[0].send("", {"name": repository, "storage_namespace": f"s3://{BUCKET}/braid/{repository}"})
    hook = {"id": "check", "type": "webhook", "properties": {"url": url}}
    action = json.dumps({"name": "check", "on": {"pre-merge": None}, "hooks": [hook]})
    clients[0].commit("main", "_lakefs_actions/check.yaml" if url else "seed", action.encode())

    def make_branches(number: int) -> None:
        for name in (f"source-{number}-{branch}" for branch in range(counts("MERGES", "15")[0])):
            clients[number].call("branches", {"name": name, "source": "main"})
            clients[number].commit(name, f"merges/{name}", b"1")

    at_once(make_branches, range(len(clients)))
    return clients


def measure(name: str, clients: list[Rest]) -> float:
    """Has each client merge, and repeat a merge that fails. Returns the merges a second."""
    over, started, Check.calls = threading.Event(), time.monotonic(), 0
    until = started + setting("SECONDS_EACH", 15)
    waits: list[float] = []
    ends: list[float] = []
    failures: list[int] = []

    def drive(number: int) -> float:
        client = clients[number]
        client.connection.close()
        for branch in range(counts("MERGES", "15")[0]):
            begun = time.monotonic()
            while not over.is_set() and time.monotonic() < until:
                status, _ = client.send(f"{client.repository}/refs/source-{number}-{branch}/merge/main", {})
                if status == 200:
                    ends.append(time.monotonic())
                    waits.append(ends[-1] - begun)
                    break
                failures.append(status)
        over.set()
        return time.monotonic()

    # The rate counts only while all clients work.
    ended = min(at_once(drive, range(len(clients))))
    clients[0].connection.close()
    listed = json.loads(clients[0].call("refs/main/objects/ls?prefix=merges/&amount=1000"))["results"]
    if len(listed) != min(len(ends), 1000):
        raise Failure(f"{len(ends)} merges were acknowledged, but the branch has {len(listed)}")
    rate = sum(end <= ended for end in ends) / (ended - started)
    figure(f"{name}.rate", rate, "1/s")
    figure(f"{name}.p99", quantile(waits, 0.99) * 1000, "ms")
    figure(f"{name}.failed", len(failures), "calls")
    figure(f"{name}.checks_per_merge", Check.calls / len(ends), "calls")
    return rate


def main() -> None:
    endpoint = Endpoint((LOOPBACK, 0), Check)
    threading.Thread(target=endpoint.serve_forever, daemon=True).start()
    servers: dict[str, Callable[[Cluster], Api]] = {"lakefs": lakefs, "up": braid_up, "tikv": braid_on_tikv}
    rates: dict[str, float] = {}
    for name, start in servers.items():
        with Cluster(program("BRAID")) as cluster:
            cluster.s3()
            host = cluster.variables["BRAID_WEBHOOK_HOSTS"] = f"{LOOPBACK}:{endpoint.server_port}"
            api = start(cluster)
            measure(f"checks.{name}.none", prepare(api, "plain", None))
            checked = prepare(api, "checked", f"http://{host}/")
            rates[name] = measure(f"checks.{name}.webhook", checked)
        if name != "lakefs":
            figure(f"checks.{name}.webhook.rate_to_lakefs", rates[name] / rates["lakefs"], "x")


if __name__ == "__main__":
    run(main)
