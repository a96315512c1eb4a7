"""Measures how far the durable bucket lags behind with `--durability express`, and kills the process that copies.

Clients commit to many branches through a gateway. The lag is observed in the durable bucket itself, and compared with
what the gateway, a node and two workers report. See docs/internals/load-tests.md.

Variables, besides those of tests/harness/cluster.py:
    BRAID       the program
    BEFORE      an older one, which is measured first; what is wrong with it is only printed
    RATE        commits a second that the clients try to make (300)
    BRANCHES    branches, each with one client (64)
    LATENCY_MS  median latency of the durable bucket (30)
    STEADY      seconds of load before the kill (15)
"""

import base64
import contextlib
import http.client
import json
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from typing import Any

from durability_bucket import Bucket
from harness import (
    BUCKET,
    EXPRESS_BUCKET,
    Cluster,
    Failure,
    Key,
    Server,
    counts,
    figure,
    programs,
    quantile,
    run,
    setting,
    wait_until,
)

REPOSITORY = "/api/v1/repositories/lake"
EXPRESS_LATENCY_MS = 5
WARM_UP_SECONDS = 3
AFTER_KILL_SECONDS = 20
DRAIN_SECONDS = 20
SAMPLE_SECONDS = 0.1
SCRAPE_SECONDS = 0.5

LONGEST_PAUSE_SECONDS = 15
LONGEST_STEADY_LAG_SECONDS = 5
# A gauge shows an earlier state: it is set twice a second, from a queue that is trimmed twice a second.
GAUGE_AGE_SECONDS = 2
LAG_TOLERANCE_SECONDS = 1


