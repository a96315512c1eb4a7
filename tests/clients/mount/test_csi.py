"""The CSI driver with real mounts. These tests make the kubelet's calls themselves."""

import json
import os
import re
import shutil
import signal
import subprocess
from functools import partial
from pathlib import Path

import pytest
from grpc import RpcError, StatusCode
from harness.csi import CsiNode
from mounted_lake import MIB, Lake, commit_large_files, measure_memory_of_reads

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the driver needs root")

PHOTOS = "braid://photos/main/"


@pytest.fixture(scope="module")
def lake(module_cluster):
    lake = Lake(module_cluster)
    lake.key = lake.server.first_key().variables()
    lake.run("repo", "create", "photos")
    lake.commit("photos/main", {name: name.encode() * 999 for name in ["open/a", "open/b", "open/c", "closed/a"]})
    return lake


@pytest.fixture
def node(lake):
    node = CsiNode(lake.cluster, lake.server.endpoint)
    node.start()
    yield node
    node.stop()
    shutil.rmtree(node.folder)


def create_key(lake, user):
    key = json.loads(lake.run("user", "key", "create", user, "-o", "json"))
    return {f"BRAID_{name.upper()}": key[name] for name in ["access_key_id", "secret_access_key"]}


def read_commit(folder):
    return os.getxattr(folder, "user.braid.commit").decode()


def refusal_of(call, *arguments, **options):
    with pytest.raises(RpcError) as raised:
        call(*arguments, **options)
    return raised.value.code(), raised.value.details()


def assert_nothing_is_left(node):
    assert [node.list_mounts(), list(node.records.iterdir()), list(node.folder.glob("pods/*/*"))] == [[], [], []]


def test_a_volume_is_read_only_for_any_user_shows_its_commit_and_leaves_nothing(lake, node):
    folder = node.publish("job", PHOTOS + "open", lake.key)
    commit, directory = read_commit(folder), os.open(folder, os.O_RDONLY)
    by_nobody = subprocess.check_output(["cat", f"/proc/self/fd/{directory}/a"], user=65534, pass_fds=[directory])
    os.close(directory)
    assert by_nobody == b"open/a" * 999
    with pytest.raises(OSError, match="Read-only"):
        (folder / "new").touch()
    assert commit in lake.run("log", PHOTOS, "-o", "json")
    assert f"braid://photos/{commit}/open/ {folder} fuse.braid ro,nosuid,nodev" in Path("/proc/mounts").read_text()
    [record] = [file.read_text() for file in node.records.iterdir()]
    for text in (record, node.driver.printed()):
        assert commit in text and "ml/job" in text and lake.key["BRAID_SECRET_ACCESS_KEY"] not in text
    node.publish("job", PHOTOS + "open", lake.key)
    assert node.list_mounts() == [folder]
    assert refusal_of(node.publish, "job", PHOTOS, lake.key)[0] == StatusCode.ALREADY_EXISTS
    for _ in range(2):
        node.unpublish("job")
    node.unpublish("never-published")
    assert_nothing_is_left(node)


def test_a_refusal_names_its_cause_and_leaves_nothing(lake, node):
    lake.run("user", "create", "outsider", "--role", "none")
    for uri, secret, code, cause in [
        ("braid://photos", lake.key, StatusCode.INVALID_ARGUMENT, "the ref is missing"),
        ("braid://absent/main/", lake.key, StatusCode.NOT_FOUND, "'absent'"),
        ("braid://photos/v9/", lake.key, StatusCode.NOT_FOUND, "'v9'"),
        (PHOTOS + "absent/", lake.key, StatusCode.NOT_FOUND, "no directory 'absent/'"),
        (PHOTOS, create_key(lake, "outsider"), StatusCode.PERMISSION_DENIED, "outsider"),
        (PHOTOS, None, StatusCode.UNAUTHENTICATED, "the service account ml/trainer"),
    ]:
        found, message = refusal_of(node.publish, "job", uri, secret, token="expired")
        assert found == code and uri in message and cause in message, message
        assert_nothing_is_left(node)


def test_no_volume_gets_what_another_has_cached(lake, node, tmp_path):
    lake.run("user", "create", "lister", "--role", "none")
    objects = "arn:lakefs:fs:::repository/photos/object/*"
    statement = {"effect": "deny", "action": ["fs:ReadObject"], "resource": objects}
    (tmp_path / "policy.json").write_text(json.dumps({"statement": [statement]}))
    lake.run("policy", "create", "no-data", tmp_path / "policy.json")
    lake.run("policy", "attach", "no-data", "--user", "lister")
    lake.run("grant", "reader", "--user", "lister", "--repo", "photos")
    lake.run("user", "create", "limited", "--role", "none")
    lake.run("grant", "reader", "--user", "limited", "--repo", "photos", "--path", "open/")
    whole = node.publish("whole", PHOTOS, lake.key)
    assert sorted(os.listdir(whole)) == ["closed", "open"] and (whole / "closed/a").read_bytes()
    assert os.listdir(node.publish("limited", PHOTOS, create_key(lake, "limited"))) == ["open"]
    listed = node.publish("lister", PHOTOS, create_key(lake, "lister"))
    assert os.listdir(listed / "closed") == ["a"]
    with pytest.raises(PermissionError):
        (listed / "closed/a").read_bytes()
    assert re.search("a read of the mount has failed.*ml/lister", node.driver.printed())


