"""The server of one seed, and what its REST API and its bucket show."""

import base64
import json
import re
from collections import defaultdict
from contextlib import ExitStack, closing
from dataclasses import dataclass
from urllib.parse import urlencode

from harness.bucket_proxy import BucketProxy
from harness.connection import S3, Connection
from kills import TRANSFER

# Each write has this once, with a number of its own.
MARK = re.compile(rb"write-\d+")


@dataclass(frozen=True)
class Branch:
    """`objects` has the content of each path, with uncommitted changes; `committed` has that of the head."""

    commit: str
    objects: dict
    committed: dict


def is_hidden(branch):
    """Returns whether a working copy has made this branch for its uploads."""
    return branch.startswith("working-copy-")


class Lake(ExitStack):
    def __init__(self, cluster):
        super().__init__()
        cluster.s3()
        # The marks of all that clients have sent to the bucket, even if it never became an object.
        self.uploaded = set()
        # The relay of the command that runs, if that is to be killed.
        self.relay = None
        bucket = self.enter_context(BucketProxy(cluster.s3_address, self._note_transfer))
        self.server = cluster.up("--s3-public-url", bucket.url)
        self.key = self.server.first_key()
        self._connection = self.enter_context(closing(Connection(self.server.http)))
        self._contents, self._trees = {}, {}
        # For each repository, the pairs of a path and a content that were ever committed.
        self.history = defaultdict(set)

    def _note_transfer(self, _, request):
        if self.relay is None or self.relay.survives(TRANSFER):
            self.uploaded.update(MARK.findall(request))
        return False

    def read_branches(self):
        """Returns all branches, by their repository and name."""
        return {
            (repository["id"], name): branch
            for repository in self._list("repositories")
            for name, branch in self._read_repository(repository["id"])
        }

    def read_commit(self, repository, commit):
        if (repository, commit) not in self._trees:
            self._trees[repository, commit] = self._read_objects(repository, commit)
        return self._trees[repository, commit]

    def change(self, repository, branch, objects):
        """Writes objects by the S3 API, deletes those whose content is None, and commits the branch."""
        for path, content in objects.items():
            method = "DELETE" if content is None else "PUT"
            S3(self._connection, self.key).send(method, f"{repository}/{branch}/{path}", content or b"")
        body = json.dumps({"message": "Change", "allow_empty": True}).encode()
        self._send("POST", f"repositories/{repository}/branches/{branch}/commits", body)

    def _read_repository(self, repository):
        for branch in self._list(f"repositories/{repository}/branches", show_hidden="true"):
            name, commit = branch["id"], branch["commit_id"]
            committed = self.read_commit(repository, commit)
            if not is_hidden(name):
                self.history[repository].update(committed.items())
            yield name, Branch(commit, self._read_objects(repository, name), committed)

    def _read_objects(self, repository, reference):
        url, objects = f"repositories/{repository}/refs/{reference}/objects", {}
        for entry in self._list(f"{url}/ls"):
            # fsspec marks empty folders, which hold no data.
            if entry["path"].endswith("/") and not entry["size_bytes"]:
                continue
            if entry["checksum"] not in self._contents:
                self._contents[entry["checksum"]] = self._send("GET", url, path=entry["path"])
            objects[entry["path"]] = self._contents[entry["checksum"]]
        return objects

    def _list(self, url, **query):
        page = {"pagination": {"has_more": True, "next_offset": ""}}
        while page["pagination"]["has_more"]:
            page = json.loads(self._send("GET", url, amount=1000, after=page["pagination"]["next_offset"], **query))
            yield from page["results"]

    def _send(self, method, url, body=b"", **query):
        login = base64.b64encode(f"{self.key.id}:{self.key.secret}".encode()).decode()
        headers = {"authorization": f"Basic {login}", "content-type": "application/json"}
        return self._connection.send(method, f"/api/v1/{url}?{urlencode(query)}", body, headers).body
