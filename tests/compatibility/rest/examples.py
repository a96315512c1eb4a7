"""For each operation with fields, a request, and another value for each field. None leaves the field out.

Each function prepares a new scene, in which the other values matter.
"""

from dataclasses import dataclass

from description import OPERATIONS, Request, ask
from scene import compute_md5, locate

PAST = 1_500_000_000
MAIN = (ask("listObjects", "main"), ask("getCommit", "main"))
NO_TREE = "0" * 64

# The operations with fields that Braid refuses whatever these are, with the status.
REFUSED_OPERATIONS = {"setup": 409, "setupCommPrefs": 409} | dict.fromkeys(
    [
        "CreateCommitRecord",
        "createSymlinkFile",
        "createUserExternalPrincipal",
        "deleteUserExternalPrincipal",
        "externalPrincipalLogin",
        "getExternalPrincipal",
        "listUserExternalPrincipals",
        "prepareGarbageCollectionCommitsStatus",
        "prepareGarbageCollectionUncommitted",
        "setGroupACL",
        "stsLogin",
    ],
    501,
)


@dataclass(frozen=True)
class Refused:
    """A value that gets this status, and changes nothing."""

    value: object
    status: int = 400


@dataclass(frozen=True)
class Unneeded:
    """A value that has no effect, as the manual says in this area of its table."""

    value: object
    area: str = "fields without effect"


@dataclass(frozen=True)
class Instead:
    """A value that matters only in another request."""

    request: Request
    value: object


@dataclass(frozen=True)
class Example:
    request: Request
    others: dict
    # The requests that read what it has changed.
    shown_by: tuple = MAIN
    # Its status, if it fails.
    status: int | None = None


EXAMPLES = {}


def example(*operations):
    """Registers a function, which gets a scene and the operation."""

    def register(function):
        for operation in operations:
            EXAMPLES[operation] = lambda scene, operation=operation: function(scene, operation)
        return function

    return register


def is_about_users(operation):
    return OPERATIONS[operation].route.startswith("/auth/")


def read(request, **others):
    return Example(request, others, ())


def make_page(first, second):
    return {"prefix": second, "after": first, "amount": 1}


def fill(s):
    s.create()
    return s.commit("main", "a", "d/1")


def fork(s):
    """Gives `main` and `dev` a commit each."""
    fill(s)
    s.call("createBranch", name="dev", source="main")
    s.commit("main", "b")
    s.commit("dev", "c")


# Users


def make_policy(name):
    return {"id": name, "statement": [{"effect": "allow", "action": ["fs:ReadObject"], "resource": "*"}]}


@example("listUsers", "listGroups", "listPolicies")
@example("listGroupMembers", "listUserGroups", "listUserPolicies", "listGroupPolicies")
def list_subjects(s, operation):
    first, second, _ = names = [f"{s.name}-{letter}" for letter in "abc"]
    for name in names:
        s.call("createUser", id=name)
        s.call("createGroup", id=name)
        s.call("createPolicy", **make_policy(name))
        s.call("attachPolicyToGroup", first, name)
        s.call("addGroupMembership", first, name)
    s.call("addGroupMembership", second, first)
    s.call("attachPolicyToUser", first, first)
    s.call("attachPolicyToUser", first, second)
    effective = {"effective": True} if operation == "listUserPolicies" else {}
    return read(ask(operation, first, prefix=s.name), **make_page(first, second), **effective)


@example("listUserCredentials")
def list_keys(s, operation):
    s.call("createUser", id=s.name)
    s.call("createCredentials", s.name)
    s.call("createCredentials", s.name)
    s.call(operation, s.name)
    return read(ask(operation, s.name), **make_page(s.pick("results", 0, "access_key_id"), "none"))


@example("login")
def log_in(s, operation):
    s.call("createUser", id=s.name)
    s.call("createCredentials", s.name)
    key = {name: s.pick(name) for name in ("access_key_id", "secret_access_key")}
    return read(ask(operation, **key), **dict.fromkeys(key, Refused("A" * 20, 401)))


