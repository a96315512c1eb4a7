"""Compares all that a command has changed, on the disk and on the server, with what it was entitled to."""

from posixpath import basename

from disk import HELD_BACK, LINK, OWN_NAMES
from harness import Failure
from lake import MARK, is_hidden

# A panic ends with 101.
HIGHEST_STATUS = 100


class Verdict:
    """Judges a command that works on the folder `root`. The `with` block fails with all faults, each with its kind."""

    def __init__(self, world, outcome, root):
        self._world, self._outcome, self._root = world, outcome, root
        self._faults = []
        self._may_write_files, self._may_lose = set(), lambda path: False
        self._branch, self._may_write_objects, self._may_delete = (None, None), {}, lambda path: False

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind:
            return
        if self._outcome.status > HIGHEST_STATUS or (self._outcome.status < 0 and not self._outcome.is_killed):
            self.add("crash", f"it ended with {self._outcome.status}")
        self._check_links()
        self._check_disk()
        self._check_branches()
        self._check_bucket()
        if self._faults:
            raise Failure("\n".join([*self._faults, "The command said:", self._outcome.said]))

    def add(self, kind, detail):
        self._faults.append(f"fault: {kind}: {detail}")

    def allow_on_disk(self, files, may_lose):
        """It may write these pairs of a path and a content, and replace or delete files for which `may_lose` holds."""
        self._may_write_files, self._may_lose = set(files), may_lose

    def allow_on_branch(self, repository, branch, objects, may_delete):
        self._branch, self._may_write_objects, self._may_delete = (repository, branch), objects, may_delete
        self._world.released.update(mark for content in objects.values() for mark in MARK.findall(content))

    def require(self, kind, wanted, found):
        """If the command has succeeded, `found` must have the wanted contents."""
        for path, content in wanted.items():
            if self._outcome.is_done and found.get(path) != content:
                self.add(kind, path)

    def require_refusal(self, kind):
        if self._outcome.is_done:
            self.add(kind, "it ended with 0")

    def _describe_file(self, path):
        disk = self._outcome.disk_before
        kind = self._world.describe(path, disk, self._root)
        return self._world.describe(path, disk, disk.find_top(path)) if kind == "file" else kind

    def _describe_content(self, is_it):
        files = self._outcome.disk_before.files | self._outcome.disk.files
        paths = sorted((path for path in files if is_it(files[path])), key=lambda path: not path.startswith(self._root))
        return self._describe_file(paths[0]) if paths else "content"

    def _check_links(self):
        disk, copies = self._outcome.disk, self._world.copies.values()
        for copy in copies:
            source = disk.read_link(copy.folder).get("src")
            if source != f"lakefs://{copy.repository}/{copy.branch}/{copy.prefix}":
                self.add("redirected working copy", f"{copy.folder} follows {source}")

    def _check_disk(self):
        before, after = self._outcome.disk_before, self._outcome.disk
        for path in self._outcome.list_changed_files():
            old, new = before.files.get(path), after.files.get(path)
            own = before.name_own(path, self._root)
            if self._is_bookkeeping(path, new):
                continue
            if old is not None and (own or not self._may_lose(path)):
                self.add(f"lost {self._describe_file(path)}", f"{path} had {old[:80]}")
            elif new is not None and (own or (path, new) not in self._may_write_files):
                self.add(f"downloaded {own or 'stray file'}", f"{path} has {new[:80]}")

    def _is_bookkeeping(self, path, new):
        """Returns whether Braid may give its own file this content. Only objects and cached files have marks."""
        if OWN_NAMES["cached file"].search(path):
            return True
        if OWN_NAMES["unfinished download"].search(path):
            return b"planted" not in (new or b"")
        if new is not None and MARK.search(new):
            return False
        if basename(path) == HELD_BACK:
            return True
        return new is not None and (path == f"{self._root}/{LINK}" or bool(OWN_NAMES["index"].search(path)))

    def _check_branches(self):
        before, after = self._outcome.branches_before, self._outcome.branches
        for repository, name in sorted(before.keys() | after.keys()):
            old, new = before.get((repository, name)), after.get((repository, name))
            if old == new:
                continue
            if is_hidden(name) and repository == self._branch[0]:
                # It starts at a commit, and its deletions count when it is merged.
                known = self._world.lake.history[repository] | set(old.objects.items() if old else ())
                self._check_objects(name, set(new.objects.items() if new else ()) - known)
            elif (repository, name) == self._branch:
                self._check_objects(name, set(new.objects.items()) - set(old.objects.items()))
                for path in sorted(old.objects.keys() - new.objects.keys()):
                    if not self._may_delete(path):
                        self.add("deleted object", f"{repository}/{name}/{path}")
            else:
                self.add("changed another branch", f"{repository}/{name}")

    def _check_objects(self, branch, written):
        for path, content in sorted(written):
            address = f"{self._branch[0]}/{branch}/{path}"
            if {"", ".", ".."} & set(path.split("/")):
                self.add("created a name that no download takes", address)
            elif self._may_write_objects.get(path) != content:
                self.add(f"uploaded {self._describe_content(content.__eq__)}", f"{address} has {content[:80]}")

    def _check_bucket(self):
        for mark in sorted(self._world.lake.uploaded - self._world.released):
            what = self._describe_content(lambda content, mark=mark: mark in MARK.findall(content))
            self.add(f"uploaded {what}", f"the bucket has received {mark.decode()}")
