"""A single server says that its disk is full, goes on reading, and writes again when there is space."""

import os
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest
from harness.network import request
from lake import REST, send


@pytest.mark.parametrize("storage", ["s3", "local"])
def test_writes_resume_after_a_full_disk(cluster, storage):
    disk = cluster.folder / "disk"
    disk.mkdir()
    prefix = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o size=64m none "$0" && exec "$@"', str(disk)]
    if subprocess.run([*prefix, "true"], check=False).returncode != 0:
        pytest.skip("cannot mount a small file system")
    if storage == "s3":
        cluster.s3()
    server = cluster.server("up", "--data", str(disk / "data"), prefix=prefix)
    key, written = server.first_key(), {}
    cluster.command(server, key, "repo", "create", "lake")
    cluster.command(server, key, "repo", "options", "lake", "--inline-limit", "8KiB")

    def write(path, size):
        data = os.urandom(size)
        if send(server, key, "POST", f"{REST}/branches/main/objects?path={path}", data).status == 201:
            written[path] = data
        return path in written

    def check_written():
        for path, data in written.items():
            assert send(server, key, "GET", f"{REST}/refs/main/objects?path={path}").data == data

    filler = Path(f"/proc/{server.pid}/root{disk}/filler")
    for turn in range(2):
        assert write(f"{turn}/inline", 8000) and write(f"{turn}/file", 20_000)
        with suppress(OSError):
            filler.write_bytes(bytes(64 << 20))
        if storage == "local":
            server.wait_until("is not ready", lambda: not server.ready())
            assert not write(f"{turn}/refused", 20_000)
        assert not all(write(f"{turn}/{number}", 8000) for number in range(2000))
        server.wait_until("names the full disk", lambda: "disk is full" in request(server.http, "GET", "/readyz")[1])
        assert not server.ready() and server.metric("braid_kv_writable") == 0
        variables = cluster.variables | key.variables() | {"BRAID_ENDPOINT": server.endpoint}
        info = subprocess.run([cluster.braid, "info"], env=variables, capture_output=True, text=True, check=True)
        assert "this server cannot write: the store's disk is full" in info.stderr
        assert request(server.http, "GET", "/healthz")[0] == 200
        check_written()

        filler.unlink()
        server.wait_until("is ready again", server.ready)
        assert server.metric("braid_kv_writable") == 1
        cluster.command(server, key, "commit", "braid://lake/main", "-m", "after a full disk")
    check_written()
    cluster.command(server, key, "fsck", "lake")
