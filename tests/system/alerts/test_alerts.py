"""Each alert fires on the fault that it is for, and none on a healthy cluster. The longest tests come first."""

import itertools
import os
import re
import resource
import shutil
from functools import partial
from pathlib import Path

import pytest
import yaml
from harness import LOOPBACK, Failure
from harness.clock import MINUTE, Clock
from prometheus import RULES, Prometheus
from proxies import FaultyS3, FaultyTikv
from user import REST, User, repeating


def up_on_tikv(cluster):
    key = cluster.create_key()
    return User(cluster, cluster.server("up"), key)


def test_tikv_is_slow_and_then_lost_during_a_commit(cluster):
    tikv = FaultyTikv(cluster)
    cluster.s3()
    user = up_on_tikv(cluster)
    prometheus = Prometheus(cluster, user.server, cluster.node(), cluster.node())
    reads = [partial(user.braid, "branch", "list", "lake"), partial(user.status, "GET", f"{REST}/branches/main")]
    tikv.delay = 1.1
    with repeating(*reads):
        for api in "grpc", "rest":
            prometheus.assert_fires("BraidReadsSlow", api=api)
    tikv.delay, tikv.fatal = 0, b"the last commit"
    paths = {"rest": f"{REST}/branches/main", "webhdfs": "/webhdfs/v1/lake/main/a?op=GETFILESTATUS"}
    impatient = [partial(user.status, "GET", path, seconds=2) for path in paths.values()]
    commit = partial(user.braid, "commit", "braid://lake/main", "--allow-empty", "-m", "the last commit")
    with repeating(commit, *impatient):
        prometheus.assert_fires("BraidTikvFails", instance=user.server.http)
        for api in paths:
            prometheus.assert_fires("BraidRequestsFail", api=api)
    prometheus.assert_fires("BraidCommitUnknown", instance=user.server.http)
    prometheus.assert_fires("BraidBackgroundTaskFails", task="imports")


def test_postgres_is_lost(cluster):
    database = cluster.postgres()
    cluster.s3()
    key = cluster.create_key()
    user = User(cluster, cluster.node(), key)
    prometheus = Prometheus(cluster, user.server)
    database.stop()
    with repeating(partial(user.braid, "branch", "list", "lake")):
        prometheus.assert_fires("BraidPostgresFails", instance=user.server.http)


def test_every_alert_is_tested():
    alerts = {rule["alert"] for group in yaml.safe_load(RULES)["groups"] for rule in group["rules"]}
    assert set(re.findall(r'assert_fires\("(\w+)"', Path(__file__).read_text())) == alerts


def test_commits_do_not_reach_the_durable_bucket(cluster):
    s3 = FaultyS3(cluster, express=True)
    user = User(cluster, cluster.up("--durability", "express"))
    prometheus = Prometheus(cluster, user.server)
    s3.denied = rb"PUT /lake/\S*/_lakefs/"
    user.commit("a")
    prometheus.assert_fires("BraidExpressBehind")


def test_express_denies_requests(cluster):
    s3 = FaultyS3(cluster, express=True)
    user = User(cluster, cluster.up("--durability", "express"))
    prometheus = Prometheus(cluster, user.server)
    numbers = itertools.count()
    s3.denied = rb"\w+ /\S*--x-s3"
    with repeating(lambda: user.commit(f"file-{next(numbers)}")):
        prometheus.assert_fires("BraidExpressFails", instance=user.server.http)


def test_one_node_loses_the_bucket_and_then_all_do(cluster):
    cluster.tikv()
    s3 = FaultyS3(cluster)
    cluster.create_key()
    cut_off = cluster.node()
    cluster.variables["BRAID_S3_ENDPOINT"] = f"http://{cluster.s3_address}"
    other = cluster.node()
    prometheus = Prometheus(cluster, cut_off, other)
    s3.denied = rb"HEAD "
    with repeating(cut_off.ready, other.ready):
        prometheus.assert_fires("BraidNodeCutOff", instance=cut_off.http, dependency="storage")
        assert "BraidDependencyDown" not in prometheus.active()
        other.kill()
        prometheus.assert_fires("BraidDependencyDown", dependency="storage")
    assert cut_off.ready()


def test_the_bucket_denies_writes(cluster):
    s3 = FaultyS3(cluster)
    user = User(cluster, cluster.up("--backup-interval", "1d"))
    s3.denied = rb"PUT \S*/(_lakefs/|manifest.json)"
    prometheus = Prometheus(cluster, user.server)
    (cluster.folder / "files").mkdir()
    for number in range(40):
        (cluster.folder / f"files/{number}").write_text("data")
    branches = ["a", "b", "c"]
    for branch in branches:
        user.braid("branch", "create", f"braid://lake/{branch}")
        user.braid("put", "-r", "files", f"braid://lake/{branch}/0/")
        # Each rename of a large directory adds a layer, and a branch with many layers must be folded.
        for number in range(10):
            rename = f"/webhdfs/v1/lake/{branch}/{number}?op=RENAME&destination=/lake/{branch}/{number + 1}"
            assert user.status("PUT", rename) == 200
    # The schedule may be making a backup just now, so only the alert tells that one has failed.
    with repeating(partial(user.braid, "backup"), pause=2):
        prometheus.assert_fires("BraidBackupFails", result="failed")
    s3.denied = rb"PUT "
    with pytest.raises(Failure, match="AccessDenied"):
        user.braid("gc", "run", "lake")
    reads = [partial(user.status, "GET", f"{REST}/refs/{branch}/objects/stat?path=10/0") for branch in branches]
    with repeating(*reads):
        prometheus.assert_fires("BraidStorageFails", storage="s3")
        prometheus.assert_fires("BraidFoldingBehind")
    prometheus.assert_fires("BraidBackupTooOld")
    prometheus.assert_fires("BraidGcFails")


