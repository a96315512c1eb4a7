"""What requests cost the database, in statements, rows and flushes."""

import base64
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import wait_until
from harness.client import Client
from harness.connection import S3, Connection

REPOSITORY = "/api/v1/repositories/lake"
NUMBERS = itertools.count()


def start_server(cluster):
    return cluster.server("up", "--data", str(cluster.folder / f"data{next(NUMBERS)}"))


def start_installation(cluster, url):
    cluster.s3()
    cluster.variables["BRAID_KV"] = url
    return cluster.create_key(), start_server(cluster)


class Callers:
    """Clients of one server, for each protocol."""

    def __init__(self, server, key, grpc):
        self.server, self.key, self.grpc, self.http = server, key, grpc, Connection(server.http)
        self.s3 = S3(self.http, key)

    def rest(self, method, path, body=b""):
        login = base64.b64encode(f"{self.key.id}:{self.key.secret}".encode()).decode()
        return self.http.send(method, REPOSITORY + path, body, {"authorization": f"Basic {login}"})

    def upload(self):
        self.rest("POST", f"/branches/main/objects?path={next(NUMBERS)}", b"data")

    def count_statements(self, request, prepare=lambda: None):
        """Returns the fewest of several tries, because background tasks send statements too."""
        counts = []
        for _ in range(40):
            prepare()
            before = self.server.metric("braid_postgres_statements_total")
            request()
            counts.append(self.server.metric("braid_postgres_statements_total") - before)
        return min(counts)


@pytest.fixture
def schema(new_schema):
    return new_schema()


@pytest.fixture
def callers(cluster, database, schema):
    key, server = start_installation(cluster, database.url_with(schema=schema))
    with Client([server.grpc], key) as grpc:
        grpc.create_repository()
        callers = Callers(server, key, grpc)
        yield callers
        callers.http.close()


def test_a_read_takes_one_statement_and_none_at_a_tag(callers):
    grpc, rest = callers.grpc, callers.rest
    grpc.call("CreateTag", name="v1", reference="main")
    grpc.call("CreateBranch", name="changed", source="main")
    grpc.put("changed", "staged", b"data")
    for ref, statements in ("main", 1), ("changed", 1), ("v1", 0):
        reads = [
            lambda ref=ref: grpc.call("StatObject", reference=ref, path="seed"),
            lambda ref=ref: grpc.call("ListObjects", reference=ref, page_size=1000),
            lambda ref=ref: rest("GET", f"/refs/{ref}/objects/stat?path=seed"),
            lambda ref=ref: rest("GET", f"/refs/{ref}/objects/ls"),
            lambda ref=ref: callers.s3.send("HEAD", f"lake/{ref}/seed"),
        ]
        assert [callers.count_statements(read) for read in reads] == [statements] * len(reads), ref


def test_writes_take_few_statements(callers):
    grpc, s3, count = callers.grpc, callers.s3, callers.count_statements
    grpc.call("CreateBranch", name="side", source="main")

    def commit(branch):
        grpc.call("Commit", branch=branch, message="commit")

    def commit_to_side():
        grpc.put("side", f"side/{next(NUMBERS)}", b"data")
        commit("side")

    def put_doomed():
        s3.send("PUT", "lake/main/doomed", b"data")

    copy = {"x-amz-copy-source": "lake/main/seed"}
    counts = {
        "upload by REST": count(callers.upload),
        "upload by S3": count(put_doomed),
        "presigned upload": count(lambda: grpc.put("main", str(next(NUMBERS)), b"data")),
        "copy": count(lambda: s3.send("PUT", f"lake/main/{next(NUMBERS)}", headers=copy)),
        "upload in one part": count(lambda: s3.upload_one_part(f"lake/main/{next(NUMBERS)}", b"data")),
        "deletion": count(lambda: s3.send("DELETE", "lake/main/doomed"), put_doomed),
        "branch": count(lambda: grpc.call("CreateBranch", name=f"b{next(NUMBERS)}", source="side")),
        "commit": count(lambda: commit("main"), callers.upload),
        "merge": count(lambda: grpc.call("Merge", source="side", destination="main"), commit_to_side),
    }
    assert counts == {
        "upload by REST": 2,
        "upload by S3": 2,
        "presigned upload": 3,
        "copy": 4,
        "upload in one part": 12,
        "deletion": 2,
        "branch": 2,
        "commit": 3,
        "merge": 3,
    }


def test_uploads_store_no_results(cluster, callers, database, schema):
    def count_rows(table):
        return int(database.sql(f"select count(*) from {schema}.base where substr(key, 1, 1) = '{table}'::bytea"))

    before = {table: count_rows(table) for table in "qM"}
    for _ in range(5):
        callers.upload()
    (cluster.folder / "file").write_text("data")
    cluster.command(callers.server, callers.key, "put", "file", "braid://lake/main/file")
    assert {table: count_rows(table) for table in before} == before


def test_nodes_share_flushes(cluster):
    database = cluster.postgres(commit_siblings=0, autovacuum="off")
    (key, first), done = start_installation(cluster, database.url), threading.Event()
    nodes = [first, *(start_server(cluster) for _ in range(3))]
    with Client([first.grpc], key) as grpc:
        grpc.create_repository()
        for node in nodes:
            grpc.call("CreateBranch", name=node.name, source="main")
    database.sql("alter system set commit_delay = 100000", "select pg_reload_conf()")

    def upload(node):
        s3 = S3(Connection(node.http), key)
        while not done.is_set():
            s3.send("PUT", f"lake/{node.name}/file", b"data")
        s3.connection.close()

    # A turn that waited for its flush under the writers' lock would leave no other writer waiting for the log.
    waiting = "select count(*) from pg_stat_activity where wait_event in ('WALWrite', 'CommitDelay')"
    with ThreadPoolExecutor(len(nodes)) as pool:
        uploads = pool.map(upload, nodes)
        try:
            wait_until("three writers wait for one flush", lambda: int(database.sql(waiting)) >= 3)
        finally:
            done.set()
        list(uploads)
