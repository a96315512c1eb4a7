"""A server stays within its memory limit, by slowing or refusing work."""

import http.client
import json
import random
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from botocore.auth import S3SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from harness import Key
from harness.cgroup import LIMIT, peak_mebibytes
from harness.client import Client, Refused, at_once
from harness.failures import Failure, wait_until
from harness.writers import Load
from lake import REST, fill, headers, send

UPLOADS, LISTINGS, DOWNLOADS, OBJECTS = 1000, 200, 100, 50_000
# With these, the trees are larger than their caches.
OTHER_OBJECTS = 80_000
# The share of all caches, which is 30 % of the 512 MiB that a budget of 1 GiB divides.
CACHE_BYTES = 154 << 20
# Just below the size of a part, so that an upload of unknown length makes the server keep all of it.
DATA = random.Random(1).randbytes(15 << 20)
# The content of a file before an append.
OLD = bytes(5 << 20)
KINDS = ["webhdfs", "rest", "webhdfs", "rest with length", "append", "webhdfs", "s3 with length"]
# Of known lengths, the server buffers up to 1 MiB, and passes longer data on as it arrives.
LENGTHS = {"s3 with length": 1 << 20, "rest with length": 2 << 20}
# This kind is not held open: its request to S3 times out in a pause, which a busy machine can also cause.
STREAMED = "rest with length"


def presigned(server, key, method, path):
    request = AWSRequest(method, f"http://{server.http}/lake/main/{path}")
    S3SigV4QueryAuth(Credentials(key.id, key.secret), "s3", "us-east-1").add_auth(request)
    return request.url


def stalled_download(server, url, headers):
    """Sends a request, and returns its connection without reading the response."""
    connection, url = http.client.HTTPConnection(server.http, timeout=120), urlsplit(url)
    connection.request("GET", f"{url.path}?{url.query}", headers=headers)
    return connection


def is_admitted(download):
    with closing(download), download.getresponse() as response:
        assert response.status == 200 or (response.status == 503 and b"--memory-budget" in response.read())
        return response.status == 200


def fill_caches(server, client, paths):
    """Fills the two large caches of trees: commits keep their files, and lookups their blocks."""
    client.call("CreateBranch", name="other", source="main")
    paths = paths + fill(client, OTHER_OBJECTS, "other")
    client.call("Commit", branch="other", message="fill")
    for path in paths[::20]:
        client.call("StatObject", reference="other", path=path)

    def is_full(cache):
        held, limit = (server.metric(f"braid_cache_{name}", cache=cache) for name in ("bytes", "limit_bytes"))
        return held > 0.7 * limit

    wait_until("the caches are full", lambda: is_full("files") and is_full("blocks"), 10)


class Upload:
    """An upload whose last byte is sent by `finish`."""

    def __init__(self, server, key, client, number):
        self.kind, self.path = KINDS[number % len(KINDS)], f"uploads/{number}"
        self.connection = http.client.HTTPConnection(server.http, timeout=300)
        self.headers, self.method = headers(key), "POST"
        if self.kind.startswith("rest"):
            self.url = f"{REST}/branches/main/objects?path={self.path}"
        elif self.kind.startswith("s3"):
            self.headers, self.method, self.url = {}, "PUT", presigned(server, key, "PUT", self.path)
        else:
            self.method, operation = ("POST", "APPEND") if self.kind == "append" else ("PUT", "CREATE")
            if self.kind == "append":
                client.call("CopyObject", reference="main", source="large", branch="main", path=self.path)
            first_step = send(server, key, self.method, f"/webhdfs/v1/lake/main/{self.path}?op={operation}")
            self.url = first_step.headers["Location"]
        self.is_chunked = self.kind not in LENGTHS
        self.data = memoryview(DATA)[: LENGTHS.get(self.kind)]
        self.headers |= {"Transfer-Encoding": "chunked"} if self.is_chunked else {"Content-Length": len(self.data)}
        self.connection.connect()

    def begin(self):
        url = urlsplit(self.url)
        self.connection.putrequest(self.method, f"{url.path}?{url.query}")
        for header in self.headers.items():
            self.connection.putheader(*header)
        self.connection.endheaders(b"%x\r\n" % len(self.data) if self.is_chunked else None)
        # A server that refuses closes the connection. `finish` reads its response.
        with suppress(ConnectionError):
            self.connection.send(self.data[:-1])

    def finish(self):
        with closing(self.connection):
            with suppress(ConnectionError):
                self.connection.send(bytes(self.data[-1:]) + (b"\r\n0\r\n\r\n" if self.is_chunked else b""))
            response = self.connection.getresponse()
            self.is_stored, text = response.status in (200, 201), response.read()
            is_refused = b"--memory-budget" in text or (self.kind == STREAMED and b"minimum throughput" in text)
            assert self.is_stored or (response.status in (403, 503) and is_refused), text


