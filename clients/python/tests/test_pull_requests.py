"""Opening, listing, approving, closing and merging pull requests."""

import pytest
from harness import Key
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


def test_a_pull_request_says_what_has_become_of_its_branch(repository, main, side):
    pull = repository.create_pull_request(side, title="Add a")
    assert pull.obstacle is None
    with pytest.warns(RuntimeWarning, match="#1 also proposes 'side' for 'main'"):
        repository.create_pull_request(side, title="Again")
    main.merge(side)
    assert repository.pull_request(pull.id).obstacle == "nothing_to_merge"
    repository.delete_branch("side")
    assert repository.pull_request(pull.id).obstacle == "source_deleted"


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


def test_numbers_count_from_1_in_each_repository(repository, side):
    first, second = (repository.create_pull_request(side, title=title) for title in ["First", "Second"])
    assert [pull.number for pull in repository.pull_requests()] == [2, 1]
    assert (repository.pull_request(1), repository.pull_request("#2")) == (first, second)
    with pytest.raises(braid.NotFoundError):
        repository.pull_request(3)


def test_a_required_approval_is_given_and_withdrawn(lake, repository, main, side, tmp_path):
    user = f"reviewer-{repository.name}"
    lake.run("user", "create", user, "--role", "reader", "--repo", repository.name)
    key = Key.printed_in(lake.run("user", "key", "create", user))
    checks = tmp_path / "checks.yaml"
    checks.write_text(f"checks: [{{name: reviewed, branches: [main], type: approvals, count: 1, users: [{user}]}}]")
    lake.run("check", "set", repository.name, str(checks))
    pull = repository.create_pull_request(side, title="Add a")
    with pytest.raises(braid.InvalidArgumentError, match="someone else must approve"):
        pull.approve()

    with braid.Client(access_key_id=key.id, secret_access_key=key.secret) as reviewer:
        reviewing = reviewer.repository(repository.name).pull_request(pull.number)
        reviewed = side.head()
        (approval,) = reviewing.approve(expect_source=reviewed)
        assert (approval.user, approval.commit, approval.is_current) == (user, reviewed.id, True)
        late = commit(side, b="1")
        assert [one.is_current for one in pull.approvals()] == [False]
        with pytest.raises(braid.InvalidArgumentError, match=f"moved from {reviewed.id[:12]} to {late.id[:12]}:"):
            reviewing.approve(expect_source=reviewed)
        reviewing.approve()
        assert reviewing.withdraw_approval() == []
        with pytest.raises(braid.PreconditionFailedError, match="merge refused: .* pull request #1 has 0 of 1"):
            pull.merge()
        reviewing.approve()
    assert pull.merge() == main.head()
