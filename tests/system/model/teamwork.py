"""What the teams do in their repository, and what the manual says will come of it.

`main` and `release-*` are guarded: they are protected, and a change of a team's paths needs an approval from that team.
All teams write to `drafts`. `work-a` and so on are made by the teams. Between steps, no branch has uncommitted changes.
"""

import json
import re
from dataclasses import dataclass, field

from .expectations import expect, expect_equal
from .families.merges import merge_bases
from .families.refs import record_commit
from .objects import WRITERS, record_file
from .staff import LEAD, REPOSITORY, TEAMS, Visitor, attempt, secret, secrets_in, staff, team_of
from .state import Branch, Commit, changed_paths
from .trees import check_tree
from .world import NotNow

SHARED = "main", "drafts"


@dataclass(eq=False, repr=False)
class PullRequest:
    title: str
    id: str
    source: str
    author: str
    # The heads of the source and of `main` at the last review.
    seen: tuple
    # The commit that each person has approved, with sight of all that it changes in the person's team.
    approvals: dict = field(default_factory=dict)

    def __repr__(self):
        return self.title


@dataclass(frozen=True)
class Hook:
    name: str
    author: str
    is_by_token: bool


@dataclass
class Work:
    # Who made each of the teams' branches, and each commit.
    creators: dict = field(default_factory=dict)
    committers: dict = field(default_factory=dict)
    # Who has uploaded each version of a file, whoever has committed it.
    writers: dict = field(default_factory=dict)
    # Who has staged anything on each branch since all of it was last committed.
    stagers: dict = field(default_factory=dict)
    # Who had a hand in each commit. Braid may take any of them for a writer of it.
    hands: dict = field(default_factory=dict)
    # The open pull requests into `main`, by their sources.
    pulls: dict = field(default_factory=dict)
    # The hook in each action file, by the file's checksum.
    hooks: dict = field(default_factory=dict)
    # The head of `main` when it was guarded, and the pull request and the approved commit of each later one.
    first_guarded: Commit | None = None
    landed: dict = field(default_factory=dict)


def workplace(world):
    """Returns the teams' repository. The step's check covers its shared branches."""
    if not (repository := world.state.repositories.get(REPOSITORY)):
        raise NotNow
    for name in SHARED:
        world.touch(repository, repository.branches[name])
    return repository


def work_branches(repository):
    return [repository.branches[name] for name in repository.part(Work).creators]


def known_path(team):
    """Returns the path that all know, and that no branch lacks."""
    return f"{team}/w"


def write(world, login, repository, branch, path, data=None):
    data = data or world.unique(secret(login.person.team or team_of(path))).encode()
    writer, obstacles = world.choose(WRITERS), login.obstacles_to_changing(path)
    obstacles |= {"protected_branch"} if branch.name == "main" and repository.part(Work).first_guarded else set()
    world.touch(repository, branch)

    def send():
        writer(world, Visitor(world, login), repository, branch.name, path, data)

    if not attempt(world, f"a write to {branch}/{path}", obstacles, send):
        return None
    file = record_file(world, repository, branch, path, data)
    repository.part(Work).writers[file] = login.person.name
    repository.part(Work).stagers.setdefault(branch.name, set()).add(login.person.name)
    return file


def write_own(world, login, repository, branch, team):
    return write(world, login, repository, branch, world.choose([known_path(team)] * 2 + [f"{team}/{secret(team)}"]))


def record(world, login, repository, branch, tree, *other_parents, helpers=(), runs_hooks=True):
    """Enters the commit that a login has made from the work of `helpers`, and checks what its hooks could do."""
    before, made = branch.head, world.node().call("GetCommit", repository, reference=branch.name)
    record_commit(world, repository, branch, made, tree, *other_parents)
    work = repository.part(Work)
    work.committers[made.id] = login.person.name
    work.hands[made.id] = {login.person.name, *helpers}
    if not other_parents:
        named = {made.committer, *json.loads(made.metadata.get(".braid.writers", "[]"))}
        writers = {work.writers[tree[path]] for path in changed_paths(before.tree, tree)}
        expect(writers <= named <= work.hands[made.id], f"{branch.head} is by {writers}, but names {named}")
    if runs_hooks:
        check_hooks(world, login, repository, before.tree, check_runs(world, repository, reference=made.id))