@example("createUser")
def create_user(s, operation):
    others = {"id": f"{s.name}-b", "invite_user": Refused(True, 501)}
    return Example(ask(operation, id=s.name), others, (ask("listUsers", prefix=s.name),))


@example("createGroup")
def create_group(s, operation):
    others = {"id": f"{s.name}-b", "description": "text"}
    return Example(ask(operation, id=s.name), others, (ask("listGroups", prefix=s.name),))


@example("createPolicy", "updatePolicy")
def write_policy(s, operation):
    others = {"id": f"{s.name}-b", "creation_date": Unneeded(PAST), "statement.effect": "deny"}
    others |= {"statement.resource": "arn:lakefs:fs:::repository/a/object/*", "statement.action": ["fs:WriteObject"]}
    others |= {"statement.condition": {"IpAddress": {"SourceIp": ["192.0.2.0/24"]}}}
    if operation == "updatePolicy":
        s.call("createPolicy", **make_policy(s.name))
        others["id"] = Refused(others["id"])
    return Example(ask(operation, s.name, **make_policy(s.name)), others, (ask("listPolicies", prefix=s.name),))


@example("postStatsEvents")
def post_statistics(s, operation):
    others = {"events.class": "other", "events.name": "other", "events.count": 2}
    request = ask(operation, events=[{"class": "cli", "name": "run", "count": 1}])
    return read(request, **{field: Unneeded(value, "statistics") for field, value in others.items()})


# Repositories and their settings


@example("listRepositories")
def list_repositories(s, operation):
    for suffix in "ab":
        namespace = s.locate(f"-{suffix}")
        s.call("createRepository", name=f"{s.name}-{suffix}", storage_namespace=namespace)
    return read(ask(operation, prefix=s.name), **make_page(f"{s.name}-a", f"{s.name}-b"), search="-b")


@example("createRepository")
def create_repository(s, operation):
    others = {"name": f"{s.name}-b", "storage_namespace": s.locate("-b"), "storage_id": Refused("other")}
    others |= {"default_branch": "trunk", "sample_data": True, "read_only": True}
    others |= {"bare": Unneeded(True, "bare repositories")}
    request = ask(operation, name=s.name, storage_namespace=s.locate())
    return Example(request, others, (ask("getRepository"), ask("getCommit", "main")))


@example("deleteRepository")
def delete_repository(s, operation):
    s.create(read_only=True)
    return Example(ask(operation, force=True), {"force": Refused(False, 403)}, (ask("listBranches"),))


@example("setRepositoryMetadata", "deleteRepositoryMetadata")
def change_repository_metadata(s, operation):
    s.create()
    s.call("setRepositoryMetadata", metadata={"a": "1", "b": "1"})
    field, usual, other = ("metadata", {"a": "2"}, {"a": "3"}) if "set" in operation else ("keys", ["a"], ["b"])
    return Example(ask(operation, **{field: usual}), {field: other}, (ask("getRepositoryMetadata"),))


@example("setGCRules", "internalSetGarbageCollectionRules")
def set_retention(s, operation):
    s.create()
    request = ask(operation, default_retention_days=7, branches=[{"branch_id": "main", "retention_days": 9}])
    others = {"default_retention_days": 8, "branches.branch_id": "dev", "branches.retention_days": 10}
    return Example(request, others, (ask("getGCRules"),))


@example("setBranchProtectionRules", "internalCreateBranchProtectionRule", "internalDeleteBranchProtectionRule")
def protect(s, operation):
    s.create()
    s.call("setBranchProtectionRules", items=[{"pattern": "a"}, {"pattern": "b"}])
    shown_by = (ask("getBranchProtectionRules"),)
    if operation == "setBranchProtectionRules":
        others = {"items.pattern": "d", "If-Match": Refused("c3RhbGU=", 412)}
        return Example(ask(operation, items=[{"pattern": "c"}]), others, shown_by)
    usual, other = "cd" if "Create" in operation else "ab"
    return Example(ask(operation, pattern=usual), {"pattern": other}, shown_by)


