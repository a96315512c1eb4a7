"""Opening, listing, closing and merging pull requests."""

import pytest
from lakes import contents
from test_publishing import commit

import braid


@pytest.fixture
def side(repository):
    side = repository.create_branch("side")
    commit(side, a="1")
    return side


def test_a_pull_request_is_opened_and_merged(repository, main, side):
    pull = repository.create_pull_request(side, title="Add a", description="It is needed.")
    assert (pull.source, pull.destination, pull.status, pull.closed_at) == ("side", "main", "open", None)
    assert repository.pull_request(pull.id) == pull
    made = pull.merge("Take a", squash=True)
    assert (made, made.message, len(made.parents)) == (main.head(), "Take a", 1)
    assert contents(main) == {"a": b"1"}
    merged = repository.pull_request(pull.id)
    assert (merged.status, merged.merged_commit, merged.description) == ("merged", made.id, "It is needed.")
    with pytest.raises(braid.PreconditionFailedError):
        pull.close()


def test_a_merge_lands_only_the_commit_that_was_reviewed(repository, main, side):
    pull = repository.create_pull_request("side", main, title="Add a")
    reviewed = side.head()
    late = commit(side, b="1")
    with pytest.raises(braid.UnexpectedStateError):
        pull.merge(expect_source=reviewed)
    assert pull.merge(expect_source=late).parents[1] == late.id


def test_lists_select_by_status(repository, side):
    def titles(*status):
        return sorted(pull.title for pull in repository.pull_requests(*status))

    closed = repository.create_pull_request(side, title="First").close()
    repository.create_pull_request(side, repository.create_branch("other"), title="Second")
    assert closed.status == "closed"
    assert (titles(), titles("closed"), titles("all")) == (["Second"], ["First"], ["First", "Second"])
    assert closed.reopen().status == "open"
    with pytest.raises(braid.InvalidArgumentError):
        repository.pull_requests("merged")
