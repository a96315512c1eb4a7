"""Listings, searches, diffs and events are complete, although their reader stops for longer than a snapshot lasts."""

import time
import urllib.request

import pytest
from items import DATA, ITEMS, NAMES, PAGED, PATHS, assert_same, checksums_of, content_of, files_of
from lake import select
from listing import exercises

MAIN = f"braid://lake/main/{DATA}"
DIRECTORIES = [f"{path}/" for path in PATHS]
WIDE_CONTENT = content_of("old", 0)
# The paths in the file system.
FILES = [f"lake/main/{path}" for path in PATHS]


def describe_objects(objects):
    return [(found["path"], found["checksum"]) for found in objects]


def fetch(url):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as response:
        return response.read()


# The command line


@exercises("braid ls")
def test_ls_of_objects(lake):
    assert_same(describe_objects(select("object", lake.read_slowly(f"ls -r {MAIN}"))), checksums_of("old"))


@exercises("braid ls")
def test_ls_of_uncommitted_directories_as_text(lake, wide):
    lines = lake.read_bytes_slowly(f"ls braid://lake/wide/{DATA} -o text").decode().splitlines()
    assert_same([line.split()[-1].removeprefix(DATA) for line in lines], [f"{name}/" for name in NAMES])


@exercises("braid find")
def test_find_with_urls(lake, wide):
    hits = lake.read_slowly(f"find braid://lake/wide/{DATA} 'size>0' --presign")
    assert_same(select("path", select("object", hits)), wide)
    # Those that were already in the pipe have expired there.
    if ITEMS > PAGED:
        assert fetch(hits[-1]["url"]) == WIDE_CONTENT


@exercises("braid du")
def test_du(lake, wide):
    usages = lake.read_slowly(f"du braid://lake/wide/{DATA} --directories")
    expected = [(directory, 1, len(WIDE_CONTENT)) for directory in DIRECTORIES]
    assert_same([tuple(usage.values()) for usage in usages], [*expected, (DATA, ITEMS, ITEMS * len(WIDE_CONTENT))])


@exercises("braid blame")
def test_blame(lake):
    lines = lake.read_slowly(f"blame braid://lake/new/{DATA}")
    assert_same([(line["path"], line["summary"]) for line in lines], [(path, "new") for path in PATHS])


@exercises("braid diff")
def test_diff_of_two_refs(lake):
    changes = lake.read_slowly("diff braid://lake/main new")
    assert_same(describe_objects(select("left", changes)), checksums_of("old"))
    assert_same(describe_objects(select("right", changes)), checksums_of("new"))


@exercises("braid diff")
def test_diff_of_uncommitted_directories(lake, wide):
    lines = lake.read_slowly(f"diff braid://lake/wide --directories --prefix {DATA}")
    assert_same([(line["common_prefix"], line["added"]) for line in lines], [(name, 1) for name in DIRECTORIES])


@exercises("braid commit")
def test_dry_run_of_a_commit(lake, wide):
    assert_same(select("path", lake.read_slowly("commit braid://lake/wide -m Wide --dry-run")), wide)


@exercises("braid show")
def test_show(lake):
    commit, *changes = lake.read_slowly("show braid://lake/gone")
    assert commit["message"] == "gone"
    assert_same([(change["path"], change["kind"]) for change in changes], [(path, "removed") for path in PATHS])


@exercises("braid pr diff")
def test_diff_of_a_pull_request(lake):
    source, destination = lake.create_branch("gone"), lake.create_branch("old")
    pull = lake.grpc.call("CreatePullRequest", title="Delete all", source=source, destination=destination)
    changes = lake.read_slowly(f"pr diff braid://lake/{pull.number}")
    assert_same([(change["path"], change["kind"]) for change in changes], [(path, "removed") for path in PATHS])


@pytest.mark.parametrize(
    "line",
    [
        pytest.param("merge braid://lake/new {branch}", marks=exercises("braid merge")),
        pytest.param("pr merge braid://lake/{pull}", marks=exercises("braid pr merge")),
        pytest.param("cherry-pick braid://lake/{branch} new", marks=exercises("braid cherry-pick")),
        pytest.param("revert braid://lake/{branch} new", marks=exercises("braid revert")),
    ],
)
def test_conflicts(lake, line):
    branch = lake.create_branch("gone")
    pull = lake.grpc.call("CreatePullRequest", title="Replace", source=lake.create_branch("new"), destination=branch)
    conflicts = lake.read_slowly(line.format(branch=branch, pull=pull.number), status=1)
    assert_same(select("path", conflicts), PATHS)


@exercises("braid branch rollback")
def test_dry_run_of_a_rollback(lake):
    changes = lake.read_slowly(f"branch rollback braid://lake/{lake.create_branch('gone')} old --dry-run")
    assert_same(select("path", changes), PATHS)


def list_event_paths(events, kind):
    return [event["data"]["path"] for event in events if event["type"] == kind]


