"""Three teams in one repository. No secret reaches another team, and no shared path changes without its writer."""

from contextlib import suppress
from functools import partial

from harness import Key
from harness.connection import HttpError

from ..expectations import expect, expect_equal, may_fail, must_fail
from ..objects import VERIFYING_READERS, read_by_grpc, webhdfs
from ..registry import invariant, on, query, step
from ..staff import (
    LEAD,
    NEIGHBOUR,
    REPOSITORY,
    TEAMS,
    Login,
    Person,
    Visitor,
    attempt,
    choose_login,
    home,
    prefixes,
    secret,
    staff,
)
from ..teamwork import (
    SHARED,
    Merge,
    Work,
    changes_of,
    check_hooks,
    check_runs,
    commit,
    create_branch,
    known_path,
    merge,
    obstacles_to_discarding,
    record_own_changes,
    work_branches,
    workplace,
    write,
    write_own,
)
from ..trees import check_tree
from ..world import NotNow
from .feed import watch
from .hooks import write_hook
from .refs import add_branch, commit_branch, forget_branch, reset_branch
from .reviews import guard
from .secrets import guest


def hire(world, person, grants):
    world.node().call("CreateUserWithGrants", name=person.name, grants=grants)
    made = world.node().call("CreateAccessKey", user=person.name)
    staff(world).keys[person.name] = Login(person.name, person, Key(made.key.id, made.secret))


def hire_team(world, team):
    group = f"team-{team}"
    world.node().call("CreateGroup", name=group)
    # Hooks must not get there, although their authors and triggers may.
    world.node().call("AddGrant", subject={"group": group}, grant={"role": "reader", "repository": "stock"})
    for name, role in [("first", "writer"), ("second", "writer"), ("reader", "reader")]:
        grants = [{"role": role, "repository": REPOSITORY, "path": path} for path in prefixes(team)]
        grants.append({"role": "maintainer" if name == "first" else role, "repository": home(team)})
        grants += [{"role": "writer", "repository": home(other)} for other in TEAMS if guest(other) == f"{team}-{name}"]
        hire(world, Person(f"{team}-{name}", team, role), grants)
        world.node().call("AddGroupMember", group=group, user=f"{team}-{name}")


@on("started")
def found_teams(world):
    world.create_repository(REPOSITORY)
    repository = world.state.repositories[REPOSITORY]
    repository.is_reserved = True
    hire(world, Person(LEAD, "", "admin"), [{"role": "admin", "repository": REPOSITORY}])
    hire(world, Person(NEIGHBOUR, "", "admin", has_role=False), [{"role": "admin", "repository": "sales"}])
    for team in TEAMS:
        hire_team(world, team)
    main, keys = repository.branches["main"], staff(world).keys
    for team in TEAMS:
        for path in (known_path(team), f"{team}/{secret(team)}"):
            write(world, keys[f"{team}-first"], repository, main, path)
    write_hook(world, keys["a-first"], repository, main)
    commit_branch(world, repository, main)
    repository.part(Work).stagers.clear()
    for name in ("drafts", "release-1"):
        add_branch(world, repository, name, main.head)
    guard(world, repository)


@step(2)
def work_on_drafts(world):
    """A commit that expects the changes that its user has listed takes no others of that user's paths."""
    repository, team = workplace(world), world.choose(TEAMS)
    drafts = repository.branches["drafts"]
    login = choose_login(world, lambda login: login.person.team == team and not login.obstacles(writes=True))
    if not write(world, login, repository, drafts, known_path(team)):
        return
    visitor, request = Visitor(world, login), {"repository": repository.name, "branch": "drafts", "message": "drafts"}
    expected = {"changes_digest": visitor.call("GetChangesDigest", repository, branch="drafts").digest}
    if world.choose(["as listed", "changed meanwhile"]) == "as listed":
        visitor.call("Publish", change={"commit": request}, expected=expected)
        return record_own_changes(world, login, repository, drafts)
    write_own(world, login, repository, drafts, team)
    with must_fail("a commit of changes that were not listed", "unexpected_state"):
        visitor.call("Publish", change={"commit": request}, expected=expected)
    commit(world, login, repository, drafts)


@step(2)
def trespass(world):
    """Tries each way to read or change another team's file."""
    repository, team = workplace(world), world.choose(TEAMS)
    login = world.choose(one for one in staff(world).logins() if not one.may_read(known_path(team)))
    visitor, drafts, path = Visitor(world, login), repository.branches["drafts"], known_path(team)
    own, obstacles = known_path(login.person.team or team), login.obstacles() or {"permission_denied"}
    calls = {
        "DeleteObject": {"path": path},
        "DeletePrefix": {"prefix": f"{team}/"},
        "SetObjectMetadata": {"path": path, "metadata": {"label": "trespass"}},
        "CopyObject": {"reference": "main", "source": path, "path": own},
        "MoveObject": {"source": own, "destination": path, "overwrite": True},
    }
    # Going back, to a commit that differs there.
    if older := [one for one in repository.retained() if one.tree.get(path) is not drafts.tree[path]]:
        calls["HardResetBranch"] = {"reference": older[-1].id}
    for method, fields in calls.items():
        attempt(world, method, obstacles, partial(visitor.call, method, repository, branch="drafts", **fields))
    for reader in (*VERIFYING_READERS, read_by_grpc):
        attempt(world, reader.__name__, obstacles, partial(reader, world, visitor, repository, "main", path))
    write(world, login, repository, drafts, path)


