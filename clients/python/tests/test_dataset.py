"""The data set without PyTorch."""

import json
import pickle
import warnings
from itertools import islice

import pytest
from harness import Key
from lakes import counting, fill

import braid
from braid._position import Position, Resumption

PATHS = [f"d/{number:03}" for number in range(300)]

pytestmark = pytest.mark.filterwarnings("ignore:each rank resolves", "ignore:.* ranks cannot share")


def paths(samples):
    return [sample.path for sample in samples]


@pytest.mark.quiet
def test_an_epoch_takes_a_call_for_each_run_and_a_request_for_each_object(lake, main):
    fill(main, PATHS)
    dataset = braid.Dataset(main, "d/")
    with counting(lake.calls, "StreamDownloads", "GetDownloadUrl") as calls:
        first = paths(dataset)
    assert calls == {"StreamDownloads": 3, "GetDownloadUrl": 0}
    dataset.set_epoch(1)
    with counting(lake.store_requests, "GetObject") as requests:
        second = paths(dataset)
    assert requests == {"GetObject": 300}
    assert sorted(first) == sorted(second) == PATHS != first != second
    assert paths(pickle.loads(pickle.dumps(dataset))) == second


def test_it_keeps_its_commit_and_warns_of_what_it_leaves_out(lake, repository, main):
    lake.run("repo", "options", repository.name, "--inline-limit")
    main.write("d/", b"")
    main.write("d/cat", b"inline", metadata={"label": "cat"})
    main.write("d/dog", b"stored" * 1000, metadata={"label": "dog"})
    commit = main.commit("Pets")
    main.write("d/cat", b"changed")
    with pytest.warns(RuntimeWarning, match="leaves out the uncommitted changes"):
        dataset = braid.Dataset(main, "d/", shuffle=False)
    main.commit("Change")
    expected = [("d/cat", b"inline", {"label": "cat"}), ("d/dog", b"stored" * 1000, {"label": "dog"})]
    assert (dataset.commit, len(dataset), list(dataset)) == (commit.id, 2, expected)
    assert list(braid.Dataset(repository.ref(commit), query="label:*", shuffle=False)) == expected
    assert list(braid.Dataset(main, query="label:dog", transform=lambda sample: len(sample.data))) == [6000]


def test_ranks_come_from_the_variables(main, monkeypatch):
    fill(main, PATHS[:11])
    monkeypatch.setenv("WORLD_SIZE", "2")
    shares = []
    for rank in "01":
        monkeypatch.setenv("RANK", rank)
        shares += [paths(braid.Dataset(main))]
    assert [len(share) for share in shares] == [6, 5] and sorted(shares[0] + shares[1]) == PATHS[:11]


def test_it_resumes_in_the_middle_of_an_epoch_only(repository, main):
    fill(main, PATHS[:50])
    dataset = braid.Dataset(main, seed=3)
    dataset.set_epoch(2)
    whole, position = paths(dataset), json.loads(json.dumps(dataset.checkpoint(20)))
    again = braid.Dataset(repository.ref(position["commit"]), seed=3)
    again.resume(position)
    assert again.epoch == 2 and paths(islice(again, 10)) == whole[20:30]
    again.resume(again.checkpoint(10))
    assert paths(again) == whole[30:]
    again.set_epoch(3)
    assert len(paths(again)) == 50
    with pytest.raises(braid.InvalidArgumentError, match="has seed 3, but the data set has 4"):
        braid.Dataset(main, seed=4).resume(position)


