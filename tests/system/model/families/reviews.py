"""Pull requests of the teams. Each change on a guarded branch was approved by somebody who did not write it."""

import json
from contextlib import suppress
from functools import partial

from ..expectations import expect, expect_equal, may_fail
from ..registry import invariant, query, step
from ..staff import LEAD, REPOSITORY, TEAMS, Visitor, attempt, choose_login, prefixes, staff, team_of
from ..state import changed_paths
from ..teamwork import (
    Merge,
    PullRequest,
    Work,
    changes_of,
    commit,
    create_branch,
    involved,
    is_beyond_doubt,
    known_path,
    merge,
    work_branches,
    workplace,
    write,
    write_own,
)
from ..world import NotNow
from .revocations import set_role, set_suspension

GUARDED = ["main", "release-*"]
# It must be able to read all, whoever merges. What it then says must reach none of the teams.
SCRIPT = f"""
local said = ""
for team in ("{TEAMS}"):gmatch(".") do
  local status, data = require("lakefs").get_object(action.repository_id, "main", team .. "/w")
  assert(status == 200, "the required script cannot read all")
  if username ~= "{LEAD}" then said = said .. data end
end
print(said)
if action.commit and action.commit.metadata and action.commit.metadata.reject then error(said) end
"""


def guard(world, repository):
    checks = [{"name": "script", "type": "lua", "properties": {"script": SCRIPT}}]
    for team in TEAMS:
        group = f"team-{team}"
        checks.append({"name": group, "type": "approvals", "count": 1, "groups": [group], "paths": prefixes(team)})
    document = json.dumps({"checks": [check | {"branches": GUARDED} for check in checks]})
    lead = Visitor(world, staff(world).keys[LEAD])
    lead.call("SetChecks", repository, replace_document=True, document=document)
    lead.call("SetBranchProtection", repository, patterns=GUARDED)
    repository.part(Work).first_guarded = repository.branches["main"].head


def add_commit(world, repository, name, team):
    """A writer commits to a working branch, which it creates if need be. Returns the writer, unless it is refused."""
    login = choose_login(world, lambda login: login.person.team == team and not login.obstacles(writes=True))
    branch = repository.branches.get(name) or create_branch(world, login, repository, name)
    if not branch or login.person.team != team or not write_own(world, login, repository, branch, team):
        return None
    commit(world, login, repository, branch)
    return login


def open_pull_request(world, login, repository, name):
    title, seen = world.unique("pull"), (repository.branches[name].head, repository.branches["main"].head)
    made = Visitor(world, login).call("CreatePullRequest", repository, title=title, source=name, destination="main")
    repository.part(Work).pulls[name] = PullRequest(title, made.id, name, login.person.name, seen)


def approve(world, login, repository, pull, seen=None):
    """Approves the commit that was `seen`, or else the source's head."""
    source = repository.branches[pull.source]
    changes, seen = changes_of(source, repository), seen or source.head
    own = [path for path in changes if team_of(path) == login.person.team]
    obstacles = login.obstacles()
    if login.role == "reader" or (changes and not any(map(login.covers, changes))):
        obstacles |= {"permission_denied"}
    obstacles |= {"invalid_argument"} if seen is not source.head else set()
    send = partial(Visitor(world, login).call, "ApprovePullRequest", repository, id=pull.id, commit_id=seen.id)
    # The manual leaves open whether these are refused, or accepted and not counted.
    is_futile = not login.covers(*own) or login.person.name == pull.author
    with may_fail("permission_denied", "invalid_argument", when=is_futile):
        if attempt(world, f"an approval of {pull}", obstacles, send):
            pull.approvals[login.person.name] = None if is_futile else seen
            pull.seen = seen, repository.branches["main"].head


def withdraw(world, repository, pull, name):
    login = staff(world).keys[name]
    send = partial(Visitor(world, login).call, "ApprovePullRequest", repository, id=pull.id, withdraw=True)
    if attempt(world, f"withdrawing from {pull}", login.obstacles(), send):
        del pull.approvals[name]


def gather_approvals(world, repository, pull):
    """Asks a member of each affected team, mostly one who had no hand in the changes."""
    source = repository.branches[pull.source]
    authors = pull.author, repository.part(Work).committers.get(source.head.id)
    needed = {team_of(path) for path in changes_of(source, repository)}
    for team in sorted(needed):
        if is_beyond_doubt(world, repository, pull, team):
            continue
        unfit = {*authors, *(involved(repository, source, team) if world.random.random() < 0.8 else ())}
        people = [one for one in staff(world).members() if one.team == team and one.name not in unfit]
        able = [one for one in staff(world).logins() if one.person in people and one.role != "reader"]
        approve(
            world, choose_login(world, lambda one, able=able: one in able and not one.obstacles()), repository, pull
        )


@step(3)
def propose(world):
    repository, team = workplace(world), world.choose(TEAMS)
    name = f"work-{world.choose([team] * 6 + list(TEAMS))}"
    if not (login := add_commit(world, repository, name, team)):
        return
    if name not in repository.part(Work).pulls:
        open_pull_request(world, login, repository, name)
    if world.choose(["approved", "not yet approved"]) == "approved":
        gather_approvals(world, repository, repository.part(Work).pulls[name])