@example("restoreRefs", "restoreSubmit")
def restore(s, operation):
    s.call("createTag", ref=fill(s), id="v1")
    trees = s.dump_and_empty()
    return Example(ask(operation, **trees), dict.fromkeys(trees, NO_TREE), ())


@example("dumpStatus", "restoreStatus")
def read_task(s, operation):
    fill(s)
    s.call("dumpSubmit") if operation == "dumpStatus" else s.call("restoreSubmit", **s.dump_and_empty())
    return read(ask(operation, task_id=s.pick("id")), task_id=Refused("none", 404))


# Refs and history


@example("listBranches")
def list_branches(s, operation):
    s.create()
    s.call("createBranch", name="dev", source="main")
    s.call("createBranch", name="hidden", source="main", hidden=True)
    return read(ask(operation), **make_page("dev", "main"), show_hidden=True)


@example("listTags")
def list_tags(s, operation):
    s.create()
    s.call("createTag", id="v1", ref="main")
    s.call("createTag", id="v2", ref="main")
    return read(ask(operation), **make_page("v1", "v2"))


@example("createBranch")
def create_branch(s, operation):
    fill(s)
    others = {"name": "other", "source": "main~1", "hidden": True}
    return Example(ask(operation, name="dev", source="main"), others, (ask("listBranches"),))


@example("createTag")
def create_tag(s, operation):
    fill(s)
    return Example(ask(operation, id="v1", ref="main"), {"id": "v2", "ref": "main~1"}, (ask("listTags"),))


@example("deleteBranch", "deleteTag")
def delete_ref(s, operation):
    s.create()
    s.call("createBranch", name="dev", source="main")
    s.call("createTag", id="v1", ref="main")
    return Example(ask(operation, "v1" if "Tag" in operation else "dev"), {}, (ask("listBranches"), ask("listTags")))


@example("resetBranch")
def reset(s, operation):
    s.create()
    s.put("main", "a")
    s.put("main", "b")
    return Example(ask(operation, "main", type="object", path="a"), {"type": "reset", "path": "b"})


@example("hardResetBranch")
def reset_hard(s, operation):
    fork(s)
    return Example(ask(operation, "main", ref="main~1"), {"ref": "dev"})


@example("commit")
def commit(s, operation):
    fill(s)
    tree = s.pick("meta_range_id")
    s.commit("main", "b")
    others = {"message": "other", "metadata": {"k": "v"}, "date": PAST, "source_metarange": tree}
    return Example(ask(operation, "main", message="m", allow_empty=True), others | {"allow_empty": Refused(None)})


@example("logCommits")
def read_log(s, operation):
    s.create()
    s.commit("main", "a")
    s.call("createBranch", name="dev", source="main")
    s.commit("dev", "d/1")
    s.call("mergeIntoBranch", "dev", "main")
    head = s.commit("main", "b")
    others = {"after": head, "amount": 1, "objects": ["a"], "prefixes": ["d/"], "limit": True, "first_parent": True}
    return read(ask(operation, "main", amount=3), **others, since="2100-01-01T00:00:00Z", stop_at=head)


@example("mergeIntoBranch")
def merge(s, operation):
    fill(s)
    s.call("createBranch", name="dev", source="main")
    s.commit("main", "b")
    s.commit("dev", "b")
    others = {"message": "other", "metadata": {"k": "v"}, "strategy": "dest-wins", "squash_merge": True}
    request = ask(operation, "dev", "main", strategy="source-wins")
    empty = {field: Instead(ask(operation, "main~1", "main"), True) for field in ("allow_empty", "force")}
    return Example(request, others | empty)


@example("revertBranch", "cherryPick")
def pick(s, operation):
    fork(s)
    s.call("createBranch", name="side", source="main~1")
    s.call("mergeIntoBranch", "dev", "main", message="merge")
    others = {"commit_overrides.message": "other", "commit_overrides.metadata": {"k": "v"}, "parent_number": 2}
    branch = "side" if operation == "cherryPick" else "main"
    if operation == "revertBranch":
        others["allow_empty"] = Instead(ask(operation, "side", ref="dev", parent_number=0), True)
    shown_by = (ask("listObjects", branch), ask("getCommit", branch), ask("getCommit", "side"))
    return Example(ask(operation, branch, ref="main", parent_number=1), others | {"ref": "main^1"}, shown_by)


