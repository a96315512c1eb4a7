"""Readers that leave a stream unread, or take longer than its snapshot and its URLs last."""

import itertools
import threading
import time

import pytest
from harness.clock import MINUTE, Clock
from lakes import Lake, counting, files_in, fill, stage

import braid
from braid._rpc import Rpc

# With their metadata these make 30 MB, which no buffer between a server and its client holds.
PATHS = [f"{number:04}" for number in range(1500)]
numbers = itertools.count()


def stage_large(branch, is_committed):
    for start in range(0, len(PATHS), 150):
        stage(branch, PATHS[start : start + 150], metadata={"padding": "p" * 20_000})
    if is_committed:
        branch.commit("Large")


@pytest.fixture(scope="module")
def shifted_lake(module_cluster):
    clock = Clock(module_cluster)
    return Lake(module_cluster), clock


@pytest.fixture
def lake(shifted_lake, monkeypatch):
    (lake, clock), now = shifted_lake, time.time
    monkeypatch.setattr(time, "time", lambda: now() + clock.advanced)
    for name, value in lake.variables.items():
        monkeypatch.setenv(name, value)
    return lake


@pytest.fixture
def slowly(shifted_lake, client):
    def read(items, meanwhile=lambda: None):
        yield next(items)
        meanwhile()
        # The newest snapshot never expires.
        client.create_repository(f"other-{next(numbers)}")
        shifted_lake[1].advance(20 * MINUTE)
        yield from items

    return read


def test_unread_streams_block_no_other_call(main):
    stage_large(main, is_committed=True)
    streams = [main.objects() for _ in range(4)] + [main.urls() for _ in range(4)]
    for stream in streams:
        next(stream)
    main.write("late", b"1")
    assert [found.path for found in main.objects()] == [*PATHS, "late"]
    assert [sum(1 for _ in stream) for stream in streams] == [len(PATHS) - 1] * 8


def test_more_streams_than_a_connection_has_room_for_block_no_other_call(repository, main):
    watches = []
    # A call that waits for room has no deadline.
    opening = threading.Thread(target=lambda: watches.extend(repository.watch() for _ in range(1010)), daemon=True)
    opening.start()
    opening.join(5 * MINUTE)
    assert len(watches) == 1010
    main.write("a", b"1")
    assert next(watches[0]).path == next(watches[-1]).path == "a"


@pytest.mark.parametrize("read, is_committed", [("objects", False), ("find", True), ("urls", False)])
def test_a_slow_reader_gets_a_whole_listing(lake, main, slowly, read, is_committed):
    stage_large(main, is_committed)
    items = main.find("size=1", order="newest") if read == "find" else getattr(main, read)()
    paths = []
    with counting(lake.calls, "StreamObjects", "StreamDownloads", "Search") as made:
        for item in slowly(items, lambda: main.delete(PATHS[0]) if is_committed else None):
            assert read != "urls" or item.expires_at.timestamp() > time.time() + MINUTE
            paths.append(getattr(item, "object", item).path)
    assert sorted(paths) == PATHS and sum(made.values()) > 1


def test_a_url_is_renewed_only_for_the_same_object(main, slowly):
    stage(main, ["a", "b"])
    with pytest.raises(braid.ConflictError, match="main/b' was replaced"):
        list(slowly(main.urls(), lambda: main.write("b", b"new")))


def test_a_download_that_outlasts_its_urls_keeps_to_its_commit(main, slowly, tmp_path):
    fill(main, ["a", "b", "c"], b"old")
    pauses = slowly(iter([1]), lambda: fill(main, ["a", "b", "c"], b"new"))
    main.download("", tmp_path, parallel=1, progress=lambda _: list(pauses))
    assert files_in(tmp_path) == dict.fromkeys("abc", b"old")


def test_a_slow_reader_gets_all_changes(main, slowly):
    stage_large(main, is_committed=False)
    assert [change.path for change in slowly(main.changes())] == PATHS


def test_a_slow_reader_gets_to_the_end_of_a_snapshot_of_the_feed(repository, main, slowly):
    stage_large(main, is_committed=False)
    events, kinds = repository.watch("snapshot", until_now=True), []
    while event := next(events, None):
        kinds.append(event.kind)
        if event.kind == "snapshot.started":
            assert kinds.count(event.kind) <= 2
            events = slowly(events)
    last = len(kinds) - 1 - kinds[::-1].index("snapshot.started")
    assert last and kinds[last:].count("object.listed") == len(PATHS) and "snapshot.finished" in kinds[last:]


def test_a_slow_reader_gets_all_pages(lake, client, repository, main, slowly, monkeypatch):
    def in_twos(self, request, *arguments, pages=Rpc.pages):
        request.page_size = 2
        return pages(self, request, *arguments)

    for number in range(5):
        repository.create_tag(f"v{number}", main)
        fill(repository.create_branch(f"b{number}"), ["a"])
        repository.create_pull_request(f"b{number}", title="A")
        client.create_repository(f"listed-{number}")
    monkeypatch.setattr(Rpc, "pages", in_twos)
    for read in [
        lambda: (found.name for found in client.repositories("listed-")),
        lambda: (tag.name for tag in repository.tags()),
        lambda: (branch.name for branch in repository.branches()),
        repository.pull_requests,
        repository.reflog,
    ]:
        expected = list(read())
        # The reflog gains a newer entry, which must not turn up among the older ones.
        assert list(slowly(read(), lambda: main.commit("Meanwhile", allow_empty=True))) == expected
