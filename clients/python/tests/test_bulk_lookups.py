"""Batches of lookups against a server."""

import json
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest
from lakes import contents, fill

import braid
from braid import _listing
from braid._download import request_url, request_urls
from braid._rpc import Rpc


@pytest.fixture
def sent(monkeypatch):
    """A function that counts the lookup requests since its last call."""

    def record(rpc, request, *others):
        names.append(type(request).__name__.removesuffix("Request"))
        return call(rpc, request, *others)

    def take():
        counts = Counter(name for name in names if name in ("StatObject", "StatObjects", "GetDownloadUrl"))
        names.clear()
        return counts

    call, names = Rpc.call, []
    monkeypatch.setattr(Rpc, "call", record)
    return take


def outcome(ask):
    try:
        found = ask()
    except braid.BraidError as error:
        return type(error), str(error), vars(error)
    return getattr(found, "object", found)


@pytest.mark.parametrize("ref", ["main", "missing"])
def test_each_path_gets_what_it_would_get_alone(lake, repository, main, ref):
    fill(main, ["d/a", "d/b", "secret"])
    token = json.loads(lake.run("token", "reader", "--repo", repository.name, "--path", "d/", "-o", "json"))["token"]
    place = braid.Client(token=token).repository(repository.name).ref(ref)._place
    paths = ["d/a", "d/none", "secret", "", "d/" + "x" * 5000, "d/b", "d/a"]
    for answers, alone in [
        (_listing.stat_each(place, paths), _listing.stat),
        (request_urls(place, paths, ()), partial(request_url, headers=())),
    ]:
        assert list(map(outcome, answers)) == [outcome(partial(alone, place, path)) for path in paths]


def test_threads_read_their_own_writes(main):
    def write_and_read(number):
        main.write(str(number), b"x" * number)
        return main.stat(str(number)).size, len(main.read(str(number)))

    with ThreadPoolExecutor(16) as threads:
        assert list(threads.map(write_and_read, range(32))) == [(number, number) for number in range(32)]


def test_bulk_reads_handle_errors_as_they_are_told(fs, repository, root, main):
    main.write("d/a", b"abc")
    good, names = f"{root}/d/a", [repository.name, f"{root}/d", f"{root}/d/a", f"{root}/none"]
    kinds = [braid.InvalidArgumentError, IsADirectoryError, bytes, braid.NotFoundError]
    assert list(map(type, fs.cat(names, on_error="return").values())) == kinds
    assert fs.cat(names, on_error="omit", start=1) == {good: b"bc"}
    assert fs.cat_ranges([good, good], [0, -1], [2, None]) == [b"ab", b"c"]
    assert fs.sizes(names[:3]) == [0, 0, 3]
    with pytest.raises(FileNotFoundError):
        fs.cat(names[2:])


def test_bulk_calls_take_a_request_for_256_paths(fs, root, main, sent, tmp_path):
    fill(main, [f"{number:03}" for number in range(300)])
    names = fs.find(root)
    assert (fs.cat(names[0]), sent()) == (b"x", {"GetDownloadUrl": 1})
    assert (fs.sizes(names), sent()) == ([1] * 300, {"StatObjects": 2})
    assert (fs.du(root), sent()) == (300, {})
    read = fs.cat([*names[:20], f"{root}/none"], on_error="omit")
    assert (read, sent()) == (dict.fromkeys(names[:20], b"x"), {"StatObjects": 1})
    fs.get(names[:20], f"{tmp_path}/got/")
    assert (len(list(tmp_path.glob("got/*"))), sent()) == (20, {"StatObjects": 1})
    fs.rm(names)
    assert (contents(main), sent()) == ({}, {"StatObjects": 2})


def test_data_sets_take_a_request_for_objects_without_a_common_prefix(main, sent):
    paths = [chr(0x4E00 + number) for number in range(260)]
    fill(main, paths)
    assert (sorted(sample.path for sample in braid.Dataset(main)), sent()) == (paths, {"StatObjects": 2})
    batch = braid.IndexedDataset(main).__getitems__(range(8))
    assert ([sample.path for sample in batch], sent()) == (paths[:8], {"StatObjects": 1})
