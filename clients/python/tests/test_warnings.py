"""What a call leaves out is said once, at the caller's line."""

import inspect

import pytest
from lakes import fill, places_of

import braid

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")


@pytest.fixture
def side(repository, main):
    main.write("t.csv", "id\n1\n")
    main.commit("Table")
    side = repository.create_branch("side")
    fill(side, ["a"])
    return side


def check_warns(call, said, *arguments):
    with pytest.warns(RuntimeWarning, match=said) as caught:
        result = call(*arguments)
    assert places_of(caught) == [(__file__, inspect.getsourcelines(call)[1])]
    return result


@pytest.mark.parametrize(
    "call",
    [
        lambda repository, main, side: repository.create_tag("v1", side),
        lambda repository, main, side: repository.create_branch("third", side),
        lambda repository, main, side: repository.create_pull_request(side, title="Side"),
        lambda repository, main, side: main.merge(side),
        lambda repository, main, side: main.merge(side, expect_source=side.head()),
        lambda repository, main, side: main.preview_merge(side),
        lambda repository, main, side: main.promote(side, "t.csv", allow_empty=True),
        lambda repository, main, side: main.rollback(side),
        lambda repository, main, side: list(main.diff(side)),
        lambda repository, main, side: list(side.diff(main)),
        lambda repository, main, side: next(main.diff(side, merge=True)),
        lambda repository, main, side: main.diff_rows(side, "t.csv"),
        lambda repository, main, side: braid.Dataset(side),
    ],
)
def test_a_call_that_takes_the_head_of_a_branch_names_its_uncommitted_changes(repository, main, side, call):
    side.write("t.csv", "id\n2\n")
    check_warns(call, "uncommitted", repository, main, side)


def test_the_merge_of_a_pull_request_names_them_too(repository, side):
    pull = repository.create_pull_request(side, title="Side")
    side.write("t.csv", "id\n2\n")
    check_warns(lambda: pull.merge(), "uncommitted")


def test_a_diff_that_includes_them_or_names_the_head_has_no_warning(main, side):
    side.write("t.csv", "id\n2\n")
    assert [change.path for change in main.diff("side$")] == ["a", "t.csv"]
    assert [change.path for change in main.diff("side@")] == ["a"]
    assert not side.diff_rows("side$", "t.csv").is_same


def test_uncommitted_changes_on_the_left_are_refused_and_not_dropped(repository, side):
    side.write("t.csv", "id\n2\n")
    with pytest.raises(braid.InvalidArgumentError):
        repository.ref("side$").diff(side)


def test_a_diff_with_an_older_tag_is_direct_or_says_that_it_is_not(repository, main, side):
    repository.create_tag("v1", main)
    main.write("t.csv", "id\n2\n")
    main.commit("Change")
    assert [change.path for change in main.diff("v1")] == ["t.csv"]
    assert not main.diff_rows("v1", "t.csv").is_same
    assert check_warns(lambda: list(main.diff("v1", merge=True)), "differ, but this diff is empty") == []
    rows = main.diff_rows("v1", "t.csv", merge=True)
    assert not rows.is_same and "merge base" in rows.not_compared[0]


@pytest.mark.parametrize("path", ["missing", "missing/", "t.csv"])
def test_a_reset_that_discards_nothing_says_so(main, side, path):
    main.write("other", b"")
    check_warns(lambda: main.reset(path), path)
