"""The data set without PyTorch."""

import json
import pickle
from itertools import islice
from unittest.mock import Mock

import pytest
from harness import Key
from lakes import counting, fill

import braid

PATHS = [f"d/{number:03}" for number in range(300)]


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


def test_a_job_with_a_limited_token_reads_its_commit_or_fails(lake, repository, main, monkeypatch):
    def dataset(ref, *limit):
        token = json.loads(lake.run("token", "reader", "--repo", repository.name, *limit, "-o", "json"))["token"]
        return braid.Dataset(braid.Client(token=token).repository(repository.name).ref(ref), "d/", shuffle=False)

    repository.create_tag("v1", fill(main, [*PATHS[:3], "other"]))
    by_id, by_tag, by_branch = (
        dataset("main", "--path", "d/"),
        dataset("v1", "--ref", "v1"),
        dataset("main", "--ref", "main"),
    )
    # Older servers refuse such a token the id of a commit.
    monkeypatch.setattr("braid._listing.first_path", Mock(side_effect=braid.PermissionDeniedError("refused")))
    by_name = dataset("main", "--ref", "main")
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
