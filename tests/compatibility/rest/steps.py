"""Random requests for the operations that both servers have. Each has all its fields, and `World` leaves some out."""

from description import OPERATIONS, ask
from scene import OUTSIDE, compute_md5, locate

BRANCHES = ["main", "dev", "dev-2"]
# No name is both a file and a directory. test_differences.py covers that.
PATHS = ["a", "b.csv", "d/1", "d/2", "d/e/1", "d-x", "e/ü +&.txt", "e/2"]
PREFIXES = ["d", "d/", "d/e/", "e/", "none"]
TYPES = ["text/csv", "application/json; charset=utf-8"]
PAST = 1_500_000_000
# The fields that usually get a request refused, which would hide the others.
RARE = {"If-Match", "storageClass", "commit.date", "source_metarange", "read_only", "bare", "sample_data", "shallow"}
# The optional fields that a request cannot do without.
KEPT = {
    ("uploadObject", "content"),
    ("linkPhysicalAddress", "staging.physical_address"),
    ("listRepositories", "prefix"),
}


class World:
    """One repository with its random past. `unused` has the fields that no successful request has had yet."""

    def __init__(self, scene, random, unused):
        self.scene, self.random, self.unused = scene, random, unused
        self.branches, self.tags, self.pulls = ["main"], [], []
        self._count, self._without_message = 0, set()

    def send(self, request):
        """Sends a request with a random part of its optional fields."""
        name = request.operation
        for field, is_required in OPERATIONS[name].fields.items():
            is_rare = field in RARE and name != "setBranchProtectionRules"
            chance = (0.06 if is_rare else 0.45) + 0.45 * ((name, field) in self.unused)
            if not is_required and request.get(field) is not None and self.random.random() > chance:
                request = request.change(field, None) if self._may_drop(name, field) else request
        answer, both = self.scene.send(request), self.scene.answers.values()
        # A field that lakeFS refuses too counts, if that is for the lack of a feature.
        if len(both) > 1 and any(one.ok or one.status == 501 for one in both):
            self.unused -= {(name, field) for field in request.list_used()}
        return answer

    def _may_drop(self, operation, field):
        """Equal commits of one second have one id, so all but one of each kind get a message of their own."""
        if field not in ("message", "commit_overrides", "commit_overrides.message"):
            return (operation, field) not in KEPT
        is_first = operation not in self._without_message
        self._without_message.add(operation)
        return is_first

    def choose(self, *values):
        return self.random.choice(values)

    def flip(self):
        return self.random.random() < 0.7

    def make_text(self, kind="text"):
        self._count += 1
        return f"{kind} {self._count}"

    def make_metadata(self):
        return {self.choose("Run", "owner", "a b"): self.make_text("ü") for _ in range(self.choose(0, 1, 2))}

    def choose_branch(self):
        return self.choose(*self.branches)

    def choose_ref(self):
        return self.choose(*self.branches, *self.tags) + self.choose("", "", "", "", "", "", "^0", "~1", "^")

    def choose_path(self, ref=None):
        """Returns any path, or usually one that the ref has."""
        listed = ref and self.scene.send(ask("listObjects", ref))
        paths = [one["path"] for one in listed.body["results"]] if listed and listed.ok else []
        return self.choose(*paths * 8, *PATHS)

    def choose_page(self, names):
        name = self.choose(*names)
        return {
            "prefix": name[: self.choose(1, 3)],
            "after": self.choose(*names),
            "amount": self.choose(-1, 1, 2, 1000),
        }

    def choose_paths_page(self):
        return self.choose_page(PATHS) | {"prefix": self.choose(*PREFIXES), "delimiter": self.choose("/", "/", "-")}

    def choose_conditions(self):
        return self.choose({"If-None-Match": "*"}, {"If-Match": '"0123"'})

    def clean_branch(self):
        """Returns a branch, usually without uncommitted changes."""
        branch = self.choose_branch()
        if self.random.random() < 0.9:
            self.scene.send(ask("commit", branch, message=self.make_text("commit")))
        return branch

    def resolve(self, ref, key="id"):
        return self.scene.pick(key) if self.scene.send(ask("getCommit", ref)).ok else None


STEPS = []


def step(weight=1):
    return lambda function: STEPS.extend([function] * weight) or function