@exercises("braid watch")
def test_a_consumer_catches_up_and_goes_on_behind_its_last_event(lake):
    line = "watch braid://lake/main --from earliest --until-now --consumer indexer"
    assert_same(list_event_paths(lake.read_slowly(line), "braid.object.created"), PATHS)
    assert lake.run(line) == []


@exercises("braid watch")
def test_watch_from_a_snapshot(lake):
    events = lake.read_slowly(f"watch {MAIN} --from snapshot --until-now")
    assert_same(list_event_paths(events, "braid.object.listed"), PATHS)


@exercises("braid audit", "braid audit verify")
def test_audit(lake, wide):
    records = lake.read_slowly(f"audit --repo lake --action WriteObject --path {DATA}")
    assert_same(sorted(record["path"] for record in records if record["reference"] == "wide"), wide)
    assert lake.run("audit verify")[-1]["summary"]["faults"] == 0


# The Python client


@exercises("Ref.objects")
def test_objects_with_calls_between_them(lake, repository):
    main = repository.branch("main")
    objects = lake.iterate_slowly(main.objects(DATA), meanwhile=lambda: main.stat(PATHS[-1]))
    assert_same([(found.path, found.checksum) for found in objects], checksums_of("old"))


@exercises("Ref.ls")
def test_ls_in_python(lake, repository, wide):
    assert_same([found.path for found in lake.iterate_slowly(repository.branch("wide").ls(DATA))], DIRECTORIES)


@exercises("Ref.find")
@pytest.mark.parametrize("order", ["path", "largest"])
def test_find_in_python(lake, repository, order):
    objects = lake.iterate_slowly(repository.branch("main").find("size>0", DATA, order=order))
    assert_same(objects, sorted(objects, key=lambda found: found.path if order == "path" else -found.size))
    assert_same(sorted((found.path, found.checksum) for found in objects), checksums_of("old"))


@exercises("Ref.urls")
def test_urls_work_when_they_are_given(lake, repository, wide):
    urls = lake.iterate_slowly(repository.branch("wide").urls(DATA))
    assert_same([url.object.path for url in urls], wide)
    assert_same([url.object.path for url in urls[1:] if url.expires_at.timestamp() < time.time()], [])
    assert fetch(urls[1].url) == fetch(urls[-1].url) == WIDE_CONTENT


@exercises("Ref.diff")
def test_diff_in_python(lake, repository):
    changes = lake.iterate_slowly(repository.ref("gone").diff("new", merge=True))
    assert_same([(change.path, change.conflict) for change in changes], [(path, True) for path in PATHS])


@exercises("Branch.conflicts", "PullRequest.conflicts")
def test_conflicts_in_python(lake, repository):
    branch = lake.create_branch("gone")
    pull = lake.grpc.call("CreatePullRequest", title="Replace", source=lake.create_branch("new"), destination=branch)
    assert_same([conflict.path for conflict in repository.branch(branch).conflicts("new")], PATHS)
    assert_same([conflict.path for conflict in repository.pull_request(pull.number).conflicts()], PATHS)


@exercises("Branch.changes")
def test_changes(lake, repository, wide):
    assert_same([change.path for change in lake.iterate_slowly(repository.branch("wide").changes())], wide)


@exercises("MergePreview.changes")
def test_changes_of_a_preview(lake, repository):
    changes = lake.iterate_slowly(repository.branch("main").preview_merge("new").changes())
    assert_same([(change.path, change.new.checksum) for change in changes], checksums_of("new"))


@exercises("Repository.watch")
@pytest.mark.parametrize("start", ["earliest", "snapshot"])
def test_watch_in_python(lake, repository, start):
    events = lake.iterate_slowly(repository.watch(start, refs=["main"], until_now=True))
    assert_same([(event.path, event.new.checksum) for event in events if event.new], checksums_of("old"))


# fsspec. Its listings return at once, or read all before they yield, so no reader can hold them up.


@exercises("fs.ls")
def test_ls_of_the_file_system(fs):
    assert_same(fs.ls(f"lake/main/{DATA}", detail=False), FILES)


@exercises("fs.find")
def test_find_of_the_file_system(fs, wide):
    assert_same(fs.find(f"lake/wide/{DATA}"), [f"lake/wide/{path}" for path in wide])


@exercises("fs.glob", "fs.expand_path")
def test_patterns(fs):
    assert_same(fs.glob(f"lake/main/{DATA}*-n*"), FILES)
    assert_same(fs.expand_path(f"lake/main/{DATA}*"), FILES)


@exercises("fs.walk")
def test_walk(lake, fs):
    found = lake.iterate_slowly(fs.walk("lake/main"))
    assert_same([f"{directory}/{name}" for directory, _, names in found for name in names], FILES)


@exercises("fs.du", "fs.sizes")
def test_sizes(fs):
    expected = dict(zip(FILES, map(len, files_of("old").values()), strict=True))
    assert_same(fs.du(f"lake/main/{DATA}", total=False), expected)
    assert_same(fs.sizes(FILES), expected.values())
