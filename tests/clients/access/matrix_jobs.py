"""The jobs of the matrix. Each prepares a scene as the administrator, and says how to tell that it was done."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from matrix_clients import Grpc, Login
from matrix_lake import FILES, PROTECTED, Area, Lake, content, seed
from matrix_promises import (
    ADMINISTER,
    CHANGE,
    DELETE_ANY_BRANCH,
    DISCARD_ANY_CHANGE,
    INSIDE,
    MAINTAIN,
    MANAGE_INSTALLATION,
    OTHER_PATH,
    OTHER_REF,
    READ,
    TAKE_PART,
    WORK_WITH_REFS,
    Place,
    Promise,
)

EVERYWHERE = INSIDE, OTHER_PATH, OTHER_REF
CLOSED, MERGED = 2, 3


@dataclass(frozen=True)
class Setting:
    lake: Lake
    place: Place
    area: Area
    # Who creates the user's own branch: the user, or the administrator if the user may not.
    owner: Login | None

    def path(self, name: str = "") -> str:
        return self.area.path(self.place.team, name)

    def new_ref(self) -> str:
        return self.lake.unique(self.place.ref("job"))

    def new_branch(self, source: str = "") -> str:
        return self.lake.branch(self.new_ref(), source)

    def own_branch(self) -> str:
        with Grpc(self.owner) as client:
            return client.call("CreateBranch", name=self.new_ref(), source="main~1").name

    @property
    def source(self) -> str:
        """A branch that adds the file `new` to the folder."""
        return self.place.ref(f"by-{self.place.team}")

    def new_pull_request(self) -> str:
        branch = self.new_branch()
        return self.lake.author.call("CreatePullRequest", title="A change", source=self.source, destination=branch).id


@dataclass(frozen=True)
class Scene:
    """The arguments for a client's method. The job is done if its result `shows` a text, or else if `is_done`."""

    arguments: tuple[Any, ...]
    is_done: Callable[[], object] = lambda: False
    shows: str = ""


@dataclass(frozen=True)
class Job:
    prepare: Callable[[Setting], Scene]
    promise: Promise
    places: tuple[Place, ...]
    # A client takes part if it has this method.
    method: str
    # A listing may leave out what is forbidden, and need not fail.
    is_listing: bool
    has_own_branch: bool


JOBS: list[Job] = []


def job(
    promise: Promise, *places: Place, method: str = "", is_listing: bool = False, has_own_branch: bool = False
) -> Callable[[Callable[[Setting], Scene]], None]:
    def add(prepare: Callable[[Setting], Scene]) -> None:
        JOBS.append(Job(prepare, promise, places or (INSIDE,), method or prepare.__name__, is_listing, has_own_branch))

    return add


# Objects and tables


@job(READ, *EVERYWHERE)
def read(at: Setting) -> Scene:
    return Scene((at.place.ref("0"), at.path(seed(at.place.team))), shows=content(at.place.team))


@job(READ, *EVERYWHERE, method="read")
def read_by_commit_id(at: Setting) -> Scene:
    return Scene((at.lake.ancestor[at.place.refs], at.path(seed(at.place.team))), shows=content(at.place.team))


@job(READ, *EVERYWHERE, method="list", is_listing=True)
def list_folder(at: Setting) -> Scene:
    return Scene((at.place.ref("0"), at.path()), shows=seed(at.place.team))


@job(READ, INSIDE, OTHER_PATH, method="list", is_listing=True)
def list_parent(at: Setting) -> Scene:
    return Scene((at.place.ref("0"), at.area.root), shows=at.place.team)


@job(READ, *EVERYWHERE, is_listing=True)
def diff(at: Setting) -> Scene:
    return Scene((at.place.ref("0"), at.source), shows=at.path("new"))


@job(READ, *EVERYWHERE, is_listing=True)
def watch(at: Setting) -> Scene:
    return Scene((at.place.ref("0"),), shows=at.path(seed(at.place.team)))


@job(TAKE_PART)
def keep_position(at: Setting) -> Scene:
    name = at.lake.unique("consumer")
    return Scene((name, at.lake.position), lambda: name in str(list(at.lake.grpc.stream("ListConsumers"))))


