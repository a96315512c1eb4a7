"""The size of the tables and the latency under steady writes and commits, while old rows expire.

Each step overwrites the same paths and commits them, and then lets time pass. The clocks of the database, the node
and S3 jump together while no request runs, and the node then runs its background tasks. Only autovacuum reclaims
space; it looks each second instead of each minute. Old versions go after 20 minutes, but the results of requests only
after 52 hours, so the steps span several days.

Variables:
    STEPS         24
    STEP_MINUTES  360; 15 shows the old versions alone
    COMMITS       in each step, each of 25 puts: 8
    REAL          1 waits instead of moving the clocks, and leaves autovacuum as it is; use STEP_MINUTES=1 STEPS=75
"""

import operator
import os
import statistics
import time
from collections import defaultdict

from harness import Cluster, Postgres, Server, counts, figure, wait_until
from harness.client import Client
from harness.clock import MINUTE, Clock

PATHS = 25
TABLES = ("base", "version")
TASKS = ("old_versions", "clean_up", "events")
# Longer than the pause of each of these tasks.
TIMER_JUMP = 13 * MINUTE
# The first byte of a key names its table in the catalog. Commits, the reflog and the feed are history.
KINDS_OF_ROWS = {"requests": "q", "staged": "s", "feed": "e", "commits": "c", "reflog": "R"}


def write(client: Client, commits: int) -> dict[str, float]:
    """Returns the median milliseconds of each request."""
    waits: dict[str, list[float]] = defaultdict(list)
    for _ in range(commits):
        for path in range(PATHS):
            begun = time.monotonic()
            client.put("main", f"files/{path}", os.urandom(8))
            waits["put"].append(time.monotonic() - begun)
        for name, method, fields in [
            ("stat", "StatObject", {"reference": "main", "path": "seed"}),
            ("list", "ListObjects", {"reference": "main"}),
            ("commit", "Commit", {"branch": "main", "message": "step"}),
        ]:
            begun = time.monotonic()
            client.call(method, **fields)
            waits[name].append(time.monotonic() - begun)
    return {f"{name}_ms": statistics.median(own) * 1000 for name, own in waits.items()}


def sizes(database: Postgres) -> dict[str, float]:
    queries = {f"{table}_rows": f"select count(*) from braid.{table}" for table in TABLES}
    queries |= {f"{table}_kib": f"select pg_total_relation_size('braid.{table}') / 1024" for table in (*TABLES, "turn")}
    for name, letter in KINDS_OF_ROWS.items():
        queries[name] = f"select count(*) from braid.base where substr(key, 1, 1) = '{letter}'::bytea"
    return dict(zip(queries, map(float, database.sql(*queries.values()).split()), strict=True))


def jump(clock: Clock, database: Postgres, node: Server, seconds: int) -> None:
    """Moves the clocks, and waits until the node has run its background tasks."""

    def runs() -> list[float]:
        page = node.metrics()
        return [page.total("braid_background_runs_total", task=task, result="done") for task in TASKS]

    def timestamp_seconds() -> int:
        return int(database.sql("select (ts >> 18) / 1000 from braid.durable"))

    clock.advance(seconds)
    # Until the node's next commit, even the newest snapshot is from before the jump.
    wait_until("the store's timestamps have followed", lambda: timestamp_seconds() > clock.now() - MINUTE)
    before = runs()

    def run_tasks() -> bool:
        """A jump also ends the statements that are in flight, so a task may need another."""
        clock.advance_timers(TIMER_JUMP)
        # This is the time for autovacuum too.
        time.sleep(2)
        return all(map(operator.gt, runs(), before, strict=True))

    wait_until("the background tasks have run", run_tasks)


def measure(cluster: Cluster) -> None:
    steps, commits = counts("STEPS", "24", least=4)[0], counts("COMMITS", "8")[0]
    is_real = os.environ.get("REAL") == "1"
    seconds = counts("STEP_MINUTES", "360", least=1 if is_real else TIMER_JUMP // MINUTE)[0] * MINUTE
    clock = None if is_real else Clock(cluster)
    database = cluster.postgres() if is_real else cluster.postgres(autovacuum_naptime="1s")
    cluster.s3()
    key = cluster.create_key()
    cluster.variables |= Clock.SERVER
    node = cluster.node()
    with Client([node.grpc], key) as client:
        client.create_repository()
    rows: list[dict[str, float]] = []
    for step in range(steps):
        begun = time.monotonic()
        with Client([node.grpc], key) as client:
            rows.append(write(client, commits) | sizes(database))
        if step == 0:
            print("minute".rjust(7), *(name.rjust(11) for name in rows[0]))
        print(f"{step * seconds // MINUTE:7}", *(f"{value:11.1f}" for value in rows[-1].values()), flush=True)
        if clock:
            jump(clock, database, node, seconds)
        else:
            time.sleep(max(0, begun + seconds - time.monotonic()))
    report(rows)


def report(rows: list[dict[str, float]]) -> None:
    """Compares the last quarter of the steps with the one before it. Steady growth gives about 1.4."""
    quarter = len(rows) // 4
    for name in rows[0]:
        summary = statistics.median if name.endswith("_ms") else statistics.mean
        values = [row[name] for row in rows]
        earlier, last = summary(values[-2 * quarter : -quarter]), summary(values[-quarter:])
        figure(f"postgres.growth.{name}", last, {"ms": "ms", "kib": "KiB"}.get(name.rpartition("_")[2], "rows"))
        if earlier:
            figure(f"postgres.growth.{name}.to_quarter_before", last / earlier, "x")
