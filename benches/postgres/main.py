"""A cluster on PostgreSQL with its default settings. Each part has a new database server, and an S3 without latency.

Variables, besides those that each part's module lists:
    BRAID, BRAID_BENCH  the program and the load generator
    POSTGRES_BIN        the folder with PostgreSQL's programs
    PARTS               "nodes flush round-trips log commits growth"
"""

import os
import time
from collections.abc import Callable

import flush
import growth
import log_bytes
import rates
import round_trips
from harness import Cluster, Failure, figure, program, run

PARTS: dict[str, Callable[[Cluster], None]] = {
    "nodes": rates.by_nodes,
    "flush": flush.measure,
    "round-trips": round_trips.measure,
    "log": log_bytes.measure,
    "commits": rates.by_staged_rows,
    "growth": growth.measure,
}


def main() -> None:
    parts = os.environ.get("PARTS", "").split() or list(PARTS)
    if unknown := [part for part in parts if part not in PARTS]:
        raise Failure(f"PARTS has '{unknown[0]}', but there are only: {' '.join(PARTS)}")
    for part in parts:
        started = time.monotonic()
        with Cluster(program("BRAID")) as cluster:
            PARTS[part](cluster)
            cluster.check_logs()
        figure(f"postgres.{part}.took", round(time.monotonic() - started), "s")


if __name__ == "__main__":
    run(main)
