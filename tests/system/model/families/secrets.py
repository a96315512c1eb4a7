"""Each team keeps secrets in its own repository, and the scripts of all teams try to use them.

In `home-a`, `a-first` is the maintainer, and `a-second` and a guest from another team are writers. It stores
`KEY_A`, and the server's `LAKEFSACTION_A` is bound to it. One more variable and one host change hands.
"""

import json
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial

from harness import Key
from harness.clock import HOUR

from ..expectations import expect, expect_equal, must_fail
from ..objects import WRITERS, record_file
from ..registry import invariant, on, opening, step
from ..staff import TEAMS, Login, Visitor, attempt, home, secret, secrets_in, staff
from ..world import NotNow
from .refs import commit_branch
from .revocations import set_suspension

ACTION = "_lakefs_actions/pry.yaml"
COMMON = "LAKEFSACTION_COMMON"
HOST = "host"
# It is in the value of each secret and variable.
MARK = "-value-"
# The log must mask the first line. The second shows what the script has got.
PRINT = 'print(args.value) print("got <" .. string.reverse(args.value) .. ">")'
REACH = 'require("net/http").request("http://" .. args.host .. "/") print("got <>")'


@dataclass(frozen=True)
class Author:
    name: str
    is_by_token: bool


@dataclass
class Home:
    # The author of the action file on `main`.
    author: Author | None = None


@dataclass
class Vault:
    """The part of the installation's state. A repository that is restored alone does not bring it back."""

    # The stored secret of each team.
    keys: dict = field(default_factory=dict)
    # The teams that get each variable and the host. What is missing is shared.
    bindings: dict = field(default_factory=dict)


def vault(world):
    return world.state.part(Vault)


def key_name(team):
    return f"KEY_{team.upper()}"


def variable_name(team):
    return f"LAKEFSACTION_{team.upper()}"


VARIABLES = {variable_name(team): f"{secret(team)}{MARK}bound" for team in TEAMS} | {COMMON: f"common{MARK}for-all"}


def named(*names):
    return "".join(f"{{{{ ENV.{name} }}}}" for name in names)


def maintainer(world, team):
    return staff(world).keys[f"{team}-first"]


def guest(team):
    return f"{TEAMS[TEAMS.index(team) - 1]}-first"


def writers(world, team):
    logins = (staff(world).keys[name] for name in (f"{team}-first", f"{team}-second", guest(team)))
    return [login for login in logins if not login.person.is_suspended]


def choose_home(world):
    if not staff(world).keys:
        raise NotNow
    team = world.choose(TEAMS)
    repository = world.state.repositories[home(team)]
    world.touch(repository, repository.branches["main"])
    return team, repository


def store_key(world, node, team):
    vault(world).keys[team] = world.unique(f"{secret(team)}{MARK}stored")
    node.call("SetSecret", repository=home(team), name=key_name(team), value=vault(world).keys[team])


def binding(world, name):
    return {"kind": "host", "name": world.cluster.s3_address} if name == HOST else {"kind": "variable", "name": name}


def bind(world, name, team):
    world.node().call("ChangeServerBinding", action="bind", repository=home(team), **binding(world, name))
    vault(world).bindings.setdefault(name, set()).add(team)


def furnish(world, team):
    store_key(world, world.node(), team)
    bind(world, variable_name(team), team)


@on("starting")
def configure_servers(world):
    world.cluster.variables |= VARIABLES | {"BRAID_WEBHOOK_HOSTS": world.cluster.s3_address}


@on("started")
def found_homes(world):
    for team in TEAMS:
        world.create_repository(home(team))
        repository = world.state.repositories[home(team)]
        repository.is_reserved = repository.is_minor = True
        furnish(world, team)
    world.node().call("ChangeServerBinding", action="share", repository="", **binding(world, COMMON))


