"""Reads of whole files from a cluster's warm workers. The local S3 has a latency of 30 ms and 90 MB/s a request.

The other sides:
    store         WebHDFS through a gateway without workers
    s3a           S3A with its classic stream: one request for a file
    s3a_default   S3A as Hadoop 3.5 has it, which fetches parts of a file at once
    floor         a plain file server on loopback, through Hadoop's `http://`

Variables:
    TIKV_TEST_SERVER  TiKV's protocol server
    WORKERS           2
    LARGE_FILES       8
    LARGE_MIB         size of each: 32
    SMALL_FILES       files of 100 KiB: 500
"""

import http.client
from collections import Counter
from contextlib import closing
from functools import partial
from urllib.parse import urlencode, urlsplit

from harness import MIB, Cluster, counts, figure, wait_until
from servers import MAIN, Braid, java
from sides import S3_LATENCY_MS, S3A_ROOT, WRITERS, client, compare, pairs, s3_count, s3a_settings

S3_BYTES_A_SECOND = 90_000_000
SIDES = {1: ["workers", "store", "s3a", "s3a_default", "floor"], 16: ["workers", "floor"]}


def start_workers(cluster: Cluster, cache_bytes: int) -> list[str]:
    """Returns the addresses on which they serve data."""
    addresses = [cluster.address() for _ in range(counts("WORKERS", "2")[0])]
    for number, address in enumerate(addresses):
        options = ["--cache-dir", str(cluster.folder / f"cache{number}"), "--cache-disk", "256MiB"]
        cluster.server("worker", *options, "--data-cache-bytes", f"{cache_bytes // MIB}MiB", "--data-listen", address)
    return addresses


def sender(braid: Braid, file: str) -> str:
    """Returns the address that OPEN redirects to."""
    with closing(http.client.HTTPConnection(braid.process.http, timeout=10)) as connection:
        connection.request("GET", f"/webhdfs/v1{MAIN}/{file}?{urlencode({'op': 'OPEN'} | braid.login)}")
        return urlsplit(connection.getresponse().getheader("Location", "")).netloc


def warm(braid: Braid, workers: list[str], files: list[str]) -> None:
    """Fills the caches, once the gateway knows all workers."""
    braid.run("commit", "braid://lake/main", "-m", "Add the data")
    wait_until("OPEN redirects to each worker", lambda: {sender(braid, file) for file in files} == set(workers))
    braid.run("warm", "--data", "braid://lake/main/")


def measure(cluster: Cluster) -> None:
    sets = {
        "large": (counts("LARGE_FILES", "8")[0], counts("LARGE_MIB", "32")[0] * MIB),
        "small": (counts("SMALL_FILES", "500", least=20)[0], 100 * 1024),
    }
    cluster.tikv()
    cluster.s3()
    key = cluster.create_key()
    plain_gateway = cluster.server("gateway")
    cluster.coordinators()
    workers = start_workers(cluster, 256 * MIB + 2 * sum(count * size for count, size in sets.values()))
    braid = Braid(cluster, cluster.server("gateway"), cluster.node(), key)
    plain_token = braid.run("token", "hadoop", "--gateway", f"http://{plain_gateway.http}").strip()

    folder, floor = cluster.folder / "floor", cluster.address()
    folder.mkdir()
    cluster.start("floor", java(cluster, "FileServer", str(folder), floor.split(":")[1]), floor)

    s3a = pairs(s3a_settings(cluster))
    with client(cluster, {"HADOOP_TOKEN": f"{braid.token},{plain_token}"}) as load:
        load.call("connect", "workers", braid.root)
        load.call("connect", "store", f"webhdfs://{plain_gateway.http}{MAIN}")
        load.call("connect", "s3a", S3A_ROOT, *s3a, "fs.s3a.input.stream.type=classic")
        load.call("connect", "floor", f"http://{floor}/")
        load.call("connect", "folder", folder.as_uri(), "fs.file.impl=org.apache.hadoop.fs.RawLocalFileSystem")
        for side in ("workers", "s3a", "folder"):
            for name, shape in sets.items():
                load.call("fill", side, name, *shape, WRITERS)
        warm(braid, workers, [f"small/directory-0/file-{number}" for number in range(min(sets["small"][0], 100))])
        cluster.set_s3(latency_ms=S3_LATENCY_MS, bandwidth=S3_BYTES_A_SECOND)

        from_s3: Counter[str] = Counter()

        def turn(name: str, tasks: int, side: str, seconds: float) -> float:
            if side == "s3a_default":
                # An instance keeps what it has read in memory.
                load.call("connect", side, S3A_ROOT, *s3a)
            before = s3_count(cluster, "bytes_out")
            rate = float(load.call("read", side, name, *sets[name], tasks, seconds)) / 1e6
            from_s3[side] += s3_count(cluster, "bytes_out") - before
            return rate

        for tasks, sides in SIDES.items():
            for name in sets:
                compare(f"hadoop.read_{name}.tasks_{tasks}", "MB/s", sides, partial(turn, name, tasks))
        figure("hadoop.read.workers.from_s3", from_s3["workers"] / 1e6, "MB")
