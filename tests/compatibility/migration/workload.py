"""Seeded random changes of a repository in lakeFS."""

import itertools

from harness import BUCKET, wait_until

PATHS = [
    *(f"data/part-{number}.csv" for number in range(8)),
    "data",
    "folder/",
    "a b/c+d&e=f?g#h%20.txt",
    "żółć/日本語/🙂",
    "two//slashes",
    "/leading",
    "dots/../up",
    "trailing ",
    "quote\"'<>\\",
    "tab\tand\nline",
    "long/" + "x" * 700,
]
CONTENT_TYPES = ["application/octet-stream", "text/csv", "application/json; charset=utf-8"]
METADATA = [{}, {}, {"Owner": "ada"}, {"a": "1", "Mixed-Case": "two words"}]
REFUSAL = "the guard says no"
GUARD = f'if action.commit.metadata["refuse"] then error("{REFUSAL}") end'


class Workload:
    """Changes one repository. A hook refuses each commit that has the metadata `refuse`."""

    def __init__(self, repository, bucket, random):
        self.repository, self.bucket, self.random = repository, bucket, random
        self.default = repository.get("")["default_branch"]
        self.branches, self.tags, self.commits = [self.default], [], []
        self.numbers = itertools.count()
        repository.add_action(self.default, "pre-commit", "lua", script=GUARD)
        self.commits.append(repository.commit(self.default))

    def run(self, steps):
        """Takes each kind of step once, and then random ones."""
        weights = {
            self.put: 10,
            self.commit: 6,
            self.create_branch: 2,
            self.overwrite: 3,
            self.delete: 3,
            self.refused_commit: 2,
            self.hidden_branch: 1,
            self.tag: 1,
            self.merge: 2,
            self.import_objects: 0.3,
            self.copy: 1,
            self.edit_metadata: 1,
            self.delete_branch: 1,
            self.delete_tag: 0.3,
            self.reset: 0.5,
            self.pull_request: 1,
            self.repository_metadata: 0.5,
        }
        for step in [*weights, *self.random.choices(list(weights), list(weights.values()), k=steps)]:
            step(self.random.choice(self.branches))
        for step in (self.overwrite, self.delete, self.refused_commit, self.put):
            step(self.random.choice(self.branches))

    def name(self, kind):
        return f"{kind}-{next(self.numbers)}"

    def existing(self, branch):
        """Returns an object of the branch, other than the action file."""
        found = [found for found in self.repository.all(f"refs/{branch}/objects/ls") if found["path"] in PATHS]
        if not found:
            self.put(branch)
            return self.existing(branch)
        return self.random.choice(found)

    def put(self, branch):
        data = self.random.randbytes(self.random.choice([0, 20, 20, 3000]))
        # A rewrite that changes nothing is not in lakeFS's diff, so its later time stays behind.
        metadata = self.random.choice(METADATA) if data else {"empty": self.name("object")}
        self.repository.put(branch, self.random.choice(PATHS), data, self.random.choice(CONTENT_TYPES), metadata)

    def overwrite(self, branch):
        """Changes only the content, so that the diff looks the same as before."""
        found = self.existing(branch)
        data = self.random.randbytes(found["size_bytes"] or 20)
        self.repository.put(branch, found["path"], data, found["content_type"])

    def delete(self, branch):
        self.repository.delete(branch, self.existing(branch)["path"])

    def copy(self, branch):
        body = {"src_path": self.existing(branch)["path"]}
        self.repository.call("POST", f"branches/{branch}/objects/copy", body, dest_path=self.name("copies/copy"))

    def edit_metadata(self, branch):
        route, body = f"branches/{branch}/objects/stat/user_metadata", {"set": {"edited": self.name("é")}}
        self.repository.call("PUT", route, body, path=self.existing(branch)["path"])

    def commit(self, branch):
        self.repository.put(branch, "version", self.name("version").encode())
        self.commits.append(self.repository.commit(branch, self.name("Änderung\n\nnumber"), job=self.name("job")))

    def refused_commit(self, branch):
        self.repository.put(branch, self.name("refused/file"))
        self.put(branch)
        assert self.repository.try_commit(branch, refuse="yes").status_code == 412

    def reset(self, branch):
        self.repository.call("PUT", f"branches/{branch}", {"type": "common_prefix", "path": "data/"})

    def create_branch(self, source, **fields):
        self.branches.append(self.name("branch"))
        self.repository.branch(self.branches[-1], source, **fields)
        return self.branches[-1]

    def hidden_branch(self, source):
        self.put(self.create_branch(source, hidden=True))

    def delete_branch(self, source):
        """Leaves a commit that no ref reaches."""
        branch = self.random.choice([*self.branches[1:], self.create_branch(source)])
        self.commit(branch)
        self.put(branch)
        self.repository.call("DELETE", f"branches/{branch}")
        self.branches.remove(branch)

    def tag(self, _):
        self.tags.append(self.name("v1.0"))
        self.repository.call("POST", "tags", {"id": self.tags[-1], "ref": self.random.choice(self.commits)})

    def delete_tag(self, branch):
        self.tag(branch)
        self.repository.call("DELETE", f"tags/{self.tags.pop(self.random.randrange(len(self.tags)))}")

    def side_of(self, branch):
        """Commits the branch, and returns a new one that is a commit ahead."""
        self.commit(branch)
        side = self.create_branch(branch)
        self.put(side)
        self.commit(side)
        return side

    def merge(self, branch):
        side = self.side_of(branch)
        self.commit(branch)
        body = {"strategy": "source-wins", "squash_merge": self.random.random() < 0.3}
        self.commits.append(self.repository.call("POST", f"refs/{side}/merge/{branch}", body).json()["reference"])

    def pull_request(self, branch, status=None):
        status = status or self.random.choice(["open", "closed", "merged"])
        body = {"title": self.name("Prüfung"), "description": "First line\n\n* second"}
        body |= {"source_branch": self.side_of(branch), "destination_branch": branch}
        pull = self.repository.call("POST", "pulls", body).json()["id"]
        if status == "closed":
            self.repository.call("PATCH", f"pulls/{pull}", {"status": "closed"})
        if status == "merged":
            self.repository.call("PUT", f"pulls/{pull}/merge")

    def import_objects(self, branch):
        self.commit(branch)
        folder = f"outside/{self.repository.name}/{self.name('batch')}/"
        for name in ("one.csv", "two words.csv"):
            self.bucket.put_object(Bucket=BUCKET, Key=folder + name, Body=self.random.randbytes(30))
        source = {"type": "common_prefix", "path": f"s3://{BUCKET}/{folder}", "destination": "imported/"}
        route, body = f"branches/{branch}/import", {"paths": [source], "commit": {"message": "import"}}
        job = self.repository.call("POST", route, body).json()["id"]
        wait_until("the import has ended", lambda: self.repository.get(route, id=job)["completed"])
        self.commits.append(self.repository.head(branch))
        staging = {"physical_address": f"s3://{BUCKET}/{folder}one.csv", "size_bytes": 30, "checksum": self.name("sum")}
        self.repository.call("PUT", f"branches/{branch}/objects", staging, path="linked.csv")

    def repository_metadata(self, _):
        self.repository.call("POST", "metadata", {"metadata": {self.random.choice("abc"): self.name("välue")}})
