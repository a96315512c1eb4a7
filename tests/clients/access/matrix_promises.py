"""The roles of the matrix, and what the manual promises them. No expected result comes from anywhere else."""

from collections.abc import Callable
from dataclasses import dataclass

RANKS = ["none", "reader", "writer", "maintainer", "admin"]


@dataclass(frozen=True)
class Place:
    """Where a job works: in the folder of a team, on refs whose names have a prefix."""

    name: str
    team: str
    refs: str

    def ref(self, name: str) -> str:
        return f"{self.refs}-{name}"


# A limited role has the folder and the refs of INSIDE.
INSIDE = Place("inside", "ml", "dev")
OTHER_PATH = Place("on another path", "hr", "dev")
OTHER_REF = Place("on another ref", "ml", "ops")


@dataclass(frozen=True)
class Role:
    """What a caller has in the repository. For a token, that is what both its scope and its user have."""

    name: str
    rank: str
    by_path: bool = False
    by_ref: bool = False
    # The role in a token's scope.
    token: str = ""

    @property
    def is_token_by_ref(self) -> bool:
        return bool(self.token) and self.by_ref


ROLES = [
    Role("none", "none"),
    Role("admin_elsewhere", "none"),
    *(
        Role(rank + suffix, rank, "path" in suffix, "ref" in suffix)
        for rank in ("reader", "writer")
        for suffix in ("", "_by_path", "_by_ref", "_by_path_and_ref")
    ),
    Role("maintainer", "maintainer"),
    Role("admin", "admin"),
    Role("token_to_read", "reader", token="reader"),
    Role("token_by_path", "writer", by_path=True, token="writer"),
    Role("token_by_path_and_ref", "writer", by_path=True, by_ref=True, token="writer"),
    Role("token_wider_than_user", "reader", by_path=True, token="writer"),
]


@dataclass(frozen=True)
class Promise:
    """The least role that may do something, and the exceptions."""

    least: str
    but_not: Callable[[Role], bool] = lambda role: False
    # The limit by ref of a user who is a writer applies only to changes.
    is_change: bool = True

    def allows(self, role: Role, place: Place) -> bool:
        if RANKS.index(role.rank) < RANKS.index(self.least) or self.but_not(role):
            return False
        if place is OTHER_REF and role.by_ref:
            return role.rank == "writer" and not role.token and not self.is_change
        return not (place is OTHER_PATH and role.by_path)


# From access-control.md, and "Credentials for jobs" in sign-in.md.
READ = Promise("reader", is_change=False)
TAKE_PART = Promise("reader", lambda role: role.token == "reader" or role.is_token_by_ref, is_change=False)
CHANGE = Promise("writer")
WORK_WITH_REFS = Promise("writer", lambda role: role.is_token_by_ref)
DELETE_ANY_BRANCH = Promise("writer", lambda role: role.is_token_by_ref or (role.by_path and not role.by_ref))
DISCARD_ANY_CHANGE = Promise("writer", lambda role: role.is_token_by_ref or bool(role.token and role.by_path))
MAINTAIN = Promise("maintainer")
ADMINISTER = Promise("admin")
MANAGE_INSTALLATION = Promise("admin", lambda role: True)