class Rest:
    """One connection to a gateway."""

    def __init__(self, gateway: Server, key: Key) -> None:
        self.connection = http.client.HTTPConnection(gateway.http, timeout=30)
        basic = base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()
        self.headers = {"Authorization": f"Basic {basic}", "Content-Type": "application/json"}
        self.refused = 0

    def call(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        """Repeats a call that is refused for overload."""
        deadline = time.monotonic() + 30
        while True:
            self.connection.request(method, path, json.dumps(body).encode() if body else None, self.headers)
            response = self.connection.getresponse()
            text = response.read().decode()
            if response.status < 300:
                return json.loads(text) if text.startswith("{") else {}
            if response.status not in (429, 503) or time.monotonic() > deadline:
                raise Failure(f"{method} {path} got {response.status}: {text}")
            self.refused += 1
            time.sleep(0.1)


@dataclass
class Commit:
    """Instants are those of `time.time`, which the buckets use too."""

    metarange: str
    called: float
    acknowledged: float
    durable: float = float("inf")


@dataclass
class Reading:
    at: float
    lag: float
    files: float


class Measurement:
    """The threads that commit, watch the durable bucket, and read the gauges."""

    def __init__(self, durable: Bucket, trees: str) -> None:
        self.durable, self.trees = durable, trees
        self.commits: list[Commit] = []
        self.samples: list[Commit] = []
        self.readings: dict[Server, list[Reading]] = {}
        self.load_ends, self.ends = threading.Event(), threading.Event()

    def commit(self, rest: Rest, branch: str, first: float, interval: float) -> None:
        """Adds an object and commits, once in each interval. A late client does not catch up."""
        at = f"{REPOSITORY}/branches/{branch}"
        due, number = first, 0
        while not self.load_ends.wait(max(0, due - time.time())):
            number += 1
            rest.call("POST", f"{at}/objects/copy?dest_path={branch}/{number}", {"src_path": "seed"})
            called = time.time()
            made = rest.call("POST", f"{at}/commits", {"message": str(number)})
            self.commits.append(Commit(made["meta_range_id"], called, time.time()))
            due = max(due + interval, time.time() - interval)

    def sample(self) -> None:
        while not self.ends.wait(SAMPLE_SECONDS):
            if self.commits and (not self.samples or self.samples[-1] is not self.commits[-1]):
                self.samples.append(self.commits[-1])

    def watch(self) -> None:
        """Asks for the oldest samples until they are durable: for one at a time while nothing moves."""

        def is_durable(commit: Commit) -> bool:
            if self.durable.has(self.trees + commit.metarange):
                commit.durable = time.time()
            return commit.durable <= time.time()

        moves = False
        with ThreadPoolExecutor(16) as pool:
            while not self.ends.wait(0.02):
                moves = any(list(pool.map(is_durable, self.waiting()[: 16 if moves else 1])))

    def waiting(self) -> list[Commit]:
        return [commit for commit in self.samples if commit.durable == float("inf")]

    def scrape(self, server: Server) -> None:
        readings = self.readings.setdefault(server, [])
        while not self.ends.wait(SCRAPE_SECONDS):
            try:
                lag, at = server.metric("braid_express_copy_lag_seconds"), time.time()
                readings.append(Reading(at, lag, server.metric("braid_express_files_pending")))
            except (OSError, http.client.HTTPException):
                # Whether it should have ended is checked later.
                time.sleep(SCRAPE_SECONDS)
                if server.runs():
                    raise
                return

    def lag_at(self, instant: float) -> tuple[float, float]:
        """Returns bounds on the age of the oldest sample that was not durable. It began between call and response."""
        waiting = [one for one in self.samples if one.called <= instant < one.durable]
        least = max([0, *(instant - one.acknowledged for one in waiting)])
        return least, max([0, *(instant - one.called for one in waiting)])

    def error_of(self, reading: Reading) -> float:
        """Returns how far a reported lag is from the nearest that was observed shortly before."""
        recent = [self.lag_at(reading.at - GAUGE_AGE_SECONDS * step / 20) for step in range(21)]
        return max(min(least for least, _ in recent) - reading.lag, reading.lag - max(most for _, most in recent), 0)


def start(cluster: Cluster) -> tuple[list[Server], Key]:
    """Returns a gateway, a node and two workers, with a repository that has one object."""
    cluster.tikv()
    cluster.s3(latency_ms=setting("LATENCY_MS", 30), express=True)
    cluster.set_s3(directory_latency_ms=EXPRESS_LATENCY_MS)
    cluster.variables["BRAID_DURABILITY"] = "express"
    key = cluster.create_key()
    cluster.coordinators()
    workers, node, gateway = cluster.workers(2), cluster.node(), cluster.server("gateway")
    (cluster.folder / "seed").write_text("seed")
    cluster.command(node, key, "repo", "create", "lake")
    cluster.command(node, key, "put", "seed", "braid://lake/main/seed")
    cluster.command(node, key, "commit", "braid://lake/main", "-m", "seed")
    return [gateway, node, *workers], key


def find_copier(servers: list[Server], seconds: float) -> Server:
    """Returns the process that has left the task to others least often during this time."""

    def left(server: Server) -> float:
        return server.metric("braid_background_runs_total", task="copies", result="elsewhere")

    before = {server: left(server) for server in servers}
    time.sleep(seconds)
    return min(servers, key=lambda server: left(server) - before[server])


def report_lag(label: str, measured: Measurement, steady: float, killed: float, ended: float) -> list[str]:
    """Prints rates and lags. Returns what is wrong."""
    for name, begin, end in [("steady", steady, killed), ("after_kill", killed, ended)]:
        made = sum(begin <= commit.acknowledged < end for commit in measured.commits)
        figure(f"{label}.{name}.commits", made / (end - begin), "1/s")
    if measured.waiting():
        return [f"{len(measured.waiting())} samples were not durable {DRAIN_SECONDS} s after the load"]
    before = [one for one in measured.samples if steady <= one.acknowledged < killed - GAUGE_AGE_SECONDS]
    lags = [one.durable - one.acknowledged for one in before]
    figure(f"{label}.steady.lag.p50", quantile(lags, 0.5), "s")
    figure(f"{label}.steady.lag.max", max(lags), "s")
    later = [one for one in measured.samples if one.acknowledged > killed]
    if not later:
        return ["nothing was committed after the kill"]
    pause = min(one.durable for one in later) - killed
    figure(f"{label}.after_kill.pause", pause, "s")
    figure(f"{label}.after_kill.lag.max", max(one.durable - one.acknowledged for one in measured.samples), "s")
    figure(f"{label}.after_kill.lag.last", later[-1].durable - later[-1].acknowledged, "s")
    wrong = [f"copies went on only after {pause:.1f} s"] if pause > LONGEST_PAUSE_SECONDS else []
    return wrong + ([f"copies lag by {max(lags):.1f} s"] if max(lags) > LONGEST_STEADY_LAG_SECONDS else [])


def report_gauges(
    label: str, measured: Measurement, survivors: list[Server], written: dict[str, int], copied: dict[str, int]
) -> list[str]:
    """Compares what the processes have reported with the buckets. Returns what is wrong."""
    wrong = []
    times = [(second, copied.get(key, sys.maxsize)) for key, second in written.items()]
    seconds = range(min(written.values()), max(written.values()) + 1)
    backlog = [sum(begin <= second < end for begin, end in times) for second in seconds]
    figure(f"{label}.files_pending.observed", max(backlog), "files")
    # A gauge may miss the peak by its age.
    top = backlog.index(max(backlog))
    least = min(backlog[max(0, top - GAUGE_AGE_SECONDS) : top + 1])
    for server in survivors:
        readings = measured.readings[server]
        error, files = max(map(measured.error_of, readings)), max(one.files for one in readings)
        figure(f"{label}.{server.name}.lag.max", max(one.lag for one in readings), "s")
        figure(f"{label}.{server.name}.lag.error", error, "s")
        figure(f"{label}.{server.name}.files_pending", files, "files")
        if error > LAG_TOLERANCE_SECONDS:
            wrong.append(f"{server.name} reported a lag that was wrong by {error:.1f} s")
        if files < least:
            wrong.append(f"{server.name} reported at most {files:.0f} of {max(backlog)} pending files")
        if readings[-1].lag or readings[-1].files or server.metric("braid_express_losses_total"):
            wrong.append(f"{server.name} reports a backlog or a loss at the end")
    return wrong


def measure(label: str, cluster: Cluster) -> list[str]:
    """Returns what is wrong."""
    rate, branches, seconds = setting("RATE", 300), counts("BRANCHES", "64")[0], setting("STEADY", 15)
    servers, key = start(cluster)
    clients = [Rest(servers[0], key) for _ in range(branches)]
    for number, rest in enumerate(clients):
        rest.call("POST", f"{REPOSITORY}/branches", {"name": f"b{number}", "source": "main"})
    namespace = clients[0].call("GET", REPOSITORY)["storage_namespace"]
    durable, express = (Bucket(cluster, name) for name in (BUCKET, EXPRESS_BUCKET))
    measured = Measurement(durable, namespace.removeprefix(f"s3://{BUCKET}/").rstrip("/") + "/_lakefs/")

    with ThreadPoolExecutor(branches + len(servers) + 2) as pool:

        def spawn(jobs: list[Callable[[], None]]) -> list[Future[None]]:
            return [pool.submit(job) for job in jobs]

        try:
            watchers = spawn([measured.sample, measured.watch, *(partial(measured.scrape, one) for one in servers)])
            began = time.time()
            load = spawn(
                [
                    partial(measured.commit, rest, f"b{number}", began + number / rate, branches / rate)
                    for number, rest in enumerate(clients)
                ]
            )
            time.sleep(WARM_UP_SECONDS + seconds / 2)
            copier = find_copier(servers, seconds / 2)
            if copier is servers[0]:
                raise Failure("the gateway copies, although there are workers")
            copier.kill()
            killed = time.time()
            print(f"{copier.name} copied, and is killed", flush=True)
            time.sleep(AFTER_KILL_SECONDS)
            measured.load_ends.set()
            ended = time.time()
            for job in load:
                job.result()
            with contextlib.suppress(Failure):
                wait_until("all is durable", lambda: not measured.waiting(), DRAIN_SECONDS)
            time.sleep(GAUGE_AGE_SECONDS + 2 * SCRAPE_SECONDS)
        finally:
            measured.load_ends.set()
            measured.ends.set()
        for job in watchers:
            job.result()

    survivors = [server for server in servers if server is not copier]
    figure(f"{label}.offered", rate, "1/s")
    figure(f"{label}.refused", sum(rest.refused for rest in clients), "calls")
    steady = sum(began + WARM_UP_SECONDS <= commit.acknowledged < killed for commit in measured.commits)
    if (reached := steady / (killed - began - WARM_UP_SECONDS)) < 0.95 * rate:
        print(f"The clients made only {reached:.0f} of {rate:.0f} commits a second: the figures hold for that rate.")
    wrong = report_lag(label, measured, began + WARM_UP_SECONDS, killed, ended)
    written, copied = express.files(), durable.files()
    metaranges = {commit.metarange for commit in measured.commits}
    # The backlog after the kill shows what copies can do, also where the clients cannot reach their rate.
    each_second = Counter(copied[metarange] for metarange in metaranges.intersection(copied))
    figure(f"{label}.copied.peak", max(each_second.values(), default=0), "1/s")
    missing = metaranges.union(written).difference(copied)
    figure(f"{label}.files_not_durable", len(missing), "files")
    if missing:
        wrong.append(f"{len(missing)} files are not in the durable bucket")
    return wrong + report_gauges(label, measured, survivors, written, copied)


def main() -> None:
    for prefix, braid in programs().items():
        with Cluster(braid) as cluster:
            wrong = "; ".join(measure(f"{prefix}durability", cluster))
            if wrong and not prefix:
                raise Failure(wrong)
            if wrong:
                print(f"before: {wrong}", flush=True)


if __name__ == "__main__":
    run(main)