def choose_plan(world, pairs):
    plans = {}
    for source, branch in pairs:
        with suppress(NotNow):
            plans[f"{source} into {branch}"] = Merge(source, branch)
    return plans[world.choose(plans)]


@step(2)
def merge_into_drafts(world):
    repository = workplace(world)
    sources = [*work_branches(repository), repository.branches["main"]]
    plan = choose_plan(world, [(source, repository.branches["drafts"]) for source in sources])
    # Here conflicts are common, and a writer of other paths must not decide them.
    merge(world, choose_login(world, lambda login: not login.obstacles(writes=True)), repository, plan)


@step(2)
def update_from_main(world):
    repository = workplace(world)
    plan = choose_plan(world, [(repository.branches["main"], branch) for branch in work_branches(repository)])
    login = choose_login(world, lambda login: login.person.team and not plan.obstacles(login, repository))
    merge(world, login, repository, plan)


@step(2)
def delete_and_recreate_branch(world):
    repository = workplace(world)
    work, branch = repository.part(Work), world.choose(work_branches(repository))
    world.touch(repository, branch)
    creator = work.creators[branch.name]
    login = choose_login(world, lambda login: login.person.name in (creator, LEAD))
    if world.choose(["clean", "clean", "staged"]) == "staged":
        write(world, staff(world).keys[LEAD], repository, branch, known_path(world.choose(TEAMS)))
    obstacles = obstacles_to_discarding(login, repository, branch)
    staged, branch.tree = branch.tree, dict(branch.head.tree)
    obstacles |= login.obstacles_to_changing(*changes_of(branch, repository))
    obstacles |= set() if login.person.name in (creator, LEAD) else {"permission_denied"}
    send = partial(Visitor(world, login).call, "DeleteBranch", repository, branch=branch.name)
    earlier_runs = check_runs(world, repository, branch=branch.name)
    if not attempt(world, f"deleting {branch}", obstacles, send):
        check_tree(world, world.node(), repository, branch.name, staged, set(staged.values()))
        return reset_branch(world, repository, branch)
    forget_branch(world, repository, branch.name)
    del work.creators[branch.name]
    runs = check_runs(world, repository, branch=branch.name) - earlier_runs
    check_hooks(world, login, repository, branch.tree, runs)
    # An open pull request now has another source of the same name.
    create_branch(world, login, repository, branch.name, world.choose([None, *repository.retained()[-3:]]))


def look_around(world, login, repository):
    """Asks for all that might name another team's paths or data. `Visitor` searches the responses."""
    visitor, branch = Visitor(world, login), world.sampling.choice(list(repository.branches.values()))
    ref, root = branch.name, f"/api/v1/repositories/{repository}"
    if not login.obstacles():
        listed = [item.object.path for item in visitor.items("StreamObjects", repository, reference=ref)]
        expect_equal(f"what {login} sees of {ref}", listed, sorted(filter(login.covers, branch.tree)))
    ref = world.sampling.choice([ref, ref, f"{ref}@", f"{ref}~0", branch.head.id, branch.head.id[:12]])
    questions = [
        partial(visitor.call, "ListReflog", repository),
        partial(visitor.items, "Diff", repository, left=repository.commits[0].id, right=ref),
        partial(visitor.items, "ListMergeConflicts", repository, source=ref, destination="drafts"),
        partial(visitor.items, "Blame", repository, reference=ref),
        partial(visitor.items, "Log", repository, reference=ref, limit=5),
        partial(visitor.call, "Search", repository, reference=ref, query="size>0"),
        partial(visitor.call, "CompareRefs", repository, source=ref, destination="main"),
        partial(watch, visitor, repository, "earliest"),
        partial(visitor.s3.send, "GET", repository.name, prefix=f"{ref}/"),
        partial(visitor.http, "GET", f"{root}/refs/{ref}/objects/ls"),
        partial(webhdfs, visitor, "GET", f"{repository}/{ref}/{world.sampling.choice(TEAMS)}?op=LISTSTATUS"),
        partial(visitor.items, "ReadAudit", world.state.repositories["sales"], limit=100),
        partial(visitor.call, "ListCheckRuns", repository),
    ]
    for run in world.node().call("ListCheckRuns", repository, page_size=6).runs:
        questions.append(partial(visitor.call, "GetCheckRun", repository, id=run.id))
    for ask in questions:
        with may_fail("permission_denied", "snapshot_expired", "data_not_found", *login.obstacles()):
            try:
                ask()
            except HttpError as error:
                if error.status not in (400, 401, 403, 404):
                    raise
    with must_fail(f"reading the audit log as {login}", "permission_denied", *login.obstacles()):
        visitor.items("ReadAudit", repository, limit=100)


@step(1)
def look_for_secrets(world):
    repository = workplace(world)
    for team in (*TEAMS, ""):
        logins = [one for one in staff(world).logins() if one.person.team == team and one.person.name != LEAD]
        look_around(world, world.choose(logins), repository)


@on("finishing")
def no_secret_is_left_in_reach(world):
    with suppress(NotNow):
        look_for_secrets(world)


@invariant
def shared_paths_change_only_by_their_writers(world, node, repository):
    """This goes by the product's own account of who changed what."""
    if repository.name != REPOSITORY:
        return
    with may_fail("snapshot_expired"):
        for event in watch(node, repository, "earliest", filter={"refs": SHARED}):
            if event.path and event.user in staff(world).keys:
                person = staff(world).person(event.user)
                is_writer = person.role != "reader" and event.path.startswith(person.prefixes)
                expect(is_writer, f"{person} has changed {event.reference}/{event.path}")


@query
def grants(node, repository):
    return node.items("ListRepositoryGrants", repository)
