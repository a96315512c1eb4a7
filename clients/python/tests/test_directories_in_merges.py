"""Merges of markers, and of a file with a directory of its name."""

import json

import pytest
from lakes import fill

import braid

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")
KEY = ".braid.merge.doubts"


def test_markers_of_different_programs_merge(fs, repository, root, main):
    job = repository.create_branch("job")
    fs.makedirs(f"{root}/d")
    job.write("d/", b"", content_type="binary/octet-stream")
    fill(main, ["d/1"])
    fill(job, ["d/2"])
    main.merge(job)
    assert [found.path for found in main.objects()] == ["d/", "d/1", "d/2"]


@pytest.mark.parametrize(("ours", "theirs"), [("t/sales", "t/sales/a/1"), ("t/sales/a/1", "t/sales")])
def test_a_hidden_directory_is_a_conflict_unless_a_side_is_preferred(repository, main, ours, theirs):
    fill(main, ["t/sales.csv"])
    job = repository.create_branch("job")
    fill(main, [ours])
    fill(job, [theirs])
    with pytest.raises(braid.MergeConflictError, match="the file 't/sales' of one side hides"):
        main.merge(job)
    for merge in (main.preview_merge, main.merge):
        with pytest.warns(RuntimeWarning, match="the file 't/sales' of one side hides"):
            merge(job, prefer="source")
    assert KEY in main.head().metadata
    fill(job, ["t/sales/later"])
    assert KEY not in main.merge(job).metadata


def test_a_file_that_replaces_a_directory_hides_it_only_if_a_conflict_brings_it_back(repository, main):
    fill(main, ["d/1"])
    replacing, editing = repository.create_branch("replacing"), repository.create_branch("editing")
    replacing.delete("d/1")
    fill(replacing, ["d"])
    assert KEY not in main.merge(replacing).metadata
    editing.write("d/1", b"edited")
    editing.commit("Edit")
    with pytest.warns(RuntimeWarning, match="the file 'd' of one side hides"):
        main.merge(editing, prefer="source")


def test_the_warning_names_no_file_that_the_user_may_not_list(lake, repository, main):
    job = repository.create_branch("job")
    fill(main, ["teams"])
    fill(job, ["teams/ml/a"])
    made = lake.run("token", "writer", "--repo", repository.name, "--path", "teams/ml/", "-o", "json")
    with (
        braid.Client(token=json.loads(made)["token"]) as client,
        pytest.warns(RuntimeWarning, match="hide a directory"),
    ):
        client.repository(repository.name).branch("main").merge("job", prefer="source")