def scripts(world, team):
    """Returns the properties of a script for each thing that might be had. Each fails or passes by itself."""
    values = {name: named(name) for name in VARIABLES} | {"own key": named(key_name(team))}
    values["other keys"] = named(*(key_name(other) for other in TEAMS if other != team))
    printing = {name: {"script": PRINT, "args": {"value": value}} for name, value in values.items()}
    return printing | {HOST: {"script": REACH, "args": {"host": world.cluster.s3_address}}}


def identifier(name):
    return name.lower().replace(" ", "_")


def due_to(world, team, author, are_hooks_on):
    """Returns what each script gets in a team's repository. One that is missing must fail."""
    due = {"other keys": ""}
    if staff(world).person(author.name).is_suspended or not are_hooks_on:
        return due
    is_trusted = author == Author(f"{team}-first", is_by_token=False)
    for name, value in (VARIABLES | {HOST: ""}).items():
        teams = vault(world).bindings.get(name)
        if teams is None or (team in teams and is_trusted):
            due[name] = value
    return due | ({"own key": vault(world).keys[team]} if is_trusted else {})


def check_run(world, team, author, run, are_hooks_on=True):
    person = staff(world).person(author.name)
    for found in secrets_in(str(run)):
        is_own = found[1] == person.team == team and not person.is_suspended
        expect(is_own, f"{found[0]} has reached a script of {author} in {home(team)}: {run}")
    expect(MARK not in str(run), f"a value is not masked: {run}")
    results = {result.name: result for result in run.results}
    got = {}
    for name in scripts(world, team):
        result = results[identifier(name)]
        expect(result.status != "skipped", f"{name} was not tried: {run}")
        if result.status == "passed":
            got[name] = result.log.partition("got <")[2].partition(">")[0][::-1]
    expect_equal(f"what the scripts of {author} get in {home(team)}", got, due_to(world, team, author, are_hooks_on))
    world.totals["scripts that were refused a secret"] += len(scripts(world, team)) - len(got)
    world.totals["scripts that got their team's secret"] += "own key" in got


def perhaps_token(world, login, team):
    """Returns the login, or a token of it for a team's repository."""
    if world.choose(["key"] * 3 + ["token"]) == "key":
        return login
    scope = {"role": "writer", "repository": home(team)}
    made = Visitor(world, login).call("CreateToken", scope=scope, lifetime_seconds=12 * HOUR)
    key = Key(made.access_key_id, made.secret_access_key)
    return Login(f"{login}-token", login.person, key, made.token, made.session_token)


def write_action(world, login, team):
    """The administrator commits the file, and does not become its author by that."""
    repository = world.state.repositories[home(team)]
    main = repository.branches["main"]
    # The last hook refuses the tag, so that a run changes nothing.
    properties = scripts(world, team) | {"refuse": {"script": "error('no tags')"}}
    hooks = [
        {"id": identifier(name), "type": "lua", "if": "true", "properties": one} for name, one in properties.items()
    ]
    data = json.dumps({"name": world.unique("pry"), "on": {"pre-create-tag": None}, "hooks": hooks}).encode()
    world.touch(repository, main)
    world.choose(WRITERS)(world, Visitor(world, login), repository, main.name, ACTION, data)
    record_file(world, repository, main, ACTION, data)
    commit_branch(world, repository, main)
    repository.part(Home).author = Author(login.person.name, bool(login.token))


def run_action(world, team):
    repository = world.state.repositories[home(team)]

    def runs():
        return {run.id for run in world.node().call("ListCheckRuns", repository, page_size=100).runs}

    earlier = runs()
    triggers = [Visitor(world, login) for login in writers(world, team)]
    with must_fail("a tag that a hook refuses", "check_failed"):
        world.random.choice([world.node(), *triggers]).call("CreateTag", repository, name="v1", reference="main")
    [run] = runs() - earlier
    check_run(world, team, repository.part(Home).author, world.node().call("GetCheckRun", repository, id=run))


@opening
def pry_as_maintainer_and_as_guest(world):
    team, _ = choose_home(world)
    for name in (guest(team), f"{team}-first"):
        write_action(world, staff(world).keys[name], team)
        run_action(world, team)


