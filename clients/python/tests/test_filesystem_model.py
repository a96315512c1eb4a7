"""Seeded calls of fsspec, in and out of transactions, against a local folder. MODEL_SEEDS sets the number of runs."""

import os
import random
import shutil
from contextlib import suppress
from unittest.mock import patch

import fsspec
import pytest

# "a-" sorts between "a" and "a/".
NAMES = ["a", "a-", "b"]
CHANGES = ["write", "write", "create", "append", "append", "makedirs", "rmdir", "rm", "rm_tree", "cp", "cp", "mv", "mv"]


class AbandonedError(Exception):
    pass


def outcome(call, *arguments):
    try:
        return call(*arguments)
    except OSError:
        return "refused"


def tree_of(fs, root):
    """Returns the data of each file, and `None` for each directory."""
    found = fs.find(root, withdirs=True, detail=True)
    return {
        name[len(root) + 1 :]: fs.cat_file(name) if info["type"] == "file" else None
        for name, info in found.items()
        if name.rstrip("/") != root
    }


def view_of(fs, root, name):
    """Returns what each kind of read says about a name."""
    path = f"{root}/{name}".rstrip("/")

    def relative(names):
        return sorted(each[len(root) :] for each in names)

    return {
        "kind": (fs.exists(path), fs.isdir(path), fs.isfile(path) and fs.size(path)),
        "range": outcome(fs.cat_file, path, 1, 3),
        "open": outcome(fs.read_text, path),
        "ls": outcome(lambda: relative(fs.ls(path, detail=False))),
        "glob": relative(fs.glob(f"{path}/*/a*")),
        "du": fs.du(path),
    }


class Model:
    def __init__(self, fs, root, folder, seed):
        self.fs, self.root, self.folder, self.chance = fs, root, folder, random.Random(seed)
        self.local = fsspec.filesystem("file")
        folder.mkdir()

    def name(self, existing):
        names = sorted(self.tree())
        if names and self.chance.random() < existing:
            return self.chance.choice(names)
        return "/".join(self.chance.choices(NAMES, k=self.chance.randint(1, 3)))

    def tree(self):
        return tree_of(self.local, str(self.folder))

    def steps(self, count):
        for _ in range(count):
            change, data = self.chance.choice(CHANGES), self.chance.randbytes(2).hex().encode()
            name, other = self.name(0.9 if change[:2] in ("rm", "cp", "mv") else 0.3), self.name(0.2)
            if change in ("cp", "mv") and not self.is_comparable(name, other):
                continue
            print(change, name, other)
            expected = outcome(self.change_folder, change, self.folder / name, self.folder / other, data)
            assert outcome(self.change_branch, change, f"{self.root}/{name}", f"{self.root}/{other}", data) == expected
            if change[:2] in ("rm", "mv") and expected is None and not any((self.folder / name).parent.iterdir()):
                # A directory without a marker goes with its last entry.
                self.fs.makedirs(f"{self.root}/{os.path.dirname(name)}", exist_ok=True)
            seen = self.chance.choice([name, other, os.path.dirname(name)])
            assert view_of(self.fs, self.root, seen) == view_of(self.local, str(self.folder), seen)
        assert tree_of(self.fs, self.root) == self.tree()

    def is_comparable(self, name, other):
        """Local calls do not merge directories, or copy one into itself."""
        source = self.folder / name
        target = self.target(source, self.folder / other)
        return not target.is_relative_to(source) and not (source.is_dir() and target.is_dir())

    @staticmethod
    def target(source, destination):
        return destination / source.name if destination.is_dir() else destination

    def change_folder(self, change, path, other, data):
        if mode := {"write": "wb", "create": "xb", "append": "ab"}.get(change):
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open(mode) as file:
                file.write(data)
        elif change in ("cp", "mv"):
            path.stat()
            target = self.target(path, other)
            target.parent.mkdir(parents=True, exist_ok=True)
            (os.rename if change == "mv" else shutil.copytree if path.is_dir() else shutil.copyfile)(path, target)
        elif change == "rm_tree" and path.is_dir():
            shutil.rmtree(path)
        else:
            {"makedirs": os.makedirs, "rmdir": os.rmdir}.get(change, os.unlink)(path)

    def change_branch(self, change, path, other, data):
        if change == "write":
            self.fs.pipe(path, data)
        elif mode := {"create": "xb", "append": "ab"}.get(change):
            with self.fs.open(path, mode) as file:
                file.write(data)
        elif change in ("cp", "mv"):
            getattr(self.fs, change)(path, other, recursive=True)
        elif change == "rm_tree":
            self.fs.rm(path, recursive=True)
        else:
            getattr(self.fs, change)(path)

    def abandon_transaction(self, count):
        saved = shutil.copytree(self.folder, self.folder.with_name("saved"))
        with suppress(AbandonedError), self.fs.transaction:
            self.steps(count)
            raise AbandonedError
        shutil.rmtree(self.folder)
        saved.rename(self.folder)


def tree_by_webhdfs(lake, root):
    host, port = lake.node.http.split(":")
    fs = fsspec.filesystem("webhdfs", host=host, port=int(port))
    fs.session.auth, fs.session.trust_env = (lake.key.id, lake.key.secret), False
    return tree_of(fs, f"/{root}")


def tree_by_mount(lake, root, folder):
    command = [lake.cluster.braid, "mount", f"braid://{root}/", folder, "--cache-dir", f"{folder}-cache"]
    with patch.dict(lake.cluster.variables, lake.variables):
        lake.cluster.start(folder.name, command).wait_for("shows commit")
    try:
        return tree_of(fsspec.filesystem("file"), str(folder))
    finally:
        lake.run("umount", folder)


@pytest.mark.parametrize("seed", range(int(os.environ.get("MODEL_SEEDS", 2))))
def test_a_branch_changes_as_a_local_folder_does(lake, fs, repository, root, main, tmp_path, seed):
    model = Model(fs, root, tmp_path / "local", seed)
    for _ in range(2):
        model.steps(12)
        model.abandon_transaction(5)
        with fs.transaction:
            model.steps(20)
        commit = main.commit("Steps", allow_empty=True).id
        committed = f"{repository.name}/{commit}"
        assert tree_of(fs, committed) == tree_by_webhdfs(lake, committed) == model.tree()
        if os.access("/dev/fuse", os.W_OK) and shutil.which("fusermount3"):
            assert tree_by_mount(lake, committed, tmp_path / commit) == model.tree()