def record_own_changes(world, login, repository, branch):
    """Enters a commit of a branch. It has the changes that its login may make, and leaves the others uncommitted."""
    staged = branch.tree
    stagers = repository.part(Work).stagers
    taken = branch.head.tree | {path: entry for path, entry in staged.items() if login.covers(path)}
    record(world, login, repository, branch, taken, helpers=stagers[branch.name])
    branch.tree = staged
    if staged == taken:
        del stagers[branch.name]


def commit(world, login, repository, branch):
    Visitor(world, login).call("Commit", repository, branch=branch.name, message=world.unique("commit"))
    record_own_changes(world, login, repository, branch)


def obstacles_to_discarding(login, repository, branch):
    """Returns what keeps a login from dropping all uncommitted changes of a branch. Nothing hinders its creator."""
    if login.person.name == repository.part(Work).creators[branch.name] and not login.token:
        return login.obstacles(writes=True)
    return login.obstacles_to_changing(*changed_paths(branch.head.tree, branch.tree))


def create_branch(world, login, repository, name, source=None):
    """Returns a new branch from `main`, or from a commit, unless that is refused."""
    request = {"name": name, "source": source.id if source else "main"}

    def send():
        Visitor(world, login).call("CreateBranch", repository, **request)

    if not attempt(world, f"creating {name}", login.obstacles(writes=True), send):
        return None
    head = source or repository.branches["main"].head
    repository.branches[name] = Branch(name, head, dict(head.tree))
    repository.part(Work).creators[name] = login.person.name
    world.touch(repository, repository.branches[name])
    return repository.branches[name]


def check_runs(world, repository, **selection):
    """Returns the ids of runs. Their order follows the clocks of the nodes, so it does not tell which ran last."""
    return {run.id for run in world.node().call("ListCheckRuns", repository, page_size=100, **selection).runs}


def check_hooks(world, trigger, repository, tree, runs):
    """The hooks in a tree have run once. Each could read only what its author and its trigger may."""
    hooks = repository.part(Work).hooks
    if not (due := {hooks[entry.checksum].name for entry in tree.values() if entry.checksum in hooks}):
        return
    expect_equal(f"the number of runs of {due}", len(runs), 1)
    [run] = runs
    logs = "".join(one.log for one in world.node().call("GetCheckRun", repository, id=run).results if one.action)
    expect(not secrets_in(logs), f"a hook has printed another team's secret: {logs}")
    tried = re.findall(r"(hook-\d+) reads (\w+): (\d+)", logs)
    expect(due <= {name for name, *_ in tried}, f"not all of {due} have run: {logs}")
    for name, target, status in tried:
        hook = next(hook for hook in hooks.values() if hook.name == name)
        author = staff(world).person(hook.author)
        may = target == author.team and author.is_active and not hook.is_by_token
        may = may and trigger.may_read(known_path(target))
        expect_equal(f"whether {hook}, triggered by {trigger}, can read {target}", status == "200", may)
    world.totals["runs of hooks"] += 1


class Merge:
    """A merge as the model computes it. Raises `NotNow` if the source has nothing new."""

    def __init__(self, source, branch):
        bases = merge_bases(source.head, branch.head)
        if len(bases) != 1:
            raise NotNow
        self.source, self.branch, self.base = source, branch, bases[0].tree
        differing = changed_paths(branch.tree, source.tree)
        self.changed = [path for path in changed_paths(self.base, source.tree) if path in differing]
        self.conflicts = [path for path in self.changed if branch.tree.get(path) is not self.base.get(path)]
        if not self.changed:
            raise NotNow

    def result(self, side):
        taken = [path for path in self.changed if side == "SOURCE" or path not in self.conflicts]
        merged = self.branch.tree | {path: self.source.tree.get(path) for path in taken}
        return {path: entry for path, entry in merged.items() if entry}

    def obstacles(self, login, repository):
        """Each changed path needs its writer, whichever side wins, unless this updates a limited writer's branch."""
        creator = repository.part(Work).creators.get(self.branch.name, LEAD)
        own_changes = changed_paths(self.base, self.branch.tree)
        if self.source.name == "main" and creator != LEAD and login.covers(*own_changes):
            return login.obstacles(writes=True)
        return login.obstacles_to_changing(*self.changed)