@example("diffBranch", "diffRefs")
def diff(s, operation):
    fork(s)
    for path in ("x", "y/1"):
        s.put("dev", path)
    others = make_page("x", "y") | {"delimiter": "/"}
    if operation == "diffBranch":
        return read(ask(operation, "dev"), **others)
    s.commit("dev")
    return read(ask(operation, "main", "dev"), **others, type="two_dot", include_right_stats=True)


@example("getMetadataObject")
def read_tree(s, operation):
    fill(s)
    return read(ask(operation, "meta_range", s.pick("meta_range_id")), presign=True)


@example("listRepositoryRuns", "listRunHooks")
def list_runs(s, operation):
    s.create()
    s.add_hooks("main")
    first = s.commit("main", "a")
    s.call("createBranch", name="dev", source="main")
    s.commit("dev", "b")
    s.call("listRepositoryRuns", branch="dev")
    run = s.pick("results", 0, "run_id")
    if operation == "listRepositoryRuns":
        return read(ask(operation), after=run, amount=1, branch="dev", commit=first)
    s.call(operation, run)
    return read(ask(operation, run), after=s.pick("results", 0, "hook_run_id"), amount=1)


@example("createPullRequest", "updatePullRequest", "listPullRequests")
def change_pull(s, operation):
    fork(s)
    s.call("createBranch", name="side", source="main")
    fields = {"title": "t", "source_branch": "dev", "destination_branch": "main"}
    others = {"title": "other", "description": "text"}
    if operation == "createPullRequest":
        # Only Braid finds it by its number, and the random requests compare it with lakeFS's.
        others |= {"source_branch": "side", "destination_branch": "side"}
        return Example(ask(operation, **fields), others, (ask("getPullRequest", "1"),))
    s.call("createPullRequest", **fields)
    pull = s.pick("id")
    if operation == "updatePullRequest":
        return Example(ask(operation, pull, title="u"), others | {"status": "closed"}, (ask("getPullRequest", pull),))
    s.call("createPullRequest", **fields | {"source_branch": "side"})
    return read(ask(operation), **make_page(s.pick("id"), pull), status="closed")


# Objects


@example("getObject", "headObject", "statObject", "getUnderlyingProperties")
def read_object(s, operation):
    fill(s)
    others = {"path": Refused("none", 404), "Range": "bytes=1-2", "presign": True, "user_metadata": False}
    others |= {"If-None-Match": f'"{compute_md5("a on main")}"'}
    return read(ask(operation, "main", path="a"), **{field: others[field] for field in OPERATIONS[operation].fields})


@example("listObjects")
def list_objects(s, operation):
    fill(s)
    return read(ask(operation, "main"), **make_page("a", "d"), delimiter="/", presign=True, user_metadata=False)


@example("uploadObjectPreflight")
def check_upload(s, operation):
    s.create()
    return read(ask(operation, "main", path="a"), path=Refused("a" * 5000))


CONDITIONS = {"If-None-Match": Refused("*", 412), "If-Match": Refused('"0123"', 501)}


@example("uploadObject")
def upload(s, operation):
    fill(s)
    others = {"path": "b", "content": "other", "storageClass": Refused("GLACIER", 501)}
    return Example(ask(operation, "main", path="a", content="data"), others | CONDITIONS)


@example("getPhysicalAddress")
def get_address(s, operation):
    s.create()
    return read(ask(operation, "main", path="a"), path=Refused("a" * 5000), presign=True)


@example("linkPhysicalAddress")
def link_upload(s, operation):
    fill(s)
    others = {"path": Refused("b"), "checksum": Refused("0" * 32), "size_bytes": Refused(9), **CONDITIONS}
    others |= {"user_metadata": {"k": "v"}, "content_type": "text/csv", "mtime": PAST}
    others |= {"staging.presigned_url": Unneeded("http://unused.invalid/"), "staging.presigned_url_expiry": Unneeded(1)}
    others |= {"staging.physical_address": s.upload("main", "a", "else")["staging"]["physical_address"]}
    return Example(ask(operation, "main", **s.upload("main", "a", "data")), others)