def test_a_job_with_a_limited_token_reads_its_commit_or_fails(lake, repository, main):
    def dataset(ref, *limit):
        token = json.loads(lake.run("token", "reader", "--repo", repository.name, *limit, "-o", "json"))["token"]
        return braid.Dataset(braid.Client(token=token).repository(repository.name).ref(ref), "d/", shuffle=False)

    repository.create_tag("v1", fill(main, [*PATHS[:3], "other"]))
    by_id, by_tag, by_branch = (
        dataset("main", "--path", "d/"),
        dataset("v1", "--ref", "v1"),
        dataset("main", "--ref", "main"),
    )
    # The server searches only the first 100 refs of a role for a commit that is no head.
    for number in range(100):
        repository.create_branch(f"m-{number}", "main~1")
    main.commit("Empty", allow_empty=True)
    by_name = dataset("main~1", "--ref", "m*")
    main.delete(PATHS[0])
    assert paths(by_id) == paths(by_tag) == paths(by_branch) == paths(by_name) == PATHS[:3]
    main.commit("Delete")
    assert paths(by_id) == paths(by_tag) == paths(by_branch) == PATHS[:3]
    with pytest.raises(braid.ConflictError, match="has moved"):
        list(by_name)


def test_an_epoch_fails_if_rights_to_some_samples_were_taken_away(lake, repository, main):
    def sees(path):
        return path in [found.path for found in ref.objects("d/")]

    fill(main, ["d/a/1", "d/b/1"])
    user = f"job-{repository.name}"
    grant = ["reader", "--user", user, "--repo", repository.name, "--path"]
    lake.run("user", "create", user, "--role", "none")
    lake.run("grant", *grant, "d/a/")
    lake.run("grant", *grant, "d/b/")
    key = Key.printed_in(lake.run("user", "key", "create", user))
    ref = braid.Client(access_key_id=key.id, secret_access_key=key.secret).repository(repository.name).ref("main")
    dataset = braid.Dataset(ref, "d/")
    lake.run("revoke", *grant, "d/a/")
    lake.node.wait_until("has taken the right away", lambda: not sees("d/a/1"))
    with pytest.raises(braid.PermissionDeniedError, match="but 2 were listed"):
        list(dataset)


def test_wrong_choices_are_refused(main):
    fill(main, PATHS[:2])
    with pytest.raises(braid.NotFoundError, match="no committed object"):
        braid.Dataset(main, "other/")
    for options in [
        {"rank": 1},
        {"rank": 2, "world_size": 2},
        {"window": 0},
        {"remainder": "pad"},
        {"query": "a or b"},
    ]:
        with pytest.raises(braid.InvalidArgumentError):
            braid.Dataset(main, **options)


def test_a_sample_that_cannot_be_read_ends_the_epoch(lake, main):
    fill(main, PATHS[:5])
    dataset = braid.Dataset(main)
    lake.faults(flipped_bit=1)
    with pytest.raises(braid.CorruptError):
        list(dataset)


def test_a_checkpoint_past_the_end_of_the_epoch_is_refused(main):
    fill(main, PATHS[:5])
    # The other rank has three samples.
    dataset = braid.Dataset(main, rank=1, world_size=2)
    for batches in (4, 9999):
        with pytest.raises(braid.InvalidArgumentError, match="past the end"):
            dataset.resume(dataset.checkpoint(batches))
    dataset.resume(dataset.checkpoint(3))
    assert paths(dataset) == []


def test_the_iteration_after_a_resumed_one_is_whole(main):
    fill(main, PATHS[:8])
    dataset = braid.Dataset(main, shuffle=False)
    dataset.resume(dataset.checkpoint(5))
    assert next(iter(dataset)).path == PATHS[5]
    assert paths(islice(dataset, 3)) == PATHS[5:8]
    assert dataset.checkpoint(3)["passes"] == [[5, 1, False], [3, 1, False]]
    assert paths(dataset) == paths(dataset) == PATHS[:8]
    assert dataset.checkpoint(2)["passes"] == [[2, 1, False]]
    dataset.set_epoch(0)
    assert paths(dataset) == PATHS[5:8]


def test_a_position_holds_until_all_workers_end_the_same_iteration():
    resumed = Resumption(Position(0))
    for ending in ([1], [0], [0, 1]):
        resumed.begin(0, 1)
        for worker in range(2):
            resumed.begin(worker, 2)
            assert resumed.holds_for(0)
            if worker in ending:
                resumed.end(worker, 2)
    resumed.begin(1, 2)
    assert not resumed.holds_for(0)


