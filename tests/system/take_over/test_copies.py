"""Of an installation and the copies of its data folder or database, only one deletes."""

import shutil
import signal
import subprocess

import pytest
from harness import Failure, wait_until
from harness.client import Client

COLLECT = "gc run lake --quarantine 0 --yes"


class Folder:
    """A server on a data folder of this name."""

    def __init__(self, cluster, name, *options, key=None):
        self.cluster, self.path, self.options = cluster, cluster.folder / name, options
        self.start()
        self.key = key or self.server.first_key()

    def start(self):
        self.server = self.cluster.server("up", "--data", str(self.path), *self.options)

    def run(self, line):
        return self.cluster.command(self.server, self.key, *line.split())

    def commit(self, path):
        with Client([self.server.grpc], self.key) as client:
            client.put("main", path, path.encode())
        self.run("commit braid://lake/main -m change")

    def copy(self, name):
        """Copies the folder as a snapshot of the file system would."""
        self.server.child.send_signal(signal.SIGSTOP)
        shutil.copytree(self.path, self.cluster.folder / name)
        self.server.child.send_signal(signal.SIGCONT)

    def assert_waits(self):
        for line in [COLLECT, "repo delete lake --data --yes", "dump lake", "erase lake monday --reason test --yes"]:
            with pytest.raises(Failure, match="shares its storage with a copy.*braid backup take-over"):
                self.run(line)
        wait_until("the metric is set", lambda: self.server.metric("braid_installation_copied") == 1)
        wait_until("the log tells it", lambda: "shares its storage with a copy" in self.server.log.read_text())
        assert self.server.ready()


def create(cluster, *options):
    original = Folder(cluster, "original", *options)
    original.run("repo create lake")
    original.commit("monday")
    return original


def test_the_copy_of_a_running_server_deletes_nothing_until_one_takes_over(cluster):
    cluster.s3()
    original = create(cluster)
    original.copy("copy")
    copy = Folder(cluster, "copy", "--storage", "s3://lake/rehearsal", key=original.key)
    for side in (copy, original):
        side.assert_waits()
        side.commit(side.path.name)

    original.run("backup take-over --yes")
    with pytest.raises(Failure, match="has taken over"):
        copy.run("branch create braid://lake/lost")
    for line in [COLLECT, "fsck lake --history", "cat braid://lake/main/original"]:
        original.run(line)


def test_the_backup_of_a_copy_does_not_pass_for_the_latest(cluster):
    cluster.s3()
    original = create(cluster)
    original.copy("copy")
    original.commit("tuesday")
    original.run("backup")
    latest = "backup verify s3://lake/braid/_backups --latest"
    copy = Folder(cluster, "copy", key=original.key)
    copy.assert_waits()
    copy.run("backup")
    with pytest.raises(Failure, match="had a copy.*give the location"):
        original.run(latest)
    original.run("backup take-over --yes")
    original.run("backup")
    original.run(latest)


def test_the_copy_of_a_stopped_server_deletes_nothing(cluster):
    cluster.s3()
    original = create(cluster)
    original.server.stop()
    if subprocess.check_output(["stat", "--format=%W", original.path], text=True).strip() == "0":
        pytest.skip("the file system keeps no times of creation")
    shutil.copytree(original.path, cluster.folder / "copy")
    Folder(cluster, "copy", key=original.key).assert_waits()


def test_a_restart_and_a_crash_need_no_take_over_but_going_back_does(cluster):
    cluster.s3()
    original = create(cluster)
    original.server.kill()
    original.start()
    original.run(COLLECT)
    original.copy("snapshot")
    original.commit("tuesday")
    original.server.stop()

    earlier = Folder(cluster, "snapshot", key=original.key)
    earlier.assert_waits()
    earlier.run("backup take-over --yes")
    earlier.run(COLLECT)
    assert "braid.feed.incomplete" in earlier.run("watch lake --from earliest --until-now -o json")


def test_an_external_store_has_one_data_folder(cluster):
    cluster.tikv()
    original = create(cluster)
    ports = {"BRAID_GRPC": cluster.address(), "BRAID_HTTP": cluster.address()}
    with pytest.raises(Failure, match=f"in another data folder.*first used as '{original.path}'.*--storage"):
        cluster.execute([cluster.braid, "up", "--data", "second"], ports)

    original.server.stop()
    original.path.rename(cluster.folder / "moved")
    assert Folder(cluster, "moved", key=original.key).run("cat braid://lake/main/monday") == "monday"


def test_a_moved_store_refuses_a_folder_without_its_files(cluster):
    original = create(cluster)
    original.server.stop()
    cluster.tikv()
    cluster.execute([cluster.braid, "kv", "move", "--from", "original", "--to", cluster.variables["BRAID_KV"]])
    ports = {"BRAID_GRPC": cluster.address(), "BRAID_HTTP": cluster.address()}
    with pytest.raises(Failure, match="are in another folder"):
        cluster.execute([cluster.braid, "up", "--data", "second"], ports)
    original.start()
    assert original.run("cat braid://lake/main/monday") == "monday"
