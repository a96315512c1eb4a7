"""Merges of rows, as a user sees them."""

import pytest
from lakes import fill

import braid

# The name shows that a conflict's path is not taken for a pattern.
PATH = "labels\\?.csv"
KEYS = {"*.csv": "id"}


def label(branch, *labels):
    rows = "".join(f"{number},{text}\n" for number, text in enumerate(labels, 1))
    return fill(branch, [PATH], f"id,label\n{rows}".encode())


def read_labels(branch):
    return [line.split(",")[1] for line in branch.read(PATH).decode().splitlines()[1:]]


@pytest.fixture
def side(repository, main):
    """Each branch has changed one row of its own, and both the last two."""
    label(main, "a", "b", "c", "d")
    side = repository.create_branch("side")
    label(main, "ours", "b", "ours", "ours")
    label(side, "a", "theirs", "theirs", "theirs")
    return side


def test_conflicts_are_listed_by_cell_and_decided_one_by_one(main, side):
    (whole,) = main.conflicts(side)
    assert (whole.path, whole.rows) == (PATH, ()) and whole.reason
    with pytest.raises(braid.MergeConflictError):
        main.merge(side, keys=KEYS)
    (file,) = main.conflicts(side, keys=KEYS)
    assert (file.reason, file.key_columns, file.total) == ("", ("id",), 2)
    assert file.rows[0] == braid.RowConflict(PATH, "cell", ("3",), "label", "c", "ours", "theirs")

    take = {file.rows[0]: "source"}
    assert main.conflicts(side, keys=KEYS, take=take)[0].rows == file.rows[1:]
    take[braid.Rows("*.csv", key="4")] = "destination"
    assert read_labels(main.preview_merge(side, keys=KEYS, take=take).result) == ["ours", "theirs", "theirs", "ours"]
    main.merge(side, keys=KEYS, take=take)
    assert read_labels(main) == ["ours", "theirs", "theirs", "ours"]


def test_a_pull_request_takes_keys_and_a_side_for_the_rest_of_a_file(repository, main, side):
    pull = repository.create_pull_request("side", title="Labels")
    assert pull.conflicts(keys=KEYS)[0].total == 2
    pull.merge(keys=KEYS, take={braid.Rows("*.csv"): "source"})
    assert read_labels(main) == ["ours", "theirs", "theirs", "theirs"]


def test_a_cherry_pick_and_a_revert_merge_rows(main, side):
    assert main.conflicts(side, operation="cherry_pick", keys=KEYS)[0].total == 2
    picked = main.cherry_pick(side, keys=KEYS, prefer="source")
    label(main, "later", "theirs", "theirs", "later")
    (file,) = main.conflicts(picked, operation="revert", keys=KEYS)
    assert [(row.key, row.destination, row.source) for row in file.rows] == [(("4",), "later", "ours")]
    main.revert(picked, keys=KEYS, take={braid.Rows("*.csv", column="label"): "destination"})
    assert read_labels(main) == ["later", "b", "ours", "later"]


def test_what_cannot_be_meant_is_refused(main):
    for call, said in [
        (lambda: main.merge("side", keys={"a.csv": 1}), r"keys\['a.csv'\] must be"),
        (lambda: main.merge("side", keys=KEYS, metadata={".braid.merge.keys": "[]"}), "give only one"),
        (lambda: main.merge("side", take={braid.Rows("a.csv", key=7): "source"}), "Rows.key must be"),
        (lambda: main.conflicts("side", parent=1), "a merge has no parent"),
    ]:
        with pytest.raises(braid.InvalidArgumentError, match=said):
            call()
