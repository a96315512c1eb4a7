"""An empty key-value store is no first start if the storage holds an installation."""

import pytest
from harness import Key, listens, request
from harness.connection import S3, Connection
from lake import attempt, refusal

BACKUPS = "s3://lake/braid/_backups"
HELD = "holds another installation"
WORKER_WAITS = "until a node or a gateway has started"


def refusal_of(cluster, role, *options):
    return refusal(cluster, role, *options, BRAID_GRPC=cluster.address(), BRAID_HTTP=cluster.address())


@pytest.fixture
def bucket(cluster):
    cluster.s3()
    connection = Connection(cluster.s3_address)
    yield S3(connection, Key(cluster.variables["AWS_ACCESS_KEY_ID"], cluster.variables["AWS_SECRET_ACCESS_KEY"]))
    connection.close()


@pytest.fixture
def key(cluster, bucket):
    """The key of a stopped installation in the folder `original`, with a repository and a backup."""
    server = cluster.server("up", "--data", "original")
    key = server.first_key()
    for line in ("repo create lake", "backup"):
        cluster.command(server, key, *line.split())
    server.stop()
    return key


@pytest.fixture(params=["embedded", "postgres", "tikv"])
def empty(request, cluster, database, new_schema):
    """The option and the value that name an empty store."""
    if request.param == "embedded":
        return ["--data", "empty"]
    if request.param == "postgres":
        return ["--kv", database.url_with(schema=new_schema())]
    cluster.tikv()
    return ["--kv", cluster.variables.pop("BRAID_KV")]


@pytest.mark.parametrize("way_out", ["restore", "move"])
def test_an_empty_store_is_refused_until_it_has_the_installation(cluster, key, empty, way_out):
    said = refusal_of(cluster, "up", *empty)
    for words in (HELD, f"braid backup restore {BACKUPS} --latest", "braid kv move", "--new-installation"):
        assert words in said
    cluster.execute([cluster.braid, "key", "create", *empty])
    for role in ("metadata", "gateway") if empty[0] == "--kv" else ("up",):
        assert HELD in refusal_of(cluster, role, *empty)

    restore = ["backup", "restore", BACKUPS, "--latest", *empty]
    move = ["kv", "move", "--from", "original", "--to", empty[1]]
    cluster.execute([cluster.braid, *(restore if way_out == "restore" else move)])
    assert "lake" in cluster.command(cluster.server("up", *empty), key, "repo", "list")


def test_a_second_installation_needs_the_option_only_once_and_only_for_that_storage(cluster, key):
    cluster.server("up", "--data", "second", "--storage", "s3://lake/unused").stop()
    assert HELD in refusal_of(cluster, "up", "--data", "second")
    cluster.server("up", "--data", "second", "--new-installation").stop()
    cluster.server("up", "--data", "second")
    assert "lake" in cluster.command(cluster.server("up", "--data", "original"), key, "repo", "list")


def test_the_files_in_a_data_folder_count_too(cluster, database, new_schema):
    server = cluster.server("up", "--data", "original")
    cluster.command(server, server.first_key(), "repo", "create", "lake")
    server.stop()
    assert HELD in refusal_of(cluster, "up", "--data", "original", "--kv", database.url_with(schema=new_schema()))


@pytest.mark.usefixtures("key")
@pytest.mark.parametrize("kept", ["_braid/copies/", "_backups/", "lake-", "_braid_audit/"])
def test_each_kind_of_file_is_enough(cluster, bucket, kept):
    """Release 0.6 wrote no tokens. Other files come before the marker of its repository."""
    bucket.send("PUT", "s3://lake/braid/_braid_audit/segments/0-0", b"segment")
    for uri in bucket.uris("s3://lake/braid/"):
        if not uri.startswith(f"s3://lake/braid/{kept}"):
            bucket.send("DELETE", uri)
    for number in range(250 if kept == "lake-" else 0):
        bucket.send("PUT", f"s3://lake/braid/archive/{number}", b"")
    assert f"which wrote '{kept}" in refusal_of(cluster, "up", "--data", "empty")


def test_the_repositories_of_lakefs_are_no_installation(cluster, bucket):
    bucket.send("PUT", "s3://lake/braid/theirs/_lakefs/dummy", b"created by lakeFS")
    cluster.server("up")


@pytest.mark.usefixtures("key")
def test_a_server_waits_for_a_storage_that_it_cannot_list(cluster):
    cluster.set_s3(faults={"slow-down": 1})
    server = cluster.server("up", "--data", "empty", wait=False)
    server.wait_until("says why it waits", lambda: "until it can list" in server.log.read_text())
    assert listens(server.http) and request(server.http, "GET", "/readyz")[0] == 503
    cluster.set_s3(faults={"slow-down": 0})
    assert server.child.wait(60) == 1 and HELD in server.log.read_text()


def test_a_worker_writes_nothing_before_a_node_has_started(cluster, bucket, database, new_schema):
    cluster.variables["BRAID_KV"] = database.url_with(schema=new_schema())
    worker = cluster.server("worker")
    worker.wait_until("waits for a node", lambda: WORKER_WAITS in worker.log.read_text())
    assert bucket.uris("s3://lake/braid/") == []
    cluster.node()
    worker.wait_until("runs background tasks", lambda: "braid_installation_standby" in metrics_of(worker))


def metrics_of(server):
    text = request(server.http, "GET", "/metrics")[1]
    return [line.split()[0] for line in text.splitlines() if line]


def test_commands_create_no_mistyped_schema(cluster, key, database, new_schema):
    schema = new_schema()
    url = database.url_with(schema=schema)
    for action in ("check", "upgrade"):
        assert "no records yet" in cluster.execute([cluster.braid, "kv", action, "--kv", url])
    for line in (
        f"kv move --from {url} --to target",
        f"kv move --from {url} --cancel",
        f"key reseal --kv {url}",
        f"backup restore {BACKUPS} --latest --repository lake --kv {url}",
    ):
        assert "installation" in refusal(cluster, *line.split())
    assert database.sql(f"select count(*) from pg_namespace where nspname = '{schema}'") == "0"


@pytest.mark.usefixtures("bucket")
def test_the_check_refuses_a_change_to_an_empty_store(cluster, database, new_schema):
    running, mistyped = (database.url_with(schema=new_schema()) for _ in range(2))

    def check(url, *options):
        return attempt(cluster, "kv", "check", "--kv", url, *options, BRAID_RUNNING_KV=running)

    # Nothing is lost as long as no server has started.
    assert check(mistyped).returncode == 0
    cluster.server("metadata", "--kv", running)
    assert check(f"{running}&connections=3").returncode == 0
    for _ in range(2):
        refused = check(mistyped)
        assert refused.returncode == 1 and "is empty, but the running servers use" in refused.stderr
        assert database.password not in refused.stderr
        cluster.execute([cluster.braid, "key", "create", "--kv", mistyped])
    assert check(mistyped, "--new-installation").returncode == 0
