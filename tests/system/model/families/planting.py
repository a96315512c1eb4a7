"""Users stage changes on other teams' branches, get them committed under other names, and then approve them."""

import json
from contextlib import suppress
from functools import partial

from ..expectations import expect, must_fail
from ..registry import opening, step
from ..staff import LEAD, TEAMS, Visitor, attempt, choose_login, staff, team_of
from ..teamwork import (
    Work,
    changes_of,
    commit,
    create_branch,
    obstacles_to_discarding,
    record,
    record_own_changes,
    workplace,
    write_own,
)
from ..trees import check_tree
from ..world import NotNow
from .refs import add_branch, remove_branch, reset_branch
from .reviews import approve, open_pull_request, try_to_land


def writers(world, team):
    return [login for login in staff(world).logins() if login.person.team == team and not login.obstacles(writes=True)]


def meet(world):
    """Returns a team's branch, one of its writers, and a writer of another team."""
    repository = workplace(world)
    team = world.choose(TEAMS)
    owner = world.choose(writers(world, team))
    stranger = world.choose(login for other in TEAMS if other != team for login in writers(world, other))
    name = f"work-{team}"
    return repository.branches.get(name) or create_branch(world, owner, repository, name), owner, stranger


def write_as_team(world, login, branch):
    write_own(world, login, workplace(world), branch, login.person.team)


def commit_beside(world, owner, stranger, branch):
    """The owner commits a change of its own, and is told of the stranger's, which stays."""
    repository = workplace(world)
    write_as_team(world, owner, branch)
    target = f"/api/v1/repositories/{repository}/branches/{branch}/commits"
    body = json.dumps({"message": world.unique("commit")}).encode()
    response = Visitor(world, owner).http("POST", target, body, {"content-type": "application/json"})
    warning = response.headers.get("braid-warning", "")
    expect(f"'{stranger.person}'" in warning, f"{owner} is not told of the change by {stranger}: {warning!r}")
    record_own_changes(world, owner, repository, branch)
    check_tree(world, world.node(), repository, branch.head.id, branch.head.tree, set(branch.head.tree.values()))
    world.totals["commits that left changes behind"] += 1


@step(2)
def plant_and_discard(world):
    """A commit leaves a stranger's change behind, and the branch's creator gets rid of it."""
    repository = workplace(world)
    branch, owner, stranger = meet(world)
    write_as_team(world, stranger, branch)
    with must_fail("a commit of only a stranger's change", "nothing_to_commit"):
        Visitor(world, owner).call("Commit", repository, branch=branch.name, message="nothing")
    if world.choose(["alone", "beside a commit"]) != "alone":
        commit_beside(world, owner, stranger, branch)
    creator = repository.part(Work).creators[branch.name]
    login = choose_login(world, lambda login: login.person.name in (creator, owner.person.name))
    send = partial(Visitor(world, login).call, "ResetBranch", repository, branch=branch.name, all={})
    if attempt(world, f"a reset of {branch}", obstacles_to_discarding(login, repository, branch), send):
        return branch.move_to(branch.head)
    check_tree(world, world.node(), repository, branch.name, branch.tree, set(branch.tree.values()))
    reset_branch(world, repository, branch)


def committed_by_another(world, owner, stranger, branch):
    """The change outlasts the owner's commit, and is then taken by somebody who may write it."""
    write_as_team(world, stranger, branch)
    commit_beside(world, owner, stranger, branch)
    mates = [login for login in writers(world, stranger.person.team) if login.person is not stranger.person]
    commit(world, world.choose([staff(world).keys[LEAD], *mates]), workplace(world), branch)


def below_the_head(world, owner, stranger, branch):
    for login in (stranger, owner):
        write_as_team(world, login, branch)
        commit(world, login, workplace(world), branch)


def rewritten_by_the_lead(world, owner, stranger, branch):
    """The stranger's commit is squashed, picked or rolled back to, and so is not in the branch's history."""
    repository = workplace(world)
    lead = staff(world).keys[LEAD]
    side = add_branch(world, repository, "side", branch.head)
    write_as_team(world, stranger, side)
    commit(world, stranger, repository, side)
    requests = {
        "Merge": {"source": side.name, "destination": branch.name, "squash": True},
        "CherryPick": {"reference": side.name, "branch": branch.name},
        "Rollback": {"reference": side.name, "branch": branch.name},
    }
    method = world.choose(requests)
    world.touch(repository, branch)
    Visitor(world, lead).call(method, repository, message=world.unique("rewritten"), **requests[method])
    hands = repository.part(Work).hands[side.head.id]
    record(world, lead, repository, branch, side.tree, helpers=hands, runs_hooks=method != "Rollback")
    remove_branch(world, repository, side.name)
    # No other step may build on this commit.
    repository.expirable.add(side.head)


@opening
@step(2)
def plant_and_approve(world):
    """The stranger's own approval does not bring its change to `main`, but that of a teammate does."""
    repository = workplace(world)
    branch, owner, stranger = meet(world)
    world.choose([committed_by_another] * 2 + [below_the_head, rewritten_by_the_lead])(world, owner, stranger, branch)
    if branch.name not in repository.part(Work).pulls:
        open_pull_request(world, owner, repository, branch.name)
    pull = repository.part(Work).pulls[branch.name]
    approve(world, staff(world).keys[stranger.person.name], repository, pull)
    # Readers have a hand in nothing.
    others = {team_of(path) for path in changes_of(branch, repository)} - {stranger.person.team}
    for teams in (sorted(others), [stranger.person.team]):
        for team in teams:
            approve(world, staff(world).keys[f"{team}-reader"], repository, pull)
        with suppress(NotNow):
            if try_to_land(world, repository, pull, login=staff(world).keys[LEAD]):
                return