def test_each_publish_renews_the_credentials_and_never_fails_for_a_volume_that_is_mounted(lake, node):
    lake.run("user", "create", "rotating", "--role", "reader", "--repo", "photos")
    first, second = create_key(lake, "rotating"), create_key(lake, "rotating")
    folder = node.publish("job", PHOTOS, first)
    lake.run("user", "key", "delete", "rotating", first["BRAID_ACCESS_KEY_ID"])
    with pytest.raises(PermissionError):
        (folder / "closed/a").read_bytes()
    node.publish("job", PHOTOS, second)
    node.publish("job", PHOTOS, {"password": "not a key"})
    assert (folder / "closed/a").read_bytes() == b"closed/a" * 999
    assert "keeps its credentials" in node.driver.printed()


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_after_a_restart_a_volume_returns_at_its_commit_and_is_never_empty(lake, node, number):
    branch = f"photos/moving-{number.name}"
    lake.run("branch", "create", f"braid://{branch}")
    publish = partial(node.publish, "job", f"braid://{branch}/")
    folder = publish(lake.key)
    commit = read_commit(folder)
    lake.commit(branch, {"open/a": b"newer"})
    node.driver.child.send_signal(number)
    node.driver.child.wait(60)
    node.start()
    # A final code would make the kubelet give up the folder of a running pod.
    assert refusal_of(publish, token="expired")[0] == StatusCode.UNAVAILABLE
    with pytest.raises(OSError, match="not connected"):
        os.listdir(folder)
    publish(lake.key)
    assert (read_commit(folder), (folder / "open/a").read_bytes()) == (commit, b"open/a" * 999)
    assert node.list_mounts() == [folder, folder]
    node.unpublish("job")
    assert (publish(lake.key) / "open/a").read_bytes() == b"newer"


def test_dead_volumes_go_without_a_server_and_a_damaged_record_never_gives_another_commit(lake, node):
    for pod in ("damaged", "whole", "orphan"):
        node.publish(pod, PHOTOS, lake.key)
    node.driver.kill()
    [damaged] = [file for file in node.records.iterdir() if "ml/damaged" in file.read_text()]
    damaged.write_text("{")
    lake.run("umount", node.locate_target("orphan"))
    shutil.rmtree(node.locate_target("orphan").parent)
    node.endpoint = f"http://{lake.cluster.address()}"
    node.start()
    assert "is damaged" in refusal_of(node.publish, "damaged", PHOTOS, lake.key)[1]
    for pod in ("damaged", "whole"):
        node.unpublish(pod)
    assert_nothing_is_left(node)


def test_volumes_beyond_the_limit_are_refused_and_those_of_an_earlier_run_count(lake, node):
    node.publish("first", PHOTOS, lake.key)
    node.driver.kill()
    node.start("--max-volumes", "1")
    code, message = refusal_of(node.publish, "second", PHOTOS, lake.key)
    assert code == StatusCode.RESOURCE_EXHAUSTED and "--max-volumes" in message
    node.publish("first", PHOTOS, lake.key)
    node.unpublish("first")
    assert os.listdir(node.publish("second", PHOTOS, lake.key))


def test_a_driver_that_could_not_work_or_has_credentials_does_not_start(lake, node, tmp_path):
    (tmp_path / "token").write_text("own")
    for command, cause in [
        (node.build_command(), "another driver"),
        (node.build_command("--token-file", str(tmp_path / "token")), "takes no credentials"),
        (node.build_command("--memory-budget", "256MiB", "--max-volumes", "9"), "9 mounts need 288 MiB"),
        (CsiNode(lake.cluster, "http://braid.invalid:8001").build_command(), "only sent over https"),
    ]:
        ended = subprocess.run(command, env=lake.variables, capture_output=True, text=True, timeout=60)
        assert ended.returncode == 1 and cause in ended.stderr, ended.stderr
    assert node.socket.stat().st_mode & 0o777 == 0o600
    assert os.listdir(node.publish("job", PHOTOS, lake.key))


def test_eight_volumes_with_24_readers_each_share_one_memory_budget(lake, node, notes):
    expected = commit_large_files(lake, "videos", int(os.environ.get("FILE_MIB", "5")))
    node.driver.kill()
    node.start("--memory-budget", "512MiB")
    folders = [node.publish(f"job-{number}", "braid://videos/main/", lake.key) for number in range(8)]
    peak = measure_memory_of_reads(node.driver.pid, folders, expected)
    notes.append(f"With 8 volumes and 192 readers, the driver took {peak // MIB} of 512 MiB.")
    assert peak < 512 * MIB
