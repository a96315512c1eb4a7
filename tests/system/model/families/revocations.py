"""Tokens, and how people of the teams lose their access. What has ended stays so on every node."""

from functools import partial

from harness import Key
from harness.client import Refused
from harness.clock import DAY, HOUR, MINUTE
from harness.connection import HttpError

from ..expectations import expect_equal
from ..installation import poll
from ..registry import invariant, on, opening, step
from ..staff import LEAD, REPOSITORY, Login, Visitor, attempt, staff
from ..state import REAL_TIME
from ..teamwork import workplace
from .skew import OFFSETS, clocks_off_by

KEPT_TOKENS = 5
# The time within which a revocation reaches all nodes.
SPREADING_SECONDS = 10


def obstacles_met(world, node, login):
    try:
        Visitor(world, login, node).call("GetRepository", repository=REPOSITORY)
    except Refused as error:
        return {error.code}
    return set()


def is_refused_by_rest(world, node, login):
    try:
        Visitor(world, login, node).http("GET", f"/api/v1/repositories/{REPOSITORY}")
    except HttpError as error:
        # As in lakeFS, a missing permission has this status too.
        if error.status != 401:
            raise
        return True
    return False


def check_logins(world, node, logins):
    found = {login: obstacles_met(world, node, login) for login in logins}
    expect_equal("the refusals of logins", found, {login: login.obstacles() for login in logins})


def is_in_force(world, node, logins):
    # With workers, another process serves HTTP.
    by_rest = logins if world.layout.has_workers else []
    if any(is_refused_by_rest(world, node, login) != bool(login.obstacles()) for login in by_rest):
        return False
    return all(obstacles_met(world, node, login) == login.obstacles() for login in logins)


def change_access(world, person, change):
    """Calls `change(node)`, which the model already has, and waits until all nodes have it."""
    logins = [login for login in staff(world).logins() if login.person is person]
    # Each node has the logins in its caches.
    for node in world.live.nodes:
        for login in logins:
            obstacles_met(world, node, login)
    change(called := world.node())
    check_logins(world, called, logins)
    if world.node_count == 1:
        return
    world.clock.advance(SPREADING_SECONDS)
    world.clock.advance_timers(SPREADING_SECONDS)
    world.notify("time_passed")
    world.live.reconnect()
    for node in world.live.nodes:
        poll(f"all nodes know the access of {person}", partial(is_in_force, world, node, logins))


def end_tokens(world, person):
    for token in staff(world).tokens:
        token.has_ended |= token.person is person


def set_suspension(world, person, is_suspended):
    person.is_suspended = is_suspended
    end_tokens(world, person)
    method = "SuspendUser" if is_suspended else "ResumeUser"
    change_access(world, person, lambda node: node.call(method, user=person.name))


def set_role(world, person, has_role):
    """The admin of the repository does this."""

    def change(node):
        lead = Visitor(world, staff(world).keys[LEAD], node)
        for path in person.prefixes:
            grant = {"role": person.role, "repository": REPOSITORY, "path": path}
            lead.call("AddGrant" if has_role else "RemoveGrant", subject={"user": person.name}, grant=grant)

    person.has_role = has_role
    change_access(world, person, change)


def add_token(world, login, role, path, lifetime):
    scope = {"role": role, "repository": REPOSITORY, "path": path}
    made = Visitor(world, login).call("CreateToken", scope=scope, lifetime_seconds=lifetime)
    key, name = Key(made.access_key_id, made.secret_access_key), world.unique(f"{login.person}-{role}-token")
    expires = world.clock.advanced + lifetime
    token = Login(name, login.person, key, made.token, made.session_token, made.id, role, path, expires)
    staff(world).tokens = [*staff(world).tokens[1 - KEPT_TOKENS :], token]
    return token


def new_token(world):
    """A scope without a path is wider than its user's role, and gives no more for that."""
    person = world.choose(person for person in staff(world).members() if person.is_active)
    role, path = world.choose([("writer", f"{person.team}/"), ("writer", ""), ("reader", "")])
    return add_token(world, staff(world).keys[person.name], role, path, 7 * DAY)


@step(2)
def create_token(world):
    workplace(world)
    new_token(world)


@step(1)
def revoke_token(world):
    """The token that was made from it ends too. Nobody else of the teams may revoke it."""
    workplace(world)
    live = [token for token in staff(world).tokens[2 - KEPT_TOKENS :] if not token.obstacles()]
    token = world.choose(live) if live else new_token(world)
    person, child = token.person, add_token(world, token, "reader", token.path, HOUR)
    request = {"user": person.name, "id": token.id}
    other = world.choose(login for login in staff(world).keys.values() if login.person is not person)
    send = partial(Visitor(world, other).call, "RevokeToken", **request)
    attempt(world, "revoking another's token", other.obstacles() | {"permission_denied"}, send)
    token.has_ended = child.has_ended = True
    if world.choose(["one", "all"]) == "one":
        owner = staff(world).keys[person.name]
        return change_access(world, person, lambda node: Visitor(world, owner, node).call("RevokeToken", **request))
    end_tokens(world, person)
    change_access(world, person, lambda node: node.call("RevokeAllTokens", user=person.name))


@opening
@step(1)
def outlive_short_token(world):
    """A token lasts for its lifetime and no longer, whatever the clocks of the nodes say."""
    workplace(world)
    person = world.choose(person for person in staff(world).members() if person.is_active)
    skew = world.random.choice(OFFSETS[2:]) if world.layout.is_shared else 0
    with clocks_off_by(world, {"node0": -skew, "node1": skew}):
        token = add_token(world, staff(world).keys[person.name], "reader", "", 5 * MINUTE)
        for node in world.live.nodes:
            check_logins(world, node, [token])
        token.has_ended = True
        world.pass_time(6 * MINUTE)
        world.run_background_tasks()
        for node in world.live.nodes:
            check_logins(world, node, [token])


def choose_person(world, is_out):
    """Lets back in whoever is out, so that the teams can mostly work."""
    workplace(world)
    members = staff(world).members()
    # The author of the first hook, and those with tokens, have most to lose.
    likely = [members[0]] * 3 + [token.person for token in staff(world).tokens]
    return world.choose([person for person in members if is_out(person)] or members + likely)


@step(1)
def suspend_or_resume(world):
    person = choose_person(world, lambda person: person.is_suspended)
    set_suspension(world, person, not person.is_suspended)


@step(1)
def revoke_or_grant_role(world):
    person = choose_person(world, lambda person: not person.has_role)
    set_role(world, person, not person.has_role)


@on("time_passed")
def expire_tokens(world):
    """Forgets those that may expire at any moment."""
    now = world.clock.advanced
    for token in staff(world).tokens:
        token.has_ended |= token.expires + REAL_TIME < now
    staff(world).tokens = [one for one in staff(world).tokens if one.has_ended or now + REAL_TIME < one.expires]


@invariant
def what_has_ended_stays_so(world, node, repository):
    """It holds after restarts, and a restored installation has the access of its backup's time."""
    if repository.name == REPOSITORY and node in world.live.nodes:
        # A token may have expired since that backup.
        expire_tokens(world)
        keys = [login for login in staff(world).keys.values() if not login.person.is_active]
        check_logins(world, node, keys + staff(world).tokens)