def create_repository(w):
    """Begins a world, and returns whether it can go on."""
    fields = {"default_branch": w.choose("main", "trunk"), "storage_id": "", "sample_data": w.choose(True, False)}
    # lakeFS cannot add its samples to a read-only repository.
    fields |= {"read_only": not fields["sample_data"], "bare": w.flip()}
    w.send(ask("createRepository", name=w.scene.name, storage_namespace=w.scene.locate(), **fields))
    request = w.scene.sent[-1]
    w.branches = [request.get("default_branch") or "main"]
    return w.scene.is_compared and not request.get("bare") and not request.get("read_only")


def end_repository(w):
    if operation := w.choose("restoreRefs", "restoreSubmit", None):
        w.send(ask(operation, **w.scene.dump_and_empty(), force=w.flip()))
    else:
        w.send(ask("deleteRepository", force=w.flip()))


@step(6)
def upload(w):
    fields = {w.choose("data", "content"): w.make_text(), "Content-Type": w.choose(*TYPES), **w.choose_conditions()}
    fields |= w.choose({}, {"X-Lakefs-Meta-Run": w.make_text()})
    storage_class = w.choose("STANDARD", "STANDARD", "GLACIER")
    w.send(
        ask("uploadObject", w.choose_branch(), path=w.choose_path(), storageClass=storage_class, force=True, **fields)
    )


def choose_content(w):
    return {"content_type": w.choose(*TYPES), "mtime": PAST + w.choose(0, 1), "force": w.flip()}


@step(2)
def link_upload(w):
    branch = w.choose_branch()
    if not w.send(ask("getPhysicalAddress", branch, path=w.choose_path(), presign=w.flip())).ok:
        return
    link = w.scene.upload(branch, w.choose_path(), w.make_text(), presign=w.flip())
    link["staging"] |= {"presigned_url": "http://unused.invalid/", "presigned_url_expiry": PAST}
    fields = choose_content(w) | w.choose_conditions()
    w.send(ask("linkPhysicalAddress", branch, **link, user_metadata=w.make_metadata(), **fields))


@step()
def link_outside(w):
    key = w.choose(*OUTSIDE)
    fields = {"physical_address": locate(key), "checksum": compute_md5(key), "size_bytes": len(key)}
    fields |= choose_content(w) | {"metadata": w.make_metadata()}
    w.send(ask("stageObject", w.choose_branch(), path=w.choose_path(), **fields))


@step(2)
def upload_parts(w):
    branch, data = w.choose_branch(), w.make_text()
    if not w.send(ask("createPresignMultipartUpload", branch, path=w.choose_path(), parts=w.choose(0, 2))).ok:
        return
    upload, fields = w.scene.begin_parts(branch, w.choose_path(), data)
    w.send(ask("uploadPart", branch, upload, "2", **fields))
    etag, ref = compute_md5(data), w.choose_ref()
    if w.flip():
        source = {"repository": w.scene.name, "ref": ref, "path": w.choose_path(ref), "range": "bytes=0-1"}
        w.send(ask("uploadPartCopy", branch, upload, "1", copy_source=source, **fields))
        etag = w.scene.pick("ETag") if w.scene.all_succeeded else etag
    if w.random.random() < 0.2:
        w.send(ask("abortPresignMultipartUpload", branch, upload, **fields))
        return
    fields |= {"user_metadata": w.make_metadata(), "content_type": w.choose(*TYPES)}
    w.send(ask("completePresignMultipartUpload", branch, upload, parts=[{"part_number": 1, "etag": etag}], **fields))


@step(2)
def copy(w):
    ref = w.choose_ref()
    fields = {"src_path": w.choose_path(ref), "src_ref": ref, "shallow": w.flip(), "force": w.flip()}
    w.send(ask("copyObject", w.choose_branch(), dest_path=w.choose_path(), **fields))


@step(2)
def delete(w):
    branch, fields = w.choose_branch(), {"force": w.flip(), "no_tombstone": w.flip()}
    if w.flip():
        w.send(ask("deleteObject", branch, path=w.choose_path(branch), **fields))
    else:
        w.send(ask("deleteObjects", branch, paths=[w.choose_path(branch), w.choose_path()], **fields))


@step()
def set_metadata(w):
    branch = w.choose_branch()
    w.send(ask("updateObjectUserMetadata", branch, path=w.choose_path(branch), set=w.make_metadata()))


@step()
def import_objects(w):
    folder = {"type": "common_prefix", "path": locate(w.choose("outside/one/", "outside/")), "destination": "in/"}
    file = {"type": "object", "path": locate(w.choose(*OUTSIDE)), "destination": "imported"}
    commit = {"message": w.make_text("import"), "metadata": w.make_metadata(), "date": PAST}
    commit |= {"allow_empty": w.flip(), "force": w.flip()}
    paths = w.choose([folder], [file], [folder, file])
    w.send(ask("importStart", w.clean_branch(), paths=paths, commit=commit, force=w.flip()))


