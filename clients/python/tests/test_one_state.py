"""An operation that reads a branch in several steps gives one state of it, or fails."""

import json
from itertools import count, islice

import fsspec
import pytest
from lakes import Lake, counting, files_in, fill, stage

import braid
from braid._rpc import Rpc

# More than a batch of a stream, and than a lookup.
PATHS = [f"set/{number % 2}/{number:03}" for number in range(600)]


@pytest.fixture
def breaks(monkeypatch):
    """A list of functions. For each, a stream calls it after its first batch, and then breaks."""
    actions, attempt = [], Rpc.attempt_stream

    def breaking(self, *arguments):
        batches = attempt(self, *arguments)
        yield from islice(batches, 1)
        if actions:
            actions.pop(0)()
            raise braid.UnavailableError("the connection broke", retryable=True)
        yield from batches

    monkeypatch.setattr(Rpc, "attempt_stream", breaking)
    return actions


@pytest.fixture
def merge(repository, main):
    """Fills the branch, and returns a function that replaces all its files."""
    fill(main, PATHS, b"old")
    fill(repository.create_branch("next"), PATHS, b"newer")
    return lambda: main.merge("next")


def sizes_on_disk(ref, folder):
    ref.download("set/", folder)
    return [len(data) for data in files_in(folder).values()]


SIZES = {
    "objects": lambda ref, _: [found.size for found in ref.objects("set/")],
    "urls": lambda ref, _: [found.object.size for found in ref.urls("set/")],
    "download": sizes_on_disk,
}


@pytest.mark.parametrize("read", SIZES)
def test_a_merge_during_a_broken_stream_does_not_show(main, merge, breaks, tmp_path, read):
    main.write("elsewhere", b"uncommitted")
    breaks += [lambda: (main.reset(), merge()), lambda: None]
    assert SIZES[read](main, tmp_path) == [3] * len(PATHS)
    assert not breaks


@pytest.mark.parametrize("read", [*SIZES, "changes", "diff"])
def test_uncommitted_changes_are_read_again_and_must_begin_alike(main, breaks, tmp_path, read):
    sizes = SIZES | {
        "changes": lambda ref, _: [change.new.size for change in ref.changes()],
        "diff": lambda ref, _: [change.new.size for change in ref.diff("main$")],
    }
    stage(main, PATHS, b"old")
    breaks.append(lambda: main.write(max(PATHS), b"newer"))
    assert sorted(sizes[read](main, tmp_path / "first")) == [3] * (len(PATHS) - 1) + [5]
    breaks.append(lambda: main.write(min(PATHS), b"newer"))
    with pytest.raises(braid.ConflictError, match="has changed while it was read.*commit.*'main@'"):
        sizes[read](main, tmp_path / "second")


def test_a_stream_that_breaks_while_it_is_read_again_is_still_compared(main, breaks):
    stage(main, [f"{number:04}" for number in range(1600)])
    objects = main.objects()
    assert len(list(islice(objects, 1))) == 1
    breaks += [lambda: None, lambda: main.write("0000", b"new")]
    with pytest.raises(braid.ConflictError, match="has changed"):
        list(objects)


def test_a_cluster_goes_on_in_the_same_snapshot(cluster, breaks):
    cluster.tikv()
    main = Lake(cluster).client().create_repository("lake").branch("main")
    stage(main, PATHS, b"old")
    breaks.append(lambda: stage(main, PATHS, b"newer"))
    assert [found.size for found in main.objects()] == [3] * len(PATHS)


def test_a_log_that_breaks_goes_on_in_its_own_history(repository, main, breaks):
    side = repository.create_branch("side")
    for number in range(110):
        main.commit(str(number), allow_empty=True)
    fill(side, ["a"])
    main.write("uncommitted", b"")
    before = list(main.log())
    breaks.append(lambda: (main.reset(), main.merge(side)))
    assert list(main.log()) == before and not breaks


def test_a_short_listing_and_a_few_names_take_one_call(lake, main, fs, root):
    fill(main, ["d/a", "d/b"])
    with counting(lake.calls, "ResolveRef", "StreamObjects", "StatObjects") as made:
        assert len(list(main.objects())) == len(fs.cat([f"{root}/d/a", f"{root}/d/b"])) == 2
    assert made == {"ResolveRef": 0, "StreamObjects": 1, "StatObjects": 1}


def test_a_reader_of_one_ref_goes_on_working(lake, repository, root, merge, tmp_path):
    token = json.loads(lake.run("token", "reader", "--repo", repository.name, "--ref", "main", "-o", "json"))["token"]
    client = braid.Client(token=token)
    assert sizes_on_disk(client.repository(repository.name).ref("main"), tmp_path) == [3] * len(PATHS)
    assert len(fsspec.filesystem("braid", client=client).cat(f"{root}/set/*/*")) == len(PATHS)


@pytest.fixture
def after_call(monkeypatch):
    """Runs a function once, after the first request of a kind for which `applies` holds."""
    call, waiting = Rpc.call, []

    def calling(self, request, *arguments):
        answer = call(self, request, *arguments)
        if waiting and waiting[0][0](request):
            waiting.pop()[1]()
        return answer

    monkeypatch.setattr(Rpc, "call", calling)
    yield lambda applies, action: waiting.append((applies, action))
    assert not waiting


