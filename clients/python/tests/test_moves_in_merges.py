"""Merges across a move, as a user sees them."""

import pytest
from lakes import fill

import braid

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")


@pytest.fixture
def tidy(fs, repository, main):
    """A branch that has moved `raw/` to `bronze/`."""
    fill(main, ["raw/1", "raw/2"])
    tidy = repository.create_branch("tidy")
    fs.mv(f"{repository.name}/tidy/raw", f"{repository.name}/tidy/bronze", recursive=True)
    tidy.commit("Tidy")
    return tidy


def test_a_merge_and_its_preview_name_a_file_that_stays_behind(main, tidy):
    fill(main, ["raw/3"])
    for merge in (main.preview_merge, main.merge):
        with pytest.warns(RuntimeWarning, match="moved 'raw/' to 'bronze/'.*such as 'raw/3'"):
            merge(tidy)
    assert [found.path for found in main.objects()] == ["bronze/1", "bronze/2", "raw/3"]


def test_a_deleted_file_does_not_come_back(main, tidy):
    main.delete("raw/1")
    main.commit("Delete")
    with pytest.raises(braid.MergeConflictError, match="the source moved 'raw/1' to 'bronze/1'"):
        main.merge(tidy)
    with pytest.warns(RuntimeWarning, match="the source moved 'raw/1' to 'bronze/1'.*--take ours:bronze/1"):
        assert [change.path for change in main.diff(tidy, merge=True) if change.conflict] == ["bronze/1"]
    with pytest.raises(braid.InvalidArgumentError, match="must be .source. or .destination."):
        main.merge(tidy, take={"bronze/1": "ours"})
    main.merge(tidy, take={"bronze/1": "destination"})
    assert [found.path for found in main.objects()] == ["bronze/2"]


def test_a_preferred_side_does_not_delete_a_copy(main, tidy):
    tidy.move("bronze/1", "märz/1")
    tidy.commit("Move")
    main.delete("raw/1")
    main.commit("Delete")
    for merge in (main.preview_merge, main.merge):
        with pytest.warns(RuntimeWarning, match="all files stay.*`braid rm .*/main/märz/1"):
            merge(tidy, prefer="destination")
    assert [found.path for found in main.objects()] == ["bronze/2", "märz/1"]


def test_a_promotion_takes_one_directory(main, tidy):
    fill(main, ["bronze/old", "other"])
    head = main.head()
    assert list(main.promote(tidy, "bronze/", expect_head=head, expect_source=tidy.head()).parents) == [head.id]
    assert [found.path for found in main.objects()] == ["bronze/1", "bronze/2", "other", "raw/1", "raw/2"]
    with pytest.raises(braid.NotFoundError, match="'raw'"):
        main.promote(tidy, "raw")
