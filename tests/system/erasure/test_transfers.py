"""The command line names erased files, and transfers all others."""

import re
import shutil

import pytest
from harness import Cluster, Failure

MAIN = "braid://lake/main"
ERASED = r"b' was erased on \S+Z \(receipt [0-9a-f]{32}\)"


class Lake:
    """The files `a`, `b` and `c`. The working copy `old` has the first version of `b`, and `new` the second."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.folder = cluster.folder
        node = cluster.up()
        cluster.variables |= node.first_key().variables() | {"BRAID_ENDPOINT": node.endpoint}
        cluster.variables["XDG_CACHE_HOME"] = str(self.folder / "cache")
        self.run("repo create lake")
        self.run(f"clone {MAIN}/d/ new")
        self.commit("new", a="a", b="first", c="c")
        self.run(f"clone {MAIN}/d/ old")
        self.commit("new", b="second")
        self.run("erase lake d/b --reason Asked --yes")

    def run(self, line: str) -> str:
        return self.cluster.execute(["sh", "-c", f'"$0" {line} 2>&1', self.cluster.braid])

    def fails(self, line: str, status: int) -> None:
        with pytest.raises(Failure, match=f"(?s)ended with {status}: .*{ERASED}"):
            self.run(line)

    def commit(self, folder: str, **files: str) -> None:
        for name, text in files.items():
            (self.folder / folder / name).write_text(text)
        self.run(f"commit {folder} -m Files")

    def files(self, folder: str) -> list[str]:
        return sorted(file.name for file in (self.folder / folder).iterdir() if file.name != ".lakefs_ref.yaml")

    def assert_unchanged(self, folder: str) -> None:
        """Also once the index is lost."""
        for loses_index in (False, True):
            if loses_index:
                shutil.rmtree(self.folder / "cache")
            with pytest.raises(Failure, match="nothing to commit"):
                self.commit(folder)


def test_cat_get_and_cp(cluster: Cluster) -> None:
    lake = Lake(cluster)
    for line in (f"cat {MAIN}/d/b", f"get {MAIN}/d/b file", f"cp {MAIN}/d/b {MAIN}/copy"):
        lake.fails(line, 1)
    assert not (lake.folder / "file").exists()
    for line in (f"get {MAIN}/d/ got --dry-run", f"get {MAIN}/d/ got", f"cp {MAIN}/d/ {MAIN}/e/"):
        lake.fails(line, 3)
    lake.run(f"get {MAIN}/e/ copied")
    assert lake.files("got") == lake.files("copied") == ["a", "c"]


def test_put_changed_neither_skips_nor_uploads_an_erased_file(cluster: Cluster) -> None:
    lake = Lake(cluster)
    (lake.folder / "new/c").write_text("changed")
    lake.fails(f"put new/b {MAIN}/d/b --changed", 1)
    for line in (f"put new {MAIN}/d/ --changed --dry-run", f"put new {MAIN}/d/ --changed"):
        lake.fails(line, 3)
    assert lake.run(f"cat {MAIN}/d/c") == "changed"
    lake.fails(f"cat {MAIN}/d/b", 1)

    lake.run(f"put old {MAIN}/d/ --changed")
    assert lake.run(f"cat {MAIN}/d/b") == "first"


def test_a_pull_and_a_clone_leave_it_out_and_a_commit_leaves_it_alone(cluster: Cluster) -> None:
    lake = Lake(cluster)
    for folder, command in {"old": "pull", "fresh": f"clone {MAIN}/d/"}.items():
        assert re.search(ERASED, lake.run(f"{command} {folder}"))
        assert lake.files(folder) == ["a", "c"]
        lake.assert_unchanged(folder)
    lake.fails("reset fresh/b", 1)
    lake.commit("fresh", a="changed")
    lake.fails(f"cat {MAIN}/d/b", 1)
    lake.commit("old", b="redacted")
    lake.run("pull fresh")
    assert (lake.folder / "fresh/b").read_text() == "redacted"


def test_a_file_that_came_before_its_erasure_stays_and_is_not_uploaded_again(cluster: Cluster) -> None:
    lake = Lake(cluster)
    file = lake.folder / "new/b"
    lake.commit("old", a="changed")
    lake.assert_unchanged("new")
    assert file.read_text() == "second"
    renamed = file.rename(file.with_name("b.txt"))
    lake.fails("commit new -m Rename", 1)
    renamed.unlink()

    file.write_text("mine")
    lake.fails("reset new/b", 3)
    assert file.read_text() == "mine"
    assert re.search(ERASED, lake.run("checkout main new --force"))
    assert lake.files("new") == ["a", "c"]
    lake.assert_unchanged("new")
