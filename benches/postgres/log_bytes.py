"""The bytes that a put adds to PostgreSQL's log: at once, and until its staged rows and its events have left the store.

Clients upload over S3. Then the clocks jump as in `growth`, and the tables are vacuumed. The figures include the
commits, the audit log and the node's idle turns. They leave out the images of pages, which depend on the checkpoints.

Variables:
    PUTS             20000
    CLIENTS          32
    PUTS_PER_COMMIT  one run for each: "20000 100"
"""

import itertools

from growth import jump
from harness import Cluster, counts, figure, program
from harness.client import Client, at_once
from harness.clock import DAY, HOUR, Clock
from harness.connection import S3, Connection

# The feed's events go first, then the staged rows and the old versions, and the fences last.
JUMPS = (HOUR, HOUR, DAY, HOUR)


def measure_life(cluster: Cluster, per_commit: int) -> None:
    puts, clock = counts("PUTS", "20000")[0], Clock(cluster)
    database = cluster.postgres(full_page_writes="off")
    cluster.s3()
    key = cluster.create_key()
    cluster.variables |= Clock.SERVER
    node, numbers = cluster.server("up", "--data", str(cluster.folder / "data")), itertools.count(1)

    def read_position() -> int:
        return int(database.sql("select pg_current_wal_insert_lsn() - '0/0'"))

    def upload(client: Client) -> None:
        s3 = S3(Connection(node.http), key)
        while (number := next(numbers)) <= puts:
            s3.send("PUT", f"lake/main/events/day=2027-01-05/part-{number:07}.parquet", str(number).encode())
            if number % per_commit == 0:
                client.call("Commit", branch="main", message="load", allow_empty=True)
        s3.connection.close()

    with Client([node.grpc], key) as client:
        client.create_repository()
        begun = read_position()
        at_once(upload, [client] * counts("CLIENTS", "32")[0])
        client.call("Commit", branch="main", message="load", allow_empty=True)
    figure(f"postgres.log.commit_each_{per_commit}.at_once", (read_position() - begun) / puts, "bytes")
    for seconds in JUMPS:
        jump(clock, database, node, seconds)
    database.sql("vacuum")
    figure(f"postgres.log.commit_each_{per_commit}.life", (read_position() - begun) / puts, "bytes")


def measure(_: Cluster) -> None:
    for per_commit in counts("PUTS_PER_COMMIT", "20000 100"):
        with Cluster(program("BRAID")) as cluster:
            measure_life(cluster, per_commit)
            cluster.check_logs()
