"""Makes the answers of two servers comparable, and finds where they deviate."""

import re
import time
from dataclasses import dataclass
from datetime import datetime
from email.utils import parsedate_to_datetime

from description import ask
from lake import Answer, use_url

STARTED = time.time()
COMMIT = re.compile(r"\b[0-9a-f]{64}\b")
TIMES = {"mtime", "creation_date", "closed_date", "start_time", "end_time", "update_time", "Last-Modified"}
# Of these, only the presence counts. Trees are cut into files in other places, so their ids differ too.
OPAQUE = re.compile(
    r"upload_id|(hook_)?run_id|revision|.*meta_?range_id|presigned_url_expiry|physical_address_expiry"
    r"|token.*|access_key_id|secret_access_key"
)
# The operations in whose answers `id` and `next_offset` are made up by the server.
MAKES_IDS = re.compile(r".*(PullRequest|Run|Submit|Status|importStart|Credentials).*")
MISSING = "<missing>"


@dataclass(frozen=True)
class Deviation:
    """A place in the answers, such as `results.*.size_bytes`, with each server's value."""

    place: str
    lakefs: object
    braid: object


class Reader:
    """Replaces what is particular to a server and a repository. A commit is named by its message."""

    def __init__(self, lake, repository):
        self._lake, self._repository, self._names = lake, repository, {}

    def read(self, request, answer):
        """Returns the answer without the words of an error."""
        return Answer(answer.status, self._clean(request.operation, "", answer.body) if answer.ok else None)

    def _clean(self, operation, key, value):
        if isinstance(value, dict):
            return {name: self._clean(operation, name, inner) for name, inner in value.items()}
        if isinstance(value, list):
            return [self._clean(operation, key, inner) for inner in value]
        if key in TIMES and value:
            seconds = parse_time(value)
            return "now" if STARTED - 2 <= seconds <= time.time() + 2 else seconds
        if OPAQUE.fullmatch(key) or key in ("id", "next_offset") and MAKES_IDS.fullmatch(operation):
            return value and "<opaque>"
        if not isinstance(value, str):
            return value
        if "Signature=" in value:
            is_download = operation in ("getObject", "statObject", "listObjects")
            return f"<URL of {use_url('GET', value).body}>" if is_download else "<URL>"
        value = re.sub(f"{self._lake.storage}/{self._repository}/data/.*", "<upload>", value)
        value = value.replace(self._lake.storage, "<storage>").replace(self._repository, "<repository>")
        return COMMIT.sub(lambda found: self._name(found[0]), value)

    def _name(self, commit):
        if commit not in self._names:
            found = self._lake.send(self._repository, ask("getCommit", commit))
            self._names[commit] = f"<{self._clean('', '', found.body['message']) if found.ok else 'no commit'}>"
        return self._names[commit]


def parse_time(value):
    if isinstance(value, int):
        return value
    return (parsedate_to_datetime(value) if value.endswith("GMT") else datetime.fromisoformat(value)).timestamp()


def find_deviations(lakefs, braid):
    if lakefs.status != braid.status:
        return [Deviation("status", lakefs.status, braid.status)]
    return list(compare_values("body", lakefs.body, braid.body))


def compare_values(place, lakefs, braid):
    if isinstance(lakefs, dict) and isinstance(braid, dict):
        for key in sorted(lakefs.keys() | braid.keys()):
            yield from compare_values(f"{place}.{key}", lakefs.get(key, MISSING), braid.get(key, MISSING))
    elif isinstance(lakefs, list) and isinstance(braid, list) and len(lakefs) == len(braid):
        for theirs, ours in zip(lakefs, braid, strict=True):
            yield from compare_values(f"{place}.*", theirs, ours)
    elif lakefs != braid:
        yield Deviation(place, lakefs, braid)