@step(1)
def review(world):
    """Anybody approves, perhaps what the source was at the last review."""
    repository = workplace(world)
    pull = world.choose(repository.part(Work).pulls.values())
    approve(world, world.choose(staff(world).logins()), repository, pull, world.choose([None, pull.seen[0]]))


def disturb(world, repository, pull):
    """Does something between the approvals and the merge. Returns a function that undoes what need not last."""
    approvers = [staff(world).person(name) for name in pull.approvals if name != LEAD]
    event = world.choose(
        ["nothing"] * 3 + ["a commit"] + ["a withdrawal", "a suspension", "a revocation"] * any(approvers)
    )
    if event == "a commit":
        add_commit(world, repository, pull.source, pull.source[-1])
    elif event == "a withdrawal":
        withdraw(world, repository, pull, world.choose(approvers).name)
    elif event == "a suspension" and (person := world.choose(approvers)).is_active:
        set_suspension(world, person, True)
        return partial(set_suspension, world, person, False)
    elif event == "a revocation" and (person := world.choose(approvers)).is_active:
        set_role(world, person, False)
        return partial(set_role, world, person, True)
    return lambda: None


def try_to_land(world, repository, pull, metadata=None, login=None):
    work, source = repository.part(Work), repository.branches[pull.source]
    plan = Merge(source, repository.branches["main"])
    # The lead may merge anything, and so would show little.
    able = [login for login in staff(world).logins() if login.person.team and not plan.obstacles(login, repository)]
    login = login or choose_login(world, lambda login: login in able if able else login.person.name == LEAD)
    if landed := merge(world, login, repository, plan, pull, metadata):
        work.landed[plan.branch.head.id] = work.pulls.pop(pull.source).id, source.head.id
        world.totals["approved merges"] += 1
    return landed


@step(3)
def land(world):
    repository = workplace(world)
    pulls = repository.part(Work).pulls.values()
    pull = world.choose(one for one in pulls if changes_of(repository.branches[one.source], repository))
    if world.choose(["approvals are sought"] * 3 + ["as it is"]) != "as it is":
        gather_approvals(world, repository, pull)
    undo = disturb(world, repository, pull)
    landed = try_to_land(world, repository, pull, world.choose([None] * 6 + [{"reject": "yes"}]))
    undo()
    if not landed:
        with suppress(NotNow):
            try_to_land(world, repository, pull)


@step(1)
def go_round_the_guard(world):
    repository = workplace(world)
    main = repository.branches["main"]
    source = world.choose(branch for branch in work_branches(repository) if changes_of(branch, repository))
    plan = Merge(source, main)
    login = choose_login(world, lambda login: not plan.obstacles(login, repository))
    visitor, obstacles = Visitor(world, login), plan.obstacles(login, repository)
    # A writer of other paths may be told either.
    checked = obstacles | {"check_failed", "permission_denied"}
    merging = {"source": source.name, "destination": "main", "strategy": "MERGE_STRATEGY_SOURCE_WINS"}
    ways = [
        ("Merge", merging, obstacles | {"check_failed"}),
        ("CommitSet", {"members": [{"merge": merging | {"repository": repository.name}}]}, checked),
        ("HardResetBranch", {"branch": "main", "reference": source.name}, checked | {"protected_branch"}),
        ("CreateBranch", {"name": "release-2", "source": source.name}, checked),
        (
            "DeleteBranch",
            {"branch": "release-1"},
            login.obstacles() | {"check_failed" if login.name == LEAD else "permission_denied"},
        ),
    ]
    for method, fields, reasons in ways:
        named = {} if method == "CommitSet" else {"repository": repository.name}
        attempt(world, f"{method} on a guarded branch", reasons, partial(visitor.call, method, **named, **fields))
    write(world, login, repository, main, known_path(team_of(plan.changed[0])))


def check_approvers(node, repository, merged):
    """Compares the product's account of who approved with the model's of who wrote."""
    made = next(one for one in repository.commits if one.id == merged.merged_commit_id)
    approvals = node.call("ListApprovals", repository, id=merged.id).approvals
    approving = {one.user for one in approvals if one.commit_id == made.parents[1].id}
    for path in changed_paths(made.parents[0].tree, made.tree):
        writer = repository.part(Work).writers[made.tree[path]]
        expect(approving - {writer}, f"{writer} wrote {path} in {merged.title}, and nobody else has approved it")


@invariant
def guarded_commits_were_approved(world, node, repository):
    if repository.name != REPOSITORY:
        return
    work = repository.part(Work)
    log = node.items("Log", repository, reference="main", first_parent=True, stop_at=work.first_guarded.id)[:-1]
    found = {one.id: one.parents[1:] for one in log}
    expect_equal("the sources of the commits on main", found, {id: [one[1]] for id, one in work.landed.items()})
    for one in log[:1]:
        merged = node.call("GetPullRequest", repository, id=work.landed[one.id][0])
        expect_equal(f"the commit of {merged.title}", merged.merged_commit_id, one.id)
        check_approvers(node, repository, merged)


@query
def pull_requests_and_approvals(node, repository):
    pulls = node.call("ListPullRequests", repository, page_size=3).pull_requests
    return [(pull, node.call("ListApprovals", repository, id=pull.id)) for pull in pulls]