def moves_data(request):
    return hasattr(request, "operations") or any(lookup.with_url for lookup in getattr(request, "lookups", ()))


def got(fs, root, folder, source, **options):
    fs.get(source, folder, **options)
    return files_in(folder).values()


def copied(fs, root, source, **options):
    to = f"{root.partition('/')[0]}/copy/to"
    fs.copy(source, to, **options)
    return fs.cat(f"{to}/**/0??").values()


def names(root):
    return [f"{root}/{path}" for path in PATHS]


READS = {
    "get": lambda fs, root, folder: got(fs, root, folder, f"{root}/set", recursive=True),
    "get of a list": lambda fs, root, folder: got(fs, root, folder, names(root)),
    "cat of a pattern": lambda fs, root, _: fs.cat(f"{root}/set/*/*", on_error="omit").values(),
    "cat of a list": lambda fs, root, _: fs.cat(names(root), on_error="return").values(),
    "cat_ranges": lambda fs, root, _: fs.cat_ranges(names(root), None, None),
    "copy": lambda fs, root, _: copied(fs, root, f"{root}/set/*/00?"),
    "copy of a list": lambda fs, root, _: copied(fs, root, names(root)[:2]),
}


@pytest.mark.parametrize("read", READS)
def test_fsspec_reads_one_commit(repository, fs, root, merge, after_call, tmp_path, read):
    repository.create_branch("copy")
    after_call(moves_data, merge)
    assert set(READS[read](fs, root, tmp_path)) == {b"old"}


@pytest.mark.parametrize("read", READS)
def test_fsspec_fails_rather_than_mix_uncommitted_changes(repository, main, fs, root, after_call, tmp_path, read):
    repository.create_branch("copy")
    stage(main, PATHS, b"old")
    after_call(moves_data, lambda: stage(main, PATHS, b"newer"))
    with pytest.raises(braid.ConflictError, match="has changed while it was read"):
        READS[read](fs, root, tmp_path)


def test_changes_of_other_files_do_not_fail_a_read(main, fs, root, after_call):
    stage(main, PATHS, b"old")
    after_call(moves_data, lambda: main.write("set/0/other", b""))
    assert fs.cat_ranges(names(root), None, None) == [b"old"] * len(PATHS)


def test_a_file_that_is_deleted_meanwhile_is_not_omitted(main, fs, root, after_call):
    stage(main, PATHS)
    after_call(moves_data, lambda: main.delete(max(PATHS)))
    with pytest.raises(braid.ConflictError, match="has changed"):
        fs.cat(f"{root}/set/*/*", on_error="omit")


def test_a_copy_notices_a_change_just_before_its_last_file(main, fs, root, after_call):
    stage(main, ["a", "b"], b"old")
    lookups = count(1)

    def is_last_before_copy(request):
        return type(request).__name__ == "StatObjectsRequest" and next(lookups) == 2

    after_call(is_last_before_copy, lambda: stage(main, ["a", "b"], b"newer"))
    with pytest.raises(braid.ConflictError, match="has changed"):
        fs.copy([f"{root}/a", f"{root}/b"], f"{root}/to/")


@pytest.fixture
def after_listing(monkeypatch):
    """Runs a function once, after the first listing of a prefix."""
    attempt, waiting = Rpc.attempt_stream, {}

    def listing(self, request, *arguments):
        yield from attempt(self, request, *arguments)
        waiting.pop(request.prefix, lambda: None)()

    monkeypatch.setattr(Rpc, "attempt_stream", listing)
    yield waiting
    assert not waiting


@pytest.mark.parametrize("is_committed", [True, False])
def test_a_pattern_over_several_levels_matches_in_one_state(main, fs, root, after_listing, is_committed):
    (fill if is_committed else stage)(main, ["d/1/old", "d/2/old", "d/2/deeper/old"])
    after_listing["d/1/"] = lambda: stage(main, ["d/1/new", "d/2/new"])
    found = [name.removeprefix(f"{root}/d/") for name in fs.find(f"{root}/d", maxdepth=2)]
    assert found == (["1/old", "2/old"] if is_committed else ["1/new", "1/old", "2/new", "2/old"])


def test_several_listings_of_uncommitted_changes_must_agree(main, fs, root, after_listing):
    stage(main, ["1/old", "2/old"])
    after_listing["1/"] = lambda: stage(main, ["1/new", "2/new"])
    with pytest.raises(braid.ConflictError, match="'braid://.*/1/new' has changed"):
        fs.cat([f"{root}/1/*", f"{root}/2/*"])


def test_what_was_read_ahead_does_not_confirm_itself(main, fs, root, after_call):
    stage(main, [f"d/{number}/old" for number in range(3)])
    after_call(lambda request: getattr(request, "page_size", 0) > 1, lambda: stage(main, ["d/2/new"]))
    assert fs.glob(f"{root}/d/*/new") == [f"{root}/d/2/new"]


def test_a_walk_stays_in_its_commit(main, fs, root):
    fill(main, ["d/1/old", "d/2/old"])
    walk = fs.walk(f"{root}/d")
    assert next(walk) == (f"{root}/d", ["1", "2"], [])
    main.delete_directory("d")
    assert [files for _, _, files in walk] == [["old"], ["old"]]
    assert not fs.exists(f"{root}/d")