@job(CHANGE, *EVERYWHERE)
def write(at: Setting) -> Scene:
    branch, path = at.place.ref("staging"), at.path(at.lake.unique("written"))
    return Scene((branch, path, "text"), lambda: at.lake.has(branch, path))


@job(CHANGE, *EVERYWHERE)
def write_dataset(at: Setting) -> Scene:
    branch, folder = at.place.ref("staging"), at.path(at.lake.unique("dataset"))
    return Scene((branch, folder), lambda: at.lake.has(branch, f"{folder}/part-0.parquet"))


@job(CHANGE, *EVERYWHERE)
def delete(at: Setting) -> Scene:
    path = at.lake.stage(branch := at.place.ref("staging"), at.area, at.place.team)
    return Scene((branch, path), lambda: not at.lake.has(branch, path))


@job(CHANGE, *EVERYWHERE, method="copy")
def copy_into_own_folder(at: Setting) -> Scene:
    branch, target = at.place.ref("staging"), at.area.path(INSIDE.team, at.lake.unique("copied"))
    return Scene((branch, at.path(seed(at.place.team)), target), lambda: at.lake.has(branch, target))


@job(CHANGE, *EVERYWHERE, method="move")
def move_into_own_folder(at: Setting) -> Scene:
    branch, target = at.place.ref("staging"), at.area.path(INSIDE.team, at.lake.unique("moved"))
    return Scene((branch, at.lake.stage(branch, at.area, at.place.team), target), lambda: at.lake.has(branch, target))


@job(CHANGE, OTHER_PATH, method="move")
def move_out_of_own_folder(at: Setting) -> Scene:
    branch, target = at.place.ref("staging"), at.path(at.lake.unique("moved"))
    return Scene((branch, at.lake.stage(branch, at.area, INSIDE.team), target), lambda: at.lake.has(branch, target))


# Commits and refs


@job(CHANGE, INSIDE, OTHER_REF)
def commit(at: Setting) -> Scene:
    path = at.lake.stage(branch := at.new_branch(), FILES, at.place.team)
    return Scene((branch,), lambda: at.lake.has(f"{branch}@", path))


@job(WORK_WITH_REFS, *EVERYWHERE)
def revert(at: Setting) -> Scene:
    commit = at.lake.added[at.place.team]
    branch = at.new_branch(commit)
    return Scene((branch, commit), lambda: not at.lake.has(branch, at.path("new")))


@job(WORK_WITH_REFS, INSIDE, OTHER_REF)
def create_branch(at: Setting) -> Scene:
    name = at.new_ref()
    return Scene((name, INSIDE.ref("0")), lambda: at.lake.head(name))


@job(WORK_WITH_REFS, *EVERYWHERE)
def merge(at: Setting) -> Scene:
    branch = at.new_branch()
    return Scene((at.source, branch), lambda: at.lake.has(branch, at.path("new")))


@job(WORK_WITH_REFS, *EVERYWHERE)
def merge_what_was_seen(at: Setting) -> Scene:
    branch = at.new_branch()
    return Scene((at.source, branch, at.lake.added[at.place.team]), lambda: at.lake.has(branch, at.path("new")))


@job(WORK_WITH_REFS, INSIDE, OTHER_PATH)
def merge_keeping_destination(at: Setting) -> Scene:
    """No path changes, but the source's change is dropped and counts as merged."""
    before = at.lake.rival[at.place.team]
    branch = at.new_branch(before)
    return Scene((at.source, branch), lambda: at.lake.head(branch) != before)


@job(WORK_WITH_REFS, method="merge", has_own_branch=True)
def update_own_branch(at: Setting) -> Scene:
    branch = at.own_branch()
    return Scene(("main", branch), lambda: at.lake.has(branch, FILES.path(OTHER_PATH.team, "news")))


@job(WORK_WITH_REFS, OTHER_PATH, method="merge")
def update_shared_branch(at: Setting) -> Scene:
    branch = at.new_branch()
    return Scene(("main", branch), lambda: at.lake.has(branch, at.path("news")))


@job(WORK_WITH_REFS, *EVERYWHERE)
def transact(at: Setting) -> Scene:
    branch, path = at.new_branch(), at.path("transacted")
    return Scene((branch, path), lambda: at.lake.has(f"{branch}@", path))