def test_ranks_may_become_known_after_the_data_set_is_made(main, monkeypatch):
    fill(main, PATHS[:8])
    monkeypatch.setenv("WORLD_SIZE", "4")
    dataset, indexed = braid.Dataset(main, shuffle=False), braid.IndexedDataset(main)
    with pytest.raises(braid.InvalidArgumentError, match="do not fit"):
        list(dataset)
    monkeypatch.setenv("RANK", "1")
    with pytest.warns(RuntimeWarning, match="each rank resolves"):
        assert (len(dataset), paths(dataset)) == (2, PATHS[2:4])
    with pytest.warns(RuntimeWarning, match="each rank resolves"):
        assert len(indexed) == 8


def test_ranks_are_warned_of_a_branch_and_of_uneven_steps(repository, main):
    repository.create_tag("v1", fill(main, PATHS[:6]))
    for name in ("main", "main@", "main~0"):
        with pytest.warns(RuntimeWarning, match="each rank resolves"):
            braid.Dataset(repository.ref(name), rank=0, world_size=2)
    with pytest.warns(RuntimeWarning, match="4 ranks cannot share 6 samples"):
        braid.Dataset(main.pin(), rank=0, world_size=4)
    with warnings.catch_warnings():
        warnings.simplefilter("error", RuntimeWarning)
        braid.Dataset(main.pin(), rank=0, world_size=4, remainder="drop")
        two, three = (braid.Dataset(repository.ref("v1"), rank=0, world_size=count) for count in (2, 3))
    three.resume(two.checkpoint(1))
    with pytest.warns(RuntimeWarning, match="3 ranks cannot share 4 samples"):
        list(three)


@pytest.mark.parametrize("by_state", [False, True])
def test_an_epoch_goes_on_with_other_numbers_of_ranks(main, by_state):
    fill(main, PATHS[:31])
    seen, saved = [], None
    for world_size, steps in [(2, 3), (3, 2), (3, 1), (1, 16)]:
        datasets = [braid.Dataset(main, rank=rank, world_size=world_size) for rank in range(world_size)]
        for dataset in datasets:
            if saved:
                (dataset.load_state_dict if by_state else dataset.resume)(saved)
            else:
                dataset.set_epoch(4)
            seen += paths(islice(dataset, steps))
        saved = json.loads(json.dumps(dataset.state_dict() if by_state else dataset.checkpoint(steps)))
    assert dataset.epoch == 4 and sorted(seen) == sorted(paths(dataset)) == PATHS[:31]


def test_states_and_checkpoints_are_not_mixed(main):
    fill(main, PATHS[:3])
    dataset = braid.Dataset(main)
    state, position = dataset.state_dict(), dataset.checkpoint(1)
    dataset.load_state_dict(state | {"workers": 2})
    for call, argument in [(dataset.resume, state), (dataset.load_state_dict, position), (dataset.checkpoint, 1)]:
        with pytest.raises(braid.InvalidArgumentError, match="state_dict"):
            call(argument)
    with pytest.raises(braid.InvalidArgumentError, match="to change these numbers"):
        list(dataset)


def test_a_pickle_of_the_last_release_keeps_its_position(main):
    fill(main, PATHS[:4])
    made, loaded = braid.Dataset(main, shuffle=False), braid.Dataset.__new__(braid.Dataset)
    state = {name: getattr(made, name) for name in ("_selection", "_order", "_transform", "_parallel")}
    loaded.__setstate__(state | {"_shared": [0, 1], "_resumed": made.checkpoint(1), "_resumptions": 1})
    assert paths(loaded) == PATHS[1:4]


def test_samples_are_read_by_index(main):
    fill(main, ["d/a", "d/bb", "d/ä", "other"])
    dataset = pickle.loads(pickle.dumps(braid.IndexedDataset(main, "d/")))
    fill(main, ["d/0"])
    assert (len(dataset), dataset[1], dataset[-1].path) == (3, ("d/bb", b"x", {}), "d/ä")
    assert paths(dataset.__getitems__([2, 0, 2])) == ["d/ä", "d/a", "d/ä"]
    for index in (3, -4):
        with pytest.raises(IndexError):
            dataset[index]
