"""The people of three teams, what they may do, and how they reach a node.

Team `a` has the directory `a/` and one action file. Its data, and some of its paths, contain `secret-of-a`.
It also has a repository of its own, `home-a`, whose secrets contain that too.
"""

import base64
import re
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass, field

from harness import Failure, Key
from harness.client import Refused
from harness.connection import S3, HttpError

from .expectations import may_fail, must_fail
from .installation import Node

TEAMS = "abc"
REPOSITORY = "teams"
# The admin of the repository, and that of another.
LEAD, NEIGHBOUR = "lead", "neighbour"


def secret(team):
    return f"secret-of-{team}"


def secrets_in(text):
    """Returns the matches of all secrets, also of those that a script has reversed to keep them from being masked."""
    return [found for written in (text, text[::-1]) for found in re.finditer(secret("(.)"), written)]


def home(team):
    return f"home-{team}"


def action_path(team):
    return f"_lakefs_actions/{team}.yaml"


def prefixes(team):
    return f"{team}/", action_path(team)


def team_of(path):
    return next(team for team in TEAMS if path.startswith(prefixes(team)))


@dataclass(eq=False, repr=False)
class Person:
    name: str
    team: str
    role: str
    has_role: bool = True
    is_suspended: bool = False

    def __repr__(self):
        return self.name

    @property
    def is_active(self):
        return self.has_role and not self.is_suspended

    @property
    def prefixes(self):
        return prefixes(self.team) if self.team else ("",)


@dataclass(eq=False, repr=False)
class Login:
    """A person's access key, or a token. `role` and `path` are the token's scope."""

    name: str
    person: Person
    key: Key
    token: str = ""
    session_token: str = ""
    id: str = ""
    role: str = ""
    path: str = ""
    expires: float = float("inf")
    has_ended: bool = False

    def __repr__(self):
        return self.name

    def obstacles(self, writes=False):
        """Returns the codes with which any request to the repository may fail, and one of which it then must."""
        if self.has_ended or self.person.is_suspended:
            return {"unauthenticated"}
        is_reader = "reader" in (self.role, self.person.role)
        return {"permission_denied"} if not self.person.has_role or (writes and is_reader) else set()

    def covers(self, *paths):
        return all(path.startswith(self.person.prefixes) and path.startswith(self.path) for path in paths)

    def may_read(self, *paths):
        return not self.obstacles() and self.covers(*paths)

    def obstacles_to_changing(self, *paths):
        return self.obstacles(writes=True) or (set() if self.covers(*paths) else {"permission_denied"})


@dataclass
class Staff:
    """The part of the installation's state. Repositories refer to people by name, since each can be restored alone."""

    # The login of each person's access key.
    keys: dict = field(default_factory=dict)
    tokens: list = field(default_factory=list)

    def person(self, name):
        return self.keys[name].person

    def members(self):
        return [login.person for login in self.keys.values() if login.person.team]

    def logins(self):
        return [*self.keys.values(), *self.tokens]


def staff(world):
    return world.state.part(Staff)


def choose_login(world, fits):
    """Mostly chooses a login that fits. Now and then it is any, which will probably be refused."""
    logins = staff(world).logins()
    fitting = [login for login in logins if fits(login)]
    return world.choose(fitting if fitting and world.random.random() < 0.8 else logins)


class Visitor(Node):
    """A node's connections with another login. No response or error may contain a secret of another team."""

    def __init__(self, world, login, node=None):
        node = node or world.node()
        self.world, self.login, self.address = world, login, node.connection.address
        self.grpc, self._connection = copy(node.grpc), node.connection
        basic = base64.b64encode(f"{login.key.id}:{login.key.secret}".encode()).decode()
        self.grpc.login = [("authorization", f"Bearer {login.token}" if login.token else f"Basic {basic}")]
        self.connection, self.s3 = self, S3(self, login.key, node.s3.now, login.session_token)

    def call(self, method, repository=None, /, **fields):
        with self._watching(method) as seen:
            seen.append(super().call(method, repository, **fields))
        return seen[0]

    def items(self, method, repository, /, **fields):
        with self._watching(method) as seen:
            for batch in self.grpc.stream(method, repository=repository.name, **fields):
                seen += getattr(batch, batch.DESCRIPTOR.fields[0].name)
        return seen

    def send(self, method, target, body=b"", headers=None):
        with self._watching(f"{method} {target}") as seen:
            response = self._connection.send(method, target, body, headers)
            seen += [response.headers, response.body]
        return response

    @contextmanager
    def _watching(self, request):
        seen = []
        try:
            yield seen
        except (Refused, HttpError) as error:
            seen.append(getattr(error, "text", error))
            raise
        finally:
            self._inspect(request, " ".join(map(str, seen)))

    def _inspect(self, request, text):
        self.world.totals["responses searched for secrets"] += 1
        for found in secrets_in(text):
            if found[1] != self.login.person.team and self.login.person.name != LEAD:
                context = found.string[max(found.start() - 300, 0) : found.end() + 100]
                raise Failure(f"{found[0]} has reached {self.login} by {request}: {context}")


def attempt(world, what, obstacles, action, doubts=()):
    """Returns whether an action has succeeded. It must if there is no obstacle, and else must fail with one.

    In either case it may fail with one of `doubts`.
    """
    if not obstacles:
        with may_fail(*doubts):
            action()
            return True
        world.note("refused in doubt")
        return False
    try:
        with must_fail(what, *sorted(obstacles), *doubts):
            action()
    except HttpError as error:
        # S3 answers 400 to a token that has ended.
        if error.status not in (401, 403) and not (error.status == 400 and "Token" in error.text):
            raise
    world.note("refused")
    world.totals["forbidden requests"] += 1
    return False