@job(WORK_WITH_REFS, method="delete_branch", has_own_branch=True)
def delete_own_branch_with_changes(at: Setting) -> Scene:
    at.lake.stage(branch := at.own_branch(), FILES, at.place.team)
    return Scene((branch,), lambda: not at.lake.head(branch))


@job(DISCARD_ANY_CHANGE, method="delete_branch", has_own_branch=True)
def delete_own_branch_with_changes_of_others(at: Setting) -> Scene:
    at.lake.stage(branch := at.own_branch(), FILES, OTHER_PATH.team)
    return Scene((branch,), lambda: not at.lake.head(branch))


@job(DELETE_ANY_BRANCH, INSIDE, OTHER_PATH, method="delete_branch")
def delete_branch_with_changes(at: Setting) -> Scene:
    at.lake.stage(branch := at.new_branch(), FILES, at.place.team)
    return Scene((branch,), lambda: not at.lake.head(branch))


@job(DELETE_ANY_BRANCH, *EVERYWHERE, method="delete_branch")
def delete_unmerged_branch(at: Setting) -> Scene:
    branch = at.new_branch(at.lake.added[at.place.team])
    return Scene((branch,), lambda: not at.lake.head(branch))


@job(MAINTAIN, method="delete_branch")
def delete_protected_branch(at: Setting) -> Scene:
    branch = at.lake.branch(at.lake.unique(PROTECTED.removesuffix("*")))
    return Scene((branch,), lambda: not at.lake.head(branch))


@job(WORK_WITH_REFS, INSIDE, OTHER_REF)
def create_tag(at: Setting) -> Scene:
    name = at.new_ref()
    return Scene((name, INSIDE.ref("0")), lambda: at.lake.head(name))


@job(MAINTAIN)
def delete_tag(at: Setting) -> Scene:
    name = at.lake.call("CreateTag", name=at.new_ref(), reference=at.lake.base).name
    return Scene((name,), lambda: not at.lake.head(name))


# Pull requests


@job(WORK_WITH_REFS)
def open_pull_request(at: Setting) -> Scene:
    branch = at.new_branch()
    return Scene((at.source, branch), lambda: branch in str(at.lake.call("ListPullRequests", page_size=1)))


@job(TAKE_PART)
def comment(at: Setting) -> Scene:
    pull, text = at.new_pull_request(), at.lake.unique("remark")
    return Scene((pull, text), lambda: text in at.lake.browser.open("pull", id=pull).text)


@job(TAKE_PART, *EVERYWHERE)
def approve(at: Setting) -> Scene:
    pull = at.new_pull_request()
    return Scene((pull,), lambda: at.lake.call("ListApprovals", id=pull).approvals)


@job(WORK_WITH_REFS, INSIDE, OTHER_PATH)
def close_pull_request(at: Setting) -> Scene:
    pull = at.new_pull_request()
    return Scene((pull,), lambda: at.lake.call("GetPullRequest", id=pull).status == CLOSED)


@job(WORK_WITH_REFS, *EVERYWHERE)
def merge_pull_request(at: Setting) -> Scene:
    pull = at.new_pull_request()
    return Scene((pull,), lambda: at.lake.call("GetPullRequest", id=pull).status == MERGED)


# Administration


@job(MAINTAIN)
def protect(at: Setting) -> Scene:
    pattern = at.lake.unique("release")
    return Scene(([PROTECTED, pattern],), lambda: pattern in at.lake.call("GetBranchProtection").patterns)


@job(ADMINISTER)
def grant(at: Setting) -> Scene:
    path = at.lake.unique("granted") + "/"
    return Scene(("guest", path), lambda: path in str(at.lake.call("GetAccess", subject={"user": "guest"})))


@job(ADMINISTER)
def read_audit(at: Setting) -> Scene:
    return Scene(("CreateRepository",), shows="repository.create_repository")


@job(MANAGE_INSTALLATION)
def create_user(at: Setting) -> Scene:
    name = at.lake.unique("created")
    return Scene((name,), lambda: at.lake.find("GetUser", name=name))