@example("stageObject")
def link_outside(s, operation):
    s.create()
    key = "outside/one/a"
    fields = {"physical_address": locate(key), "checksum": compute_md5(key), "size_bytes": len(key), "mtime": PAST}
    others = {"path": "b", "physical_address": locate("outside/one/b"), "checksum": "own", "size_bytes": Refused(1)}
    others |= {"mtime": PAST + 1, "metadata": {"k": "v"}, "content_type": "text/csv"}
    return Example(ask(operation, "main", path="a", **fields), others)


@example("createPresignMultipartUpload")
def begin_parts(s, operation):
    s.create()
    return read(ask(operation, "main", path="a"), path=Refused("a" * 5000), parts=2)


@example("uploadPart", "uploadPartCopy", "completePresignMultipartUpload", "abortPresignMultipartUpload")
def use_parts(s, operation):
    fork(s) if operation == "uploadPartCopy" else s.create()
    upload, fields = s.begin_parts("main", "big", "data")
    others = {"path": Refused("other", 404), "physical_address": Refused(s.locate("/data/other"))}
    if operation == "uploadPartCopy":
        fields["copy_source"] = {"repository": s.name, "ref": "main", "path": "b"}
        others |= {"copy_source.repository": Refused("none", 404), "copy_source.ref": Refused("dev", 404)}
        others |= {"copy_source.path": "a", "copy_source.range": "bytes=1-2"}
    if operation == "completePresignMultipartUpload":
        fields["parts"] = [{"part_number": 1, "etag": compute_md5("data")}]
        others |= {"parts.part_number": Refused(2), "parts.etag": Refused("0" * 32)}
        others |= {"user_metadata": {"k": "v"}, "content_type": "text/csv"}
    return Example(ask(operation, "main", upload, "1", **fields), others)


@example("copyObject")
def copy(s, operation):
    s.create()
    for path, key in [("a", "outside/one/a"), ("b", "outside/one/b")]:
        fields = {"physical_address": locate(key), "checksum": compute_md5(key), "size_bytes": len(key)}
        s.call("stageObject", "main", path=path, **fields)
    others = {"dest_path": "d", "src_path": "b", "src_ref": Refused("main@", 404), "shallow": True}
    return Example(ask(operation, "main", dest_path="c", src_path="a"), others)


@example("deleteObject", "deleteObjects")
def delete(s, operation):
    fill(s)
    field, usual, other = ("path", "a", "d/1") if operation == "deleteObject" else ("paths", ["a"], ["d/1"])
    return Example(ask(operation, "main", **{field: usual}), {field: other, "no_tombstone": Unneeded(True)})


@example("updateObjectUserMetadata")
def set_metadata(s, operation):
    fill(s)
    return Example(ask(operation, "main", path="a", set={"k": "1"}), {"path": "d/1", "set": {"k": "2"}})


@example("importStart", "importStatus", "importCancel")
def import_objects(s, operation):
    s.create()
    place = {"type": "common_prefix", "path": locate("outside/one/"), "destination": "in/"}
    request = ask("importStart", "main", paths=[place], commit={"message": "m"})
    if operation != "importStart":
        s.send(request)
        return Example(ask(operation, "main", id=s.pick("id")), {"id": Refused("none", 404)}, (), status=409)
    file = request.change("paths.path", locate("outside/one/a")).change("paths.destination", "in")
    others = {
        "paths.type": Instead(file, "object"),
        "paths.path": locate("outside/two/"),
        "paths.destination": "other/",
    }
    others |= {"commit.message": "other", "commit.metadata": {"k": "v"}, "commit.date": Refused(PAST)}
    others |= {"commit.allow_empty": Instead(request.change("paths.path", locate("outside/none/")), True)}
    return Example(request, others | {"commit.force": Unneeded(True, "`force`")})