@step(3)
def read_object(w):
    ref = w.choose_ref()
    path, part = w.choose_path(ref), w.choose("bytes=0-2", "bytes=2-", "bytes=-3", "bytes=1-999", "bytes=999-")
    found = w.send(ask("statObject", ref, path=path, user_metadata=w.flip(), presign=w.flip()))
    tag = w.choose("0123", found.body["checksum"]) if found.ok else "0123"
    w.send(ask("getObject", ref, path=path, presign=not w.flip(), **{"Range": part, "If-None-Match": f'"{tag}"'}))
    w.send(ask("headObject", ref, path=path, Range=part))
    w.send(ask("getUnderlyingProperties", ref, path=path))


@step(2)
def list_objects(w):
    w.send(ask("listObjects", w.choose_ref(), user_metadata=w.flip(), presign=w.flip(), **w.choose_paths_page()))
    w.send(ask("uploadObjectPreflight", w.choose_branch(), path=w.choose_path()))


@step(3)
def diff(w):
    w.send(ask("diffBranch", w.choose_branch(), **w.choose_paths_page()))
    fields = {"type": w.choose("two_dot", "three_dot"), "include_right_stats": w.flip(), **w.choose_paths_page()}
    w.send(ask("diffRefs", w.choose_ref(), w.choose_ref(), **fields))


@step(4)
def commit(w):
    tree = w.resolve(w.choose_ref(), "meta_range_id")
    fields = {"metadata": w.make_metadata(), "date": PAST + w.choose(0, 100), "allow_empty": w.flip(), "force": True}
    fields |= {"source_metarange": tree} if tree and all(tree.values()) else {}
    w.send(ask("commit", w.choose_branch(), message=w.make_text("commit"), **fields))


@step(3)
def read_log(w):
    ref = w.choose_ref()
    fields = {"amount": w.choose(1, 2, 100), "limit": w.flip(), "first_parent": w.flip()}
    fields |= {"objects": [w.choose_path(), w.choose_path()], "prefixes": [w.choose(*PREFIXES)]}
    fields |= {"since": w.choose("2017-07-14T02:41:00Z", "2020-01-01T00:00:00+02:00")}
    fields |= {"after": w.resolve(f"{ref}~{w.choose(0, 1)}"), "stop_at": w.resolve(f"{ref}~{w.choose(2, 3)}")}
    w.send(ask("logCommits", ref, **{name: value for name, value in fields.items() if value is not None}))


@step(4)
def merge(w):
    source, destination = w.choose(w.clean_branch(), w.choose_ref()), w.clean_branch()
    source = w.choose_ref() if source == destination else source
    w.send(ask("findMergeBase", source, destination))
    fields = {"message": w.make_text("merge"), "metadata": w.make_metadata(), "squash_merge": w.flip()}
    fields |= {"strategy": w.choose("source-wins", "dest-wins"), "force": w.flip(), "allow_empty": w.flip()}
    w.send(ask("mergeIntoBranch", source, destination, **fields))


def choose_pick(w, kind):
    overrides = {"message": w.make_text(kind), "metadata": w.make_metadata()}
    return {"commit_overrides": overrides, "parent_number": w.choose(0, 1, 1, 1, 1, 1, 2), "force": w.flip()}


@step(2)
def revert(w):
    branch = w.clean_branch()
    ref = branch + w.choose("", "", "~1")
    w.send(ask("revertBranch", branch, ref=ref, allow_empty=w.flip(), **choose_pick(w, "revert")))


@step(2)
def cherry_pick(w):
    w.send(ask("cherryPick", w.clean_branch(), ref=w.choose_ref(), **choose_pick(w, "pick")))


@step(2)
def reset(w):
    branch, kind = w.choose_branch(), w.choose("object", "common_prefix", "reset", "hard")
    if kind == "hard":
        w.send(ask("hardResetBranch", w.clean_branch(), ref=w.choose_ref(), force=w.flip()))
    else:
        path = w.choose_path(branch) if kind == "object" else w.choose(*PREFIXES)
        w.send(ask("resetBranch", branch, type=kind, path=path, force=w.flip()))


