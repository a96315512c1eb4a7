"""The one repository in which all cells of the matrix run, and its users."""

import functools
import itertools
from dataclasses import dataclass
from typing import Any

from harness import Key
from harness.client import Client, Refused
from matrix_browser import Browser
from matrix_clients import Grpc, Iceberg, Login
from matrix_promises import INSIDE, OTHER_PATH, OTHER_REF, Role
from servers import Server

TEAMS = [INSIDE.team, OTHER_PATH.team]
PROTECTED = INSIDE.ref("protected-*")


def content(team: str) -> str:
    return f"planted for {team}"


def seed(team: str) -> str:
    """Returns the name of the file, and of the table, that has a team's content on all refs."""
    return f"seed_of_{team}"


@dataclass(frozen=True)
class Area:
    """The folder that holds the folders of the teams."""

    root: str

    def path(self, team: str, name: str = "") -> str:
        return f"{self.root}{team}/{name}"


FILES, TABLES = Area("teams/"), Area("_tables/")


class Lake:
    """All refs descend from the commit `base`, which has the seeds. These are never changed:

    dev-0, ops-0          each has two empty commits of its own
    dev-by-ml, ops-by-hr  and so on: each adds the file `new` to the folder of its team
    main                  adds another file for the team hr
    """

    def __init__(self, server: Server) -> None:
        self.server, self._numbers = server, itertools.count()
        self.admin = Login(server, "admin", server.first_key)
        self.grpc = Client([server.process.grpc], server.first_key)
        self.call, self.browser = self.grpc.call, Browser(self.admin)
        self.login = functools.cache(self._create_login)
        self.position = "earliest"
        for name in ("lake", "elsewhere"):
            self.call("CreateRepository", name=name)
        self.call("CreateUserWithGrants", name="guest")
        self.call("SetBranchProtection", patterns=[PROTECTED])
        # Authors are not offered to approve, so the administrator opens no pull requests.
        self.author = Grpc(self.login(Role("author", "writer"), FILES))
        self._plant()
        self.new_events()

    def _plant(self) -> None:
        tables = Iceberg(self.admin)
        for team in TEAMS:
            self.grpc.put("main", FILES.path(team, seed(team)), content(team).encode())
            tables.catalog("main").create_namespace(team)
            tables.write("main", TABLES.path(team, seed(team)), content(team))
        self.base = self.commit("main")
        self.added = {team: self._commit_new_file(team, "added") for team in TEAMS}
        self.rival = {team: self._commit_new_file(team, "rival") for team in TEAMS}
        self.ancestor = {}
        for place in (INSIDE, OTHER_REF):
            self.ancestor[place.refs] = self.commit(self.branch(place.ref("0")))
            self.commit(place.ref("0"))
            self.branch(place.ref("staging"))
            for team in TEAMS:
                self.branch(place.ref(f"by-{team}"), self.added[team])
        self.grpc.put("main", FILES.path(OTHER_PATH.team, "news"), b"news")
        self.commit("main")

    def _commit_new_file(self, team: str, text: str) -> str:
        branch = self.branch(f"{text}-{team}")
        self.grpc.put(branch, FILES.path(team, "new"), text.encode())
        return self.commit(branch)

    def _create_login(self, role: Role, area: Area) -> Login:
        name = self.unique(role.name)
        limits = {"path": area.path(INSIDE.team) * role.by_path, "reference": INSIDE.ref("*") * role.by_ref}
        grant = {"role": role.rank, "repository": "lake", **limits}
        scope = None
        if role.token == role.rank:
            grant, scope = {"role": "admin", "repository": "lake"}, grant
        elif role.token:
            scope = {"role": role.token, "repository": "lake"}
        elif role.name == "admin_elsewhere":
            grant = {"role": "admin", "repository": "elsewhere"}
        self.call("CreateUserWithGrants", name=name, grants=[] if role.name == "none" else [grant])
        made = self.call("CreateAccessKey", user=name)
        user = Login(self.server, name, Key(made.key.id, made.secret))
        if not scope:
            return user
        with Grpc(user) as client:
            made = client.call("CreateToken", scope=scope)
        return Login(self.server, name, Key(made.access_key_id, made.secret_access_key), made.token, made.session_token)

    def unique(self, prefix: str) -> str:
        """Returns a name that does not begin any other."""
        return f"{prefix}_{next(self._numbers):05}"

    def branch(self, name: str, source: str = "") -> str:
        return self.call("CreateBranch", name=name, source=source or self.base).name

    def commit(self, branch: str) -> str:
        return self.call("Commit", branch=branch, message=self.unique("commit"), allow_empty=True).id

    def stage(self, branch: str, area: Area, team: str) -> str:
        """Copies a team's seed to a new path of its folder, and returns that."""
        path = area.path(team, self.unique("staged"))
        self.call("CopyObject", reference=self.base, source=area.path(team, seed(team)), branch=branch, path=path)
        return path

    def find(self, method: str, **fields: Any) -> Any:
        """Returns the response, or None if there is no such thing."""
        try:
            return self.call(method, **fields)
        except Refused as error:
            if not error.code.endswith("_not_found"):
                raise
            return None

    def has(self, ref: str, path: str) -> bool:
        return self.find("StatObject", reference=ref, path=path) is not None

    def head(self, ref: str) -> str | None:
        found = self.find("ResolveRef", reference=ref)
        return found and found.commit_id

    def new_events(self) -> list[Any]:
        """Returns the events since the last call."""
        batches = self.grpc.stream("Watch", until_now=True, **{"from": self.position})
        events = [event for batch in batches for event in batch.items]
        self.position = next((event.position for event in reversed(events) if event.position), self.position)
        return [event for event in events if event.kind != "feed.checkpoint"]
