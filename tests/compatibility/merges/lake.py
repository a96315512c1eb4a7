"""Takes the steps of a case through the REST API that Braid and lakeFS share."""

import base64
import json
import threading
from dataclasses import dataclass
from urllib.parse import urlencode

from cases import Tree
from harness import Failure
from harness.connection import Connection, HttpError

REPOSITORY = "merges"


@dataclass(frozen=True)
class Outcome:
    """What a server made of a merge. `tree` is the destination afterwards, with checksums for contents."""

    status: int
    tree: Tree
    head_moved: bool
    # The conflicts in the three-dot diff before the merge.
    previewed: set[str]
    # The body of a refusal.
    refusal: dict[str, str]
    warnings: list[str]
    # The metadata of the merge commit.
    metadata: dict[str, str]


class Lake:
    """A new repository. Each thread has a connection of its own."""

    def __init__(self, address, key):
        self.address, self._local = address, threading.local()
        self._login = "Basic " + base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()
        storage = json.loads(self._send("GET", "config").body)["storage_config"]
        prefix = storage.get("default_namespace_prefix") or "local://"
        namespace = f"{prefix.removesuffix('/')}/{REPOSITORY}"
        self._send("POST", "repositories", {"name": REPOSITORY, "storage_namespace": namespace})

    def branch(self, name, start, steps):
        """Makes a branch, commits these steps unless they change nothing, and returns the id of its head.

        There are no empty commits, because Braid merges those, as Git does, and lakeFS answers "no changes".
        """
        self._call("POST", "branches", {"name": name, "source": start})
        objects = f"branches/{name}/objects"
        for step in steps:
            if step.verb == "put":
                self._call("POST", objects, step.arguments[1].encode(), path=step.arguments[0])
            elif step.verb == "copy":
                self._call("POST", f"{objects}/copy", {"src_path": step.arguments[0]}, dest_path=step.arguments[1])
            elif errors := self._json("POST", f"{objects}/delete", {"paths": step.arguments}).get("errors"):
                raise Failure(f"{step}: {errors}")
        try:
            return self._json("POST", f"branches/{name}/commits", {"message": name})["id"]
        except HttpError as error:
            if error.status != 400 or "no changes" not in error.text:
                raise
            return start

    def play(self, case, base):
        """Makes both sides from the commit `base`, and merges them."""
        source, destination = f"source-{case.number}", f"destination-{case.number}"
        self.branch(source, base, case.source.steps)
        before = self.branch(destination, base, case.destination.steps)
        preview = self._list(f"refs/{destination}/diff/{source}")
        options = {"strategy": case.strategy} if case.strategy else {}
        try:
            response = self._call("POST", f"refs/{source}/merge/{destination}", options)
            status, refusal, warnings = response.status, {}, response.headers.get_all("braid-warning", [])
        except HttpError as error:
            if error.status != 409 and (error.status != 400 or "no changes" not in error.text):
                raise
            status, refusal, warnings = error.status, json.loads(error.text), []
        head = self._json("GET", f"commits/{destination}")
        return Outcome(
            status=status,
            tree={entry["path"]: entry["checksum"] for entry in self._list(f"refs/{destination}/objects/ls")},
            head_moved=head["id"] != before,
            previewed={entry["path"] for entry in preview if entry["type"] == "conflict"},
            refusal=refusal,
            warnings=warnings,
            metadata=head.get("metadata") or {},
        )

    def _list(self, target):
        page = self._json("GET", target, amount=1000)
        if page["pagination"]["has_more"]:
            raise Failure(f"{target} has more than one page")
        return page["results"]

    def _json(self, method, target, body=None, **query):
        return json.loads(self._call(method, target, body, **query).body)

    def _call(self, method, target, body=None, **query):
        return self._send(method, f"repositories/{REPOSITORY}/{target}?{urlencode(query)}".rstrip("?"), body)

    def _send(self, method, target, body=None):
        if not hasattr(self._local, "connection"):
            self._local.connection = Connection(self.address)
        is_json = isinstance(body, dict)
        headers = {
            "authorization": self._login,
            "content-type": "application/json" if is_json else "application/octet-stream",
        }
        data = json.dumps(body).encode() if is_json else body or b""
        return self._local.connection.send(method, f"/api/v1/{target}", data, headers)
