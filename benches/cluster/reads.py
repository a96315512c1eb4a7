"""The rate of whole and ranged reads through the gateway, by one client.

The programs take turns, so a ratio is one of the same round. Each store proves a whole object differently: `s3` sends
a CRC, as AWS does; `local` is the disk of `braid up`; `store` is `braid store`, over HTTP.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the program, and optionally an older one
    STORES         "s3 local store"
    SECONDS_EACH   time of a turn: 0.3
    ROUNDS         7, of which the median counts
"""

import base64
import http.client
import os
import statistics
import time
from contextlib import ExitStack
from typing import NamedTuple

from harness import MIB, Cluster, Failure, figure, programs, run, setting

SIZES = {"small": 16 << 10, "large": 64 * MIB}
REST = "/api/v1/repositories/lake/refs/main/objects?path="


class Read(NamedTuple):
    path: str
    length: int
    is_range: bool = False


READS = {
    "whole_small": Read(f"{REST}small", SIZES["small"]),
    "whole_large": Read(f"{REST}large", SIZES["large"]),
    "range_small": Read(f"{REST}large", 16 << 10, is_range=True),
    "range_large": Read(f"{REST}large", 16 * MIB, is_range=True),
    "webhdfs_whole_large": Read("/webhdfs/v1/lake/main/large?op=OPEN", SIZES["large"]),
}


class Gateway:
    """A server with the objects, and a connection to it."""

    def __init__(self, cluster: Cluster, store: str) -> None:
        if store == "s3":
            cluster.s3()
        elif store == "store":
            cluster.store()
        elif store != "local":
            raise Failure(f"STORES can have s3, local and store, but has '{store}'")
        server = cluster.up()
        key = server.first_key()
        cluster.command(server, key, "repo", "create", "lake")
        self._login = {"Authorization": "Basic " + base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()}
        self._connection = http.client.HTTPConnection(server.http, timeout=120)
        self._buffer = bytearray(MIB)
        for name, size in SIZES.items():
            path = f"/api/v1/repositories/lake/branches/main/objects?path={name}"
            self._send("POST", path, {"Content-Type": "application/octet-stream"}, os.urandom(size))
        self._connection.close()

    def rate(self, read: Read, seconds: float) -> float:
        """Repeats a read for this long, and returns the MB per second."""
        headers = {"Range": f"bytes=1-{read.length}"} if read.is_range else {}
        start, count = time.perf_counter(), 0
        while (elapsed := time.perf_counter() - start) < seconds:
            if self._send("GET", read.path, headers) != read.length:
                raise Failure(f"{read.path} did not give {read.length} bytes")
            count += 1
        return count * read.length / elapsed / 1e6

    def _send(self, method: str, path: str, headers: dict[str, str], body: bytes | None = None) -> int:
        """Returns the length of the response."""
        self._connection.request(method, path, body, self._login | headers)
        response = self._connection.getresponse()
        if response.status >= 400:
            raise Failure(f"{method} {path}: {response.status} {response.read()[:200]!r}")
        length = sum(iter(lambda: response.readinto(self._buffer), 0))
        if response.status == 307:
            return self._send(method, "/" + response.headers["Location"].split("/", 3)[3], headers)
        return length


def measure(name: str, read: Read, gateways: dict[str, Gateway]) -> None:
    rates: dict[str, list[float]] = {label: [] for label in gateways}
    for number in range(int(setting("ROUNDS", 7))):
        for label in sorted(gateways, reverse=number % 2 == 1):
            rates[label].append(gateways[label].rate(read, setting("SECONDS_EACH", 0.3)))
    for label, own in rates.items():
        figure(f"{label}{name}", statistics.median(own), "MB/s")
    if before := rates.get("before."):
        figure(f"{name}.to_before", statistics.median(a / b for a, b in zip(rates[""], before, strict=True)), "x")


def main() -> None:
    for store in (os.environ.get("STORES") or "s3 local store").split():
        with ExitStack() as stack:
            clusters = {label: stack.enter_context(Cluster(braid)) for label, braid in programs().items()}
            gateways = {label: Gateway(cluster, store) for label, cluster in clusters.items()}
            for name, read in READS.items():
                measure(f"reads.{store}.{name}", read, gateways)


if __name__ == "__main__":
    run(main)
