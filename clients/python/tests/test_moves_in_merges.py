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
    main.merge(tidy, prefer="destination")
    assert [found.path for found in main.objects()] == ["bronze/2"]