def test_a_restored_installation_waits_and_then_takes_over(cluster):
    cluster.s3()
    user = User(cluster, cluster.server("up", "--data", "original"))
    user.braid("backup")
    cluster.execute([cluster.braid, "backup", "restore", "s3://lake/braid/_backups", "--latest", "--data", "restored"])
    restored = cluster.server("up", "--data", "restored")
    prometheus = Prometheus(cluster, user.server, restored)
    prometheus.assert_fires("BraidStandby")
    assert prometheus.active() == {"BraidStandby"}
    cluster.command(restored, user.key, "backup", "take-over", "--yes")
    prometheus.assert_fires("BraidReplaced", instance=user.server.http)
    prometheus.wait_for('absent(ALERTS{alertname="BraidStandby"})')
    assert prometheus.active(instance=restored.http) == set()


def test_a_copy_of_the_data_folder_is_reported(cluster):
    cluster.s3()
    cluster.server("up", "--data", "original").stop()
    shutil.copytree(cluster.folder / "original", cluster.folder / "copy")
    prometheus = Prometheus(cluster, *(cluster.server("up", "--data", name) for name in ("original", "copy")))
    prometheus.assert_fires("BraidCopied")


def test_a_healthy_cluster_is_quiet_until_its_worker_and_coordinators_die(cluster):
    cluster.tikv()
    cluster.s3()
    coordinators, (worker,) = cluster.coordinators([LOOPBACK] * 3), cluster.workers(1)
    key = cluster.create_key()
    user = User(cluster, cluster.node("--backup-interval", "1d"), key)
    user.braid("backup")
    prometheus = Prometheus(cluster, user.server, worker, *coordinators)
    with repeating(partial(user.braid, "ls", "braid://lake/main/")):
        prometheus.wait_for("count_over_time(braid_build_info[1h]) > 10 unless on () ALERTS")
    worker.kill()
    prometheus.assert_fires("BraidProcessDown", instance=worker.http)
    prometheus.assert_fires("BraidWorkersLost", instance=user.server.http)
    for coordinator in coordinators[1:]:
        coordinator.kill()
    prometheus.assert_fires("BraidCoordinatorsLost", instance=coordinators[0].http)
    coordinators[0].kill()
    prometheus.assert_fires("BraidCoordinatorsLost", instance=user.server.http)


def test_a_listed_worker_does_not_answer(cluster):
    cluster.tikv()
    cluster.s3()
    writer = up_on_tikv(cluster)
    (worker,), reader = cluster.workers(1), cluster.node()
    worker.kill()
    prometheus, numbers = Prometheus(cluster, reader), itertools.count()

    def read_a_new_tree():
        writer.commit(f"file-{next(numbers)}")
        cluster.command(reader, writer.key, "ls", "braid://lake/main/")

    with repeating(read_a_new_tree, pause=3):
        prometheus.assert_fires("BraidWorkerResting")


def test_the_clock_of_a_node_is_ahead(cluster):
    cluster.tikv()
    cluster.s3()
    cluster.create_key()
    variables = dict(cluster.variables)
    clock = Clock(cluster)
    cluster.variables |= Clock.SERVER
    node = cluster.node()
    cluster.variables = variables
    prometheus = Prometheus(cluster, node)
    clock.set_skew(10 * MINUTE)
    prometheus.assert_fires("BraidClockSkew", instance=node.http)


def test_a_user_exceeds_the_rate(cluster):
    user = User(cluster, cluster.up("--user-rate", "1"))
    prometheus = Prometheus(cluster, user.server)
    with repeating(partial(user.status, "GET", f"{REST}/branches"), pause=0.05):
        prometheus.assert_fires("BraidOverloaded", api="http", reason="rate")
        with repeating(partial(user.braid, "branch", "list", "lake")):
            prometheus.assert_fires("BraidOverloaded", api="grpc", reason="rate")


def test_stalled_uploads_use_up_memory_and_file_descriptors(cluster):
    user = User(cluster, cluster.up("--memory-budget", "256MiB"))
    prometheus, pid = Prometheus(cluster, user.server), user.server.pid
    headers = {"Content-Type": "application/octet-stream", "Content-Length": str(1 << 30)}
    uploads = [user.send("POST", f"{REST}/branches/main/objects?path={path}", b"a", headers) for path in range(60)]
    prometheus.assert_fires("BraidMemoryExhausted", pool="bodies")
    limit = len(os.listdir(f"/proc/{pid}/fd")) + 5
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))
    prometheus.assert_fires("BraidFilesRunOut")
    for upload in uploads:
        upload.close()


def test_the_embedded_store_cannot_write(cluster):
    user = User(cluster, cluster.server("up", prefix=["sh", "-c", 'trap "" XFSZ; exec "$@"', "sh"]))
    prometheus = Prometheus(cluster, user.server)
    resource.prlimit(user.server.pid, resource.RLIMIT_FSIZE, (0, 0))
    with repeating(partial(user.braid, "branch", "create", "braid://lake/new")):
        prometheus.assert_fires("BraidStoreNotWritable")