def changes_of(branch, repository):
    """Returns the paths that a merge of a branch would change in `main`."""
    try:
        return Merge(branch, repository.branches["main"]).changed
    except NotNow:
        return []


def approvers(world, repository, pull, team):
    """Returns the members of a team whose approvals of the source's head stand."""
    head = repository.branches[pull.source].head
    authors = pull.author, repository.part(Work).committers.get(head.id)
    people = [staff(world).person(name) for name, commit in pull.approvals.items() if commit is head]
    return {person.name for person in people if person.team == team and person.is_active} - set(authors)


def involved(repository, source, team):
    """Returns all who had a hand in a commit that changes a team's paths, and that `main` lacks."""
    people = set()
    for one in source.head.ancestors() - repository.branches["main"].head.ancestors():
        if team in map(team_of, changed_paths(one.parents[0].tree, one.tree)):
            people |= repository.part(Work).hands[one.id]
    return people


def is_beyond_doubt(world, repository, pull, team):
    """Returns whether a team's check must pass, because one of its approvers had no hand in the team's changes."""
    source = repository.branches[pull.source]
    return bool(approvers(world, repository, pull, team) - involved(repository, source, team))


def judge_approvals(world, repository, pull, result):
    """Returns the codes with which a merge that makes `result` of `main` must fail, and those with which it may."""
    changed = changed_paths(repository.branches["main"].tree, result)
    for path in changed:
        approving = approvers(world, repository, pull, team_of(path)) if pull else set()
        if not approving - {repository.part(Work).writers[result[path]]}:
            world.totals["merges that only a writer had approved"] += bool(approving)
            return {"check_failed"}, set()
    is_approved = all(is_beyond_doubt(world, repository, pull, team_of(path)) for path in changed)
    return set(), set() if is_approved else {"check_failed"}


def choose_sides(world, plan):
    """Returns the side that wins conflicts, if any, and the fields that say so."""
    if not plan.conflicts or not (side := world.choose(["SOURCE", "DESTINATION"] * 2 + [""])):
        return "", {}
    if world.choose(["strategy", "choices"]) == "strategy":
        return side, {"strategy": f"MERGE_STRATEGY_{side}_WINS"}
    patterns = [f"{team}/" for team in TEAMS] + ["_lakefs_actions/"]
    return side, {"choices": [{"pattern": pattern, "side": f"MERGE_SIDE_{side}"} for pattern in patterns]}


def merge(world, login, repository, plan, pull=None, metadata=None):
    """Tries a merge, of a pull request if one is given. Any metadata makes the required script reject it."""
    source, branch, visitor = plan.source, plan.branch, Visitor(world, login)
    world.touch(repository, branch)
    side, request = choose_sides(world, plan)
    result, obstacles = plan.result(side), plan.obstacles(login, repository)
    obstacles |= {"merge_conflict"} if plan.conflicts and not side else set()
    request |= {"repository": repository.name, "message": world.unique("merge"), "metadata": metadata}
    request |= {"id": pull.id} if pull else {"source": source.name, "destination": branch.name}
    change, what = {"merge_pull_request" if pull else "merge": request}, f"a merge of {source} into {branch}"

    def preview():
        prepared = visitor.call("Preview", change=change)
        check_tree(world, world.node(), repository, prepared.id, result, set(result.values()))

    now = seen = source.head, branch.head
    expecting = world.choose(["anything", "a preview"] * 2 + ["the past"])
    if expecting == "a preview":
        attempt(world, f"the preview of {what}", obstacles, preview)
    elif expecting == "the past":
        seen = pull.seen if pull else tuple(world.random.choice([head, *head.parents[:1]]) for head in now)
    obstacles |= {"unexpected_state"} if seen != now else set()
    doubts = set()
    if branch.name == "main":
        unapproved, doubts = judge_approvals(world, repository, pull, result)
        obstacles |= {"check_failed"} if metadata else unapproved

    def send():
        if expecting == "anything":
            return visitor.call("MergePullRequest" if pull else "Merge", **request)
        visitor.call("Publish", change=change, expected={"source_commit_id": seen[0].id, "head_commit_id": seen[1].id})

    if done := attempt(world, what, obstacles, send, doubts):
        record(world, login, repository, branch, result, source.head)
    return done
