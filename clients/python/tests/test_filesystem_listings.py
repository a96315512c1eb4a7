"""What patterns, walks and searches by levels find, and what they ask the server for."""

import json
import random
from collections import Counter
from contextlib import nullcontext

import fsspec
import pytest
from lakes import fill, stage

import braid
from braid._rpc import Rpc

# 400 files in 506 directories.
PARTITIONS = [f"t/y={year}/m={month}/d={day}/f.csv" for year in range(5) for month in range(20) for day in range(4)]


@pytest.fixture
def listed(monkeypatch):
    """Counts all calls, and the items that listings have returned."""
    counts, call, attempt_stream = Counter(), Rpc.call, Rpc.attempt_stream

    def calling(self, *arguments):
        counts["calls"] += 1
        response = call(self, *arguments)
        counts["items"] += len(getattr(response, "items", ()))
        return response

    def streaming(self, *arguments):
        counts["calls"] += 1
        for batch, snapshot in attempt_stream(self, *arguments):
            counts["items"] += len(batch.items)
            yield batch, snapshot

    monkeypatch.setattr(Rpc, "call", calling)
    monkeypatch.setattr(Rpc, "attempt_stream", streaming)
    return counts


SEARCHES = {
    "glob": lambda fs, root: fs.glob(f"{root}/t/*/*/*/*.csv"),
    "glob with two stars": lambda fs, root: fs.glob(f"{root}/t/y=*/m=*/**/f.csv"),
    "walk": lambda fs, root: [name for _, _, names in fs.walk(f"{root}/t") for name in names],
    "walk upwards": lambda fs, root: [name for _, _, names in fs.walk(root, topdown=False) for name in names],
    "find": lambda fs, root: fs.find(f"{root}/t", maxdepth=4),
    "du": lambda fs, root: fs.du(f"{root}/t", total=False, maxdepth=9),
    "expand_path": lambda fs, root: [
        name for name in fs.expand_path(f"{root}/t/*/*/*", recursive=True) if name.endswith(".csv")
    ],
}


@pytest.mark.parametrize("put", [fill, stage])
def test_small_directories_share_their_calls(main, fs, root, listed, put):
    put(main, PARTITIONS)
    for name, search in SEARCHES.items():
        listed.clear()
        assert len(search(fs, root)) == len(PARTITIONS), name
        assert listed["calls"] <= 16, name


def test_empty_directories_share_their_calls_too(main, fs, root, listed):
    fill(main, [f"d/{number}/" for number in range(100)], b"")
    listed.clear()
    assert len(list(fs.walk(f"{root}/d"))) == 101
    assert listed["calls"] <= 16


def test_what_is_below_the_wanted_levels_is_not_listed(main, fs, root, listed, monkeypatch):
    monkeypatch.setattr("braid._read_ahead._PAGE_OBJECTS", 10)
    fill(main, [f"t/{top}/large/{number}" for top in range(8) for number in range(300)] + ["t/0/small/f"])

    def walk_around():
        for _, directories, files in fs.walk(f"{root}/t"):
            directories[:] = set(directories) - {"large"}
            yield from files

    for search, matches in [
        (lambda: fs.glob(f"{root}/t/*/*"), 9),
        (lambda: fs.glob(f"{root}/t/*/small/*"), 1),
        (lambda: fs.glob(f"{root}/t/*/small/**"), 2),
        (lambda: fs.glob(f"{root}/t/*/large/299"), 8),
        (lambda: fs.glob(f"{root}/t/0/large/29*"), 11),
        (lambda: fs.find(f"{root}/t", maxdepth=2, withdirs=True), 18),
        (lambda: list(fs.walk(f"{root}/t", maxdepth=2)), 9),
        (lambda: list(walk_around()), 1),
        (lambda: next(fs.walk(f"{root}/t"))[1], 8),
    ]:
        listed.clear()
        assert len(search()) == matches
        assert listed["items"] < 100 and listed["calls"] < 25