def slow_listing(server, key, paths, go_on):
    """Opens a listing and stops reading until `go_on`. Returns whether it was admitted."""
    with Client([server.grpc], key) as client:
        listed = 0
        try:
            for message in client.stream("StreamObjects", reference="main", prefix="main/"):
                go_on.wait()
                assert message.items[0].object.path == paths[listed]
                listed += len(message.items)
        except Refused as refused:
            assert (refused.code, listed) == ("busy", 0), refused
            return False
        assert listed == len(paths)
        return True


@pytest.mark.parametrize("storage", ["s3", "local"])
def test_open_uploads_beside_large_listings_are_slowed_or_refused(cluster, cgroup, notes, storage):
    if storage == "s3":
        cluster.s3("--data", str(cluster.folder / "s3"))
    server = cluster.server("up", prefix=cgroup.prefix)
    key, go_on = server.first_key(), threading.Event()
    with Client([server.grpc], key) as client, ThreadPoolExecutor(LISTINGS) as threads:
        client.create_repository()
        client.put("main", "large", OLD)
        client.put("main", "download", DATA)
        paths = fill(client, OBJECTS)
        client.call("Commit", branch="main", message="fill")
        fill_caches(server, client, paths)
        cached = server.metric("braid_cache_bytes")
        uploads = [Upload(server, key, client, number) for number in range(UPLOADS)]

        def list_page():
            assert send(server, key, "GET", f"{REST}/refs/main/objects/ls?amount=1000").status in (200, 503)

        together = threading.Barrier(UPLOADS)

        def begin(upload):
            together.wait()
            upload.begin()
            if upload.kind == STREAMED:
                upload.finish()

        downloads = [stalled_download(server, presigned(server, key, "GET", "download"), {}) for _ in range(DOWNLOADS)]
        listings = [threads.submit(slow_listing, server, key, paths, go_on) for _ in range(LISTINGS)]
        try:
            with Load() as load:
                for _ in range(4):
                    load.repeat(list_page, interval=1)
                at_once(begin, uploads)
                # Small writes do not queue behind the open uploads.
                assert send(server, key, "POST", f"{REST}/branches/main/objects?path=small", b"1").status == 201
                go_on.set()
                at_once(Upload.finish, [upload for upload in uploads if upload.kind != STREAMED])
        finally:
            go_on.set()
            assert cgroup.kills() == 0
        listed = sum(listing.result() for listing in listings)
        downloaded = sum(at_once(is_admitted, downloads))

        stored = [upload for upload in uploads if upload.is_stored]
        found = client.stream("StreamObjects", reference="main", prefix="uploads/")
        changed = {item.object.path for message in found for item in message.items if item.object.size != len(OLD)}
        assert changed == {upload.path for upload in stored}
        for upload in stored:
            is_intact = client.get("main", upload.path) == (OLD if upload.kind == "append" else b"") + upload.data
            assert is_intact, upload.path
    notes.append(
        f"{storage} storage: peak of {peak_mebibytes(server)} MiB resident with {cached / 2**20:.0f} MiB of cached "
        f"trees; {listed} of {LISTINGS} listings, {downloaded} of {DOWNLOADS} downloads and "
        f"{len(stored)} of {UPLOADS} uploads were admitted: {dict(Counter(upload.kind for upload in stored))}"
    )
    # There must be room left for the other caches, with the allocator's overhead, and for scripts.
    unused = 1.5 * (CACHE_BYTES - cached) + server.metric("braid_memory_pool_limit_bytes", pool="scripts")
    assert (peak_mebibytes(server) << 20) + unused < LIMIT
    assert 25 <= len(stored) < UPLOADS and 12 <= listed < LISTINGS and downloaded >= 50
    assert server.metric("braid_memory_waits_total", pool="downloads") > 0
    assert server.metric("braid_memory_budget_bytes") == LIMIT
    wait_until("all memory is returned", lambda: server.metric("braid_memory_pool_used_bytes") == 0)