@step(2)
def change_branches(w):
    name = w.choose(*BRANCHES)
    if name in w.branches and w.flip():
        if w.send(ask("deleteBranch", name, force=w.flip())).ok:
            w.branches.remove(name)
    elif w.send(ask("createBranch", name=name, source=w.choose_ref(), hidden=w.flip(), force=w.flip())).ok:
        w.branches.append(name)
    w.send(ask("listBranches", show_hidden=w.flip(), **w.choose_page(BRANCHES)))
    w.send(ask("getBranch", name))


@step(2)
def change_tags(w):
    name = w.choose("v1", "v1.1")
    if w.send(ask("createTag", id=name, ref=w.choose_ref(), force=w.flip())).ok:
        w.tags.append(name)
    if not w.flip() and w.send(ask("deleteTag", name, force=w.flip())).ok:
        w.tags.remove(name)
    w.send(ask("listTags", **w.choose_page(["v1", "v1.1"])))
    w.send(ask("getTag", name))


@step(2)
def change_pulls(w):
    texts = {"title": w.make_text("title"), "description": w.make_text()}
    if not w.pulls or not w.flip():
        source, destination = w.choose_branch(), w.choose_branch()
        if w.send(ask("createPullRequest", source_branch=source, destination_branch=destination, **texts)).ok:
            w.pulls.append(w.scene.pick("id"))
    if not w.pulls:
        return
    pull = w.choose(*w.pulls)
    if w.flip():
        w.send(ask("updatePullRequest", pull, status=w.choose("open", "closed"), **texts))
    elif w.send(ask("mergePullRequest", pull)).ok:
        w.pulls.remove(pull)
    w.send(ask("getPullRequest", pull))
    page = {"prefix": w.choose(pull, "none"), "after": pull, "amount": w.choose(1, 100)}
    w.send(ask("listPullRequests", status=w.choose("open", "closed", "all"), **page))


@step()
def change_settings(w):
    # lakeFS crashes in an import if the metadata was set and is empty.
    w.send(ask("setRepositoryMetadata", metadata=w.make_metadata() | {"kept": "1"}))
    w.send(ask("deleteRepositoryMetadata", keys=[w.choose("Run", "owner")]))
    w.send(ask("getRepositoryMetadata"))
    rules = {"default_retention_days": w.choose(1, 7), "branches": [{"branch_id": "dev", "retention_days": 3}]}
    w.send(ask(w.choose("setGCRules", "internalSetGarbageCollectionRules"), **rules))
    w.send(ask(w.choose("getGCRules", "internalGetGarbageCollectionRules", "deleteGCRules")))


@step()
def protect(w):
    """lakeFS applies rules some seconds late, so they match no branch."""
    w.scene.call("internalCreateBranchProtectionRule", pattern="frozen")
    w.scene.call("getBranchProtectionRules")
    known, rule = w.scene.pick("revision"), {"pattern": w.choose("stable", "release-*")}
    revision = known if w.flip() else "c3RhbGU="
    w.send(ask("setBranchProtectionRules", items=w.choose([], [rule]), **{"If-Match": revision}))
    w.send(ask(w.choose("internalCreateBranchProtectionRule", "internalDeleteBranchProtectionRule"), **rule))


@step(2)
def read_runs(w):
    """lakeFS remembers for some seconds that a branch has no hooks, so they get a new one."""
    branch = w.make_text("hooks").replace(" ", "-")
    w.scene.call("createBranch", name=branch, source=w.choose_branch(), hidden=True)
    w.scene.add_hooks(branch)
    w.scene.commit(branch)
    w.scene.call("listRepositoryRuns", branch=branch)
    run = w.scene.pick("results", 0, "run_id")
    w.scene.call("getRun", run)
    w.scene.call("listRunHooks", run)
    w.send(ask("listRunHooks", run, after=w.scene.pick("results", 0, "hook_run_id"), amount=1))
    w.send(ask("listRepositoryRuns", after=run, amount=w.choose(1, 5), branch=branch, commit=w.resolve(branch)))


@step()
def read_trees(w):
    tree = w.resolve(w.choose_branch(), "meta_range_id")
    if all(tree.values()):
        w.send(ask("getMetadataObject", "meta_range", tree, presign=w.flip()))
        w.send(ask(w.choose("getMetaRange", "getRange"), tree))


@step()
def list_repositories(w):
    """Other tests leave repositories on only one server, so each request is limited to this one."""
    page = {"after": w.choose("", w.scene.name), "amount": 1, "search": w.choose(w.scene.name[4:], "none")}
    w.send(ask("listRepositories", prefix=w.scene.name, **page))