def test_the_size_of_a_directory_needs_no_listing(main, fs, root, listed):
    fill(main, PARTITIONS)
    listed.clear()
    assert (fs.du(f"{root}/t"), listed) == (400, Counter(calls=1))
    file = f"{root}/{PARTITIONS[0]}"
    assert (fs.du(file), fs.du(file, maxdepth=1), fs.du(f"{root}/none")) == (1, 1, 0)
    with fs.transaction:
        fs.rm(f"{root}/t/y=0", recursive=True)
        fs.pipe(f"{root}/t/y=1/new", b"new")
        assert (fs.du(f"{root}/t/y=0"), fs.du(f"{root}/t/y=1")) == (0, 83)


@pytest.mark.parametrize("in_transaction", [False, True])
def test_a_walk_sees_what_its_program_changes_ahead_of_it(main, fs, root, in_transaction):
    stage(main, [f"d/{number}/old" for number in range(9)])
    seen = {}
    with fs.transaction if in_transaction else nullcontext():
        for directory, _, files in fs.walk(f"{root}/d"):
            seen[directory] = files
            if directory.endswith("/6"):
                fs.mv(f"{root}/d/7/old", f"{root}/d/8/new")
    assert (seen.get(f"{root}/d/7"), seen[f"{root}/d/8"]) == (None, ["new", "old"])


def test_a_limited_reader_finds_its_files_and_is_refused_the_others(lake, repository, main, root):
    allowed = [f"t/mine/{number}/f" for number in range(9)]
    fill(main, [*allowed, "t/other/0/f"])
    token = json.loads(lake.run("token", "reader", "--repo", repository.name, "--path", "t/mine/", "-o", "json"))
    fs = fsspec.filesystem("braid", client=braid.Client(token=token["token"]))
    assert fs.glob(f"{root}/t/*/*/f") == [f"{root}/{path}" for path in allowed]
    assert fs.glob(f"{root}/t/o*/*/f") == fs.glob(f"{root}/t/{'x' * 2000}*") == []
    assert fs.du(f"{root}/t") == len(allowed)
    with pytest.raises(braid.PermissionDeniedError):
        fs.sizes([*(f"{root}/t/mine/{number}/" for number in range(9)), f"{root}/t/other/"])


class Plain(fsspec.AbstractFileSystem):
    """fsspec's own searches, over a listing of each directory."""

    cachable = False

    def __init__(self, fs):
        super().__init__()
        self.info, self.listings, self.list = fs.info, {}, fs.ls

    def ls(self, path, detail=True, **_):
        if path not in self.listings:
            self.listings[path] = self.list(path)
        return self.listings[path]


@pytest.mark.parametrize("seed", range(3))
def test_searches_find_what_those_of_fsspec_find(repository, main, fs, root, monkeypatch, seed):
    chance = random.Random(seed)
    monkeypatch.setattr("braid._read_ahead._PAGE_OBJECTS", [2, 7, 1000][seed])

    def choose_path():
        # These sort before and after the slash.
        directories = chance.choices(["a", "a-", "a0", "é"], k=chance.randint(0, 3))
        return "/".join([*directories, chance.choice(["a.csv", "b", "b.csv", "empty/"])])

    fill(main, list({choose_path(): None for _ in range(80)}), b"")
    if seed:
        main.write(choose_path(), b"")
    with fs.transaction if seed == 1 else nullcontext():
        if seed == 1:
            fs.rm(chance.sample(fs.find(root), 15))
            fs.pipe({f"{root}/a/new/b": b"", f"{root}/a0/a/new.csv": b""})
        plain = Plain(fs)
        parts = ["*", "*", "*", "**", "a", "a*", "a?", "[a-b]*", "*.csv", "b", "é", "empty"]
        for _ in range(40):
            top = chance.choice([root, root, f"{repository.name}/m*"])
            pattern = "/".join([top, *chance.choices(parts, k=chance.randint(0, 3)), chance.choice(["*", "**", "*/"])])
            depth = chance.choice([None, None, 1, 2])
            assert fs.glob(pattern, depth, detail=True) == plain.glob(pattern, depth, detail=True), (pattern, depth)
        for depth in [1, 2, 3, None]:
            for top in [root, f"{root}/a"]:
                assert list(fs.walk(top, depth, detail=True)) == list(plain.walk(top, depth, detail=True))
                assert fs.find(top, depth, withdirs=True) == plain.find(top, depth, withdirs=True)