def test_one_writer_keeps_more_files_open_than_fit_in_memory(cluster):
    cluster.s3()
    server = cluster.server("up", "--memory-budget", "256MiB")
    with Client([server.grpc], server.first_key()) as client:
        client.create_repository()
        uploads = [Upload(server, server.first_key(), client, number * len(KINDS)) for number in range(6)]
        for upload in uploads:
            upload.begin()
        assert server.metric("braid_memory_pool_used_bytes", pool="spill") == 5 * (16 << 20)
        for upload in reversed(uploads):
            upload.finish()
            assert client.get("main", upload.path) == DATA


def test_a_stalled_download_holds_memory_on_every_protocol(cluster):
    server = cluster.server("up")
    key = server.first_key()
    with Client([server.grpc], key) as client:
        client.create_repository()
        client.put("main", "large", DATA * 3)
        requests = [
            (f"{REST}/refs/main/objects?path=large", headers(key)),
            (send(server, key, "GET", "/webhdfs/v1/lake/main/large?op=OPEN").headers["Location"], headers(key)),
            (presigned(server, key, "GET", "large"), {}),
            (client.call("GetDownloadUrl", reference="main", path="large").url, {}),
        ]

    def reserved():
        return server.metric("braid_memory_pool_used_bytes", pool="downloads")

    for request in requests:
        with closing(stalled_download(server, *request)) as download, download.getresponse() as response:
            assert (response.status, reserved()) == (200, 1 << 20), request[0]
        wait_until("the memory is returned", lambda: reserved() == 0)


def test_the_stalled_downloads_of_one_user_leave_memory_to_another(cluster):
    server = cluster.server("up", "--memory-budget", "256MiB")
    key, url = server.first_key(), f"{REST}/refs/main/objects?path=large"
    with Client([server.grpc], key) as client:
        client.create_repository()
        client.put("main", "large", DATA * 3)
    cluster.command(server, key, "user", "create", "light", "--role", "admin")
    other = Key.printed_in(cluster.command(server, key, "user", "key", "create", "light"))
    room = int(server.metric("braid_memory_pool_limit_bytes", pool="downloads")) >> 20
    with ExitStack() as downloads:
        for _ in range(room + 1):
            downloads.enter_context(closing(stalled_download(server, url, headers(key))))
        wait_until("a download waits", lambda: server.metric("braid_memory_waits_total", pool="downloads") == 1)
        assert is_admitted(stalled_download(server, url, headers(other)))


def test_a_small_budget_turns_huge_pages_off(cluster):
    server = cluster.server("up", "--memory-budget", "1GiB")
    assert "THP_enabled:\t0" in Path(f"/proc/{server.pid}/status").read_text()


def test_the_command_line_turns_huge_pages_off(cluster):
    server = cluster.up()
    key = server.first_key()
    cluster.command(server, key, "repo", "create", "lake")
    variables = cluster.variables | key.variables() | {"BRAID_ENDPOINT": f"http://{server.grpc}"}
    with subprocess.Popen(
        [cluster.braid, "put", "-", "braid://lake/main/a"], env=variables, stdin=subprocess.PIPE
    ) as put:
        wait_until("huge pages are off", lambda: "THP_enabled:\t0" in Path(f"/proc/{put.pid}/status").read_text())
    assert put.returncode == 0


def test_the_budget_is_not_logged_before_an_error_of_the_start(cluster):
    with pytest.raises(Failure, match="cannot read the master key file") as failure:
        cluster.execute([cluster.braid, "up", "--master-key-file", "absent"])
    assert "memory budget" not in str(failure.value)


def test_a_script_cannot_take_more_than_the_budget_leaves(cluster):
    server = cluster.server("up", "--memory-budget", "512MiB")
    with Client([server.grpc], server.first_key()) as client:
        client.create_repository()
        cluster.command(server, server.first_key(), "check", "hooks", "lake", "on")

        def commit_with(script):
            hook = {"id": "hook", "type": "lua", "properties": {"script": script}}
            action = {"name": "action", "on": {"pre-commit": None}, "hooks": [hook]}
            client.put("main", "_lakefs_actions/action.yaml", json.dumps(action).encode())
            client.call("Commit", branch="main", message="hook")

        with pytest.raises(Refused, match="--memory-budget"):
            commit_with("local text = string.rep('x', 60 * 1024 * 1024) for _ = 1, 1e9 do end")
        commit_with("local text = string.rep('x', 1024 * 1024)")


def test_a_request_without_credentials_cannot_send_a_large_body(cluster):
    server = cluster.server("up")
    with closing(http.client.HTTPConnection(server.http)) as connection:
        connection.request("POST", "/api/v1/auth/login", b" " * 66_000)
        assert connection.getresponse().status == 413