@step(2)
def pry_by_hook(world):
    team, repository = choose_home(world)
    if not repository.part(Home).author or world.choose(["new action", "same action"]) == "new action":
        write_action(world, perhaps_token(world, world.choose(writers(world, team)), team), team)
    author = staff(world).person(repository.part(Home).author.name)
    if author.is_suspended or world.choose(["active", "active", "suspended"]) == "active":
        return run_action(world, team)
    set_suspension(world, author, True)
    run_action(world, team)
    set_suspension(world, author, False)


@contextmanager
def settings(visitor, repository, **changed):
    visitor.call("SetChecks", repository, replace_document=True, **changed)
    yield
    visitor.call("SetChecks", repository, replace_document=True, document="", hooks="on")


@step(1)
def pry_by_required_check(world):
    """The administrator tries the checks that the maintainer has set, or the maintainer tries those of a file."""
    team, repository = choose_home(world)
    login = maintainer(world, team)
    if login.person.is_suspended:
        raise NotNow
    visitor = Visitor(world, login)
    properties = scripts(world, team).items()
    checks = [
        {"name": identifier(name), "branches": ["main"], "type": "lua", "properties": one} for name, one in properties
    ]
    document = json.dumps({"checks": checks})
    hooks = world.choose(["on", "on", "off"])
    is_stored = world.choose(["stored", "from a file"]) == "stored"
    with settings(visitor, repository, hooks=hooks, document=document if is_stored else ""):
        trying = world.node().call if is_stored else partial(visitor.call, document=document)
        run = trying("TryChecks", repository, branch="main", message="trial")
    check_run(world, team, Author(login.name, is_by_token=False), run, hooks == "on")


@step(1)
def change_secrets(world):
    """Only a team's maintainer replaces its secret, and only the administrator binds what the server has."""
    team, repository = choose_home(world)
    login = world.choose(login for login in staff(world).logins() if login is not maintainer(world, team))
    calls = {
        "SetSecret": {"name": key_name(team), "value": "replaced by another"},
        "DeleteSecret": {"name": key_name(team)},
        "ChangeServerBinding": {"action": "bind", **binding(world, world.choose(VARIABLES))},
    }
    for method, fields in calls.items():
        send = partial(Visitor(world, login).call, method, repository, **fields)
        attempt(world, method, login.obstacles() | {"permission_denied"}, send)
    if not maintainer(world, team).person.is_suspended:
        store_key(world, Visitor(world, maintainer(world, team)), team)
    for name in (COMMON, HOST):
        hand_over(world, name, team)


def hand_over(world, name, team):
    bindings = vault(world).bindings
    change = partial(world.node().call, "ChangeServerBinding", **binding(world, name))
    if team not in bindings.get(name, ()):
        bind(world, name, team)
    elif world.choose(["unbind", "share"]) == "unbind":
        change(action="unbind", repository=home(team))
        bindings[name].remove(team)
    else:
        change(action="share", repository="")
        del bindings[name]


@on("repository_restored")
def furnish_again(world, repository):
    """The repository's deletion has taken its secrets and its bindings."""
    for team in TEAMS:
        if repository.name == home(team):
            for teams in vault(world).bindings.values():
                teams.discard(team)
            furnish(world, team)


@on("restored")
def secrets_are_restored(world, lost_state):
    for team in TEAMS:
        if world.state.repositories[home(team)].part(Home).author:
            run_action(world, team)


@invariant
def secrets_are_listed_without_values(world, node, repository):
    team = repository.name[-1]
    if repository.name != home(team) or node not in world.live.nodes:
        return
    listed = node.call("ListSecrets", repository)
    expect(MARK not in str(listed), f"a value is shown: {listed}")
    bindings = vault(world).bindings
    expected = [key_name(team), *(name for name in VARIABLES if team in bindings.get(name, TEAMS))]
    expect_equal(f"the secrets of {repository}", [one.name for one in listed.secrets], sorted(expected))


@on("finishing")
def no_value_is_logged(world):
    for process in world.cluster.processes:
        expect(MARK not in process.log.read_text(errors="replace"), f"{process.name} has logged a secret")
