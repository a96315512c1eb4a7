"""A server with its command line, and what the tests of mounts and of volumes share."""

import hashlib
import json
import os
import random
import re
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager
from pathlib import Path

BRAID = os.environ["BRAID"]
MIB = 1 << 20
FAULTS = ["slow-down", "cut-body", "flipped-bit"]


def eventually(check):
    deadline = time.monotonic() + 60
    while not check():
        assert time.monotonic() < deadline, "it did not happen in time"
        time.sleep(0.05)


def shell(line, folder):
    return subprocess.run(["bash", "-o", "pipefail", "-c", line], cwd=folder, check=True, stdout=subprocess.PIPE).stdout


def checksums(folder):
    return shell("find . -type f -print0 | sort -z | xargs -0 sha256sum", folder)


class Lake:
    def __init__(self, cluster):
        self.cluster, self.folder = cluster, cluster.folder
        cluster.s3()
        self.store, self.server = cluster.s3_address, cluster.up()
        cluster.variables.pop("XDG_CACHE_HOME", None)
        cluster.variables |= self.server.first_key().variables() | {"BRAID_ENDPOINT": self.server.endpoint}
        self.variables = cluster.variables

    def up(self):
        self.server = self.cluster.up(like=self.server)

    def run(self, *words, stdin="", succeeds=True):
        ended = subprocess.run(
            [BRAID, *words], env=self.variables, input=stdin, capture_output=True, text=True, timeout=120
        )
        assert (ended.returncode == 0) == succeeds, ended.stderr
        return ended.stdout + ended.stderr

    def commit(self, branch, files):
        source = self.folder / f"source-{time.monotonic_ns()}"
        for name, data in files.items():
            (source / name).parent.mkdir(parents=True, exist_ok=True)
            (source / name).write_bytes(data)
        self.run("put", source, f"braid://{branch}/")
        self.run("commit", f"braid://{branch}", "-m", "Files")

    def control(self, method, what, body=None):
        request = urllib.request.Request(f"http://{self.store}/_dev/{what}", json.dumps(body).encode(), method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.loads(response.read() or "null")

    @contextmanager
    def faults(self, **rates):
        self.control("PUT", "settings", {"faults": {name: rates.get(name.replace("-", "_"), 0) for name in FAULTS}})
        try:
            yield
        finally:
            self.control("PUT", "settings", {"faults": dict.fromkeys(FAULTS, 0)})

    def gets(self):
        """Returns the number of reads so far. A reset of the counters would lose the reads that run beside it."""
        counts = self.control("GET", "counters")["operations"]
        return sum(count["requests"] for count in counts if count["operation"] == "GetObject")

    @contextmanager
    def mount(self, address, *options):
        folder = self.folder / "a mount"
        # Under nohup, or in the background of a script, some signals are ignored, and children inherit that.
        command = ["env", "--default-signal", BRAID, "mount", f"braid://{address}", folder, *options]
        process = self.cluster.start("mount", command)
        process.wait_for("shows commit")
        self.mounting = process.child
        self.mount_log = process.log
        watchdog = int(shell(f"cat /proc/{process.child.pid}/task/*/children", "/"))
        try:
            yield folder
        finally:
            if self.mounting.poll() is None:
                self.run("umount", folder)
                assert self.mounting.wait(60) == 0
            # A late watchdog would remove the dead mount that the next test leaves at this folder.
            eventually(lambda: not os.path.exists(f"/proc/{watchdog}/exe"))


def commit_large_files(lake, repository, mebibytes):
    """Commits 24 files, and returns their checksums."""
    chance = random.Random(3)
    files = {str(number): chance.randbytes(mebibytes * MIB) for number in range(24)}
    lake.run("repo", "create", repository)
    lake.commit(f"{repository}/main", files)
    return {name: hashlib.sha256(data).digest() for name, data in files.items()}


def measure_memory_of_reads(pid, folders, expected):
    """Reads each file of each folder in a thread of its own, and returns the most that the process has allocated."""

    def check(path):
        with path.open("rb", buffering=0) as file:
            # After a small first read, the kernel's own reads cross the ends of blocks.
            digest = hashlib.sha256(file.read(4096))
            assert hashlib.file_digest(file, lambda: digest).digest() == expected[path.name]

    paths, peak = [folder / name for folder in folders for name in expected], 0
    with ThreadPoolExecutor(len(paths)) as pool:
        reads = [pool.submit(check, path) for path in paths]
        while wait(reads, timeout=0.02).not_done:
            peak = max(peak, int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) << 10)
        for read in reads:
            read.result()
    return peak
