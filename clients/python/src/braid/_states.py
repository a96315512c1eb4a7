"""Keeps an operation that reads a ref in several steps to one state of it."""

import re
from contextlib import suppress
from dataclasses import replace

from braid._connection import Place
from braid.errors import ConflictError, InvalidArgumentError, NotFoundError, PermissionDeniedError
from braid.v1 import object_pb2, ref_pb2

_COMMIT_ID = re.compile("[0-9a-f]{64}")
# The read itself reports what is wrong with a ref. It may also need fewer permissions than the question.
_LEFT_TO_THE_READ = (InvalidArgumentError, NotFoundError, PermissionDeniedError)


class LostStateError(ConflictError):
    """What an operation has read so far does not fit the state that the ref has now."""


def is_pinned(place: Place) -> bool:
    return bool(_COMMIT_ID.fullmatch(place.reference))


def resolve(place: Place) -> ref_pb2.ResolvedRef:
    request = ref_pb2.ResolveRefRequest(repository=place.repository, reference=place.reference)
    return place.connection.rpc.call(request, ref_pb2.ResolvedRef)


def pin(place: Place, prefix: str) -> Place:
    """Returns the commit that shows the caller the same under a prefix as the ref, or the ref if there is none."""
    request = ref_pb2.ResolveRefRequest(repository=place.repository, reference=place.reference, pin_prefix=prefix)
    with suppress(*_LEFT_TO_THE_READ):
        if not is_pinned(place) and (resolved := place.connection.rpc.call(request, ref_pb2.ResolvedRef)).can_pin:
            return replace(place, reference=resolved.commit_id)
    return place


def pin_history(place: Place) -> Place:
    """Like `pin`, for a read that uncommitted changes do not concern."""
    with suppress(*_LEFT_TO_THE_READ):
        branch = branch_of(place, resolve(place))
        return pin(replace(place, reference=f"{branch}@") if branch else place, "")
    return place


def branch_of(place: Place, resolved: ref_pb2.ResolvedRef) -> str | None:
    """Returns the name of the branch, if the ref shows its uncommitted changes."""
    name = place.reference.removesuffix("$")
    return name if resolved.kind == ref_pb2.REF_KIND_BRANCH and not set(name) & set("@~^") else None


def describe(entry: object_pb2.Object) -> str:
    """Returns a text that is equal for two objects if a diff finds no change between them."""
    metadata = sorted(entry.metadata.items()) if entry.metadata else ""
    return f"{entry.path}\0{entry.size}\0{entry.checksum}\0{entry.content_type}\0{metadata}"


def lost_state(place: Place, path: str) -> LostStateError:
    name = place.reference.removesuffix("$")
    way_out = "read a tag" if set(name) & set("@~^") else f"commit first, or read its last commit as '{name}@'"
    message = f"'{place.address(path)}' has changed while it was read: try again, or {way_out}"
    return LostStateError(message, subject=path)


class Reading:
    """The state that one operation reads: the commit of each ref, or else the versions that it has met.

    Every object is met before the first is fetched. If each is the same when it is fetched, then the ref had all of
    them at the moment in between.
    """

    def __init__(self, prefixes: dict[Place, str], keeps_versions: bool) -> None:
        self._prefixes = prefixes
        self._pins: dict[Place, Place] = {}
        self._versions: dict[tuple[Place, str], int] | None = {} if keeps_versions else None

    def source_of(self, place: Place) -> Place:
        """Returns the ref to read in place of one. It is pinned when it is first used."""
        if place not in self._pins:
            self._pins.setdefault(place, pin(place, self._prefixes.get(place, "")))
        return self._pins[place]

    def can_change(self) -> bool:
        """Returns whether it has used a ref that could not be pinned."""
        return not all(map(is_pinned, list(self._pins.values())))

    def has_met(self, source: Place, path: str) -> bool:
        return (source, path) in (self._versions or ())

    def meet(self, source: Place, path: str, entry: object_pb2.Object | None) -> None:
        """Notes what is at a path. Raises an error if something else was there before."""
        if self._versions is not None and not is_pinned(source):
            version = hash(describe(entry)) if entry else 0
            if self._versions.setdefault((source, path), version) != version:
                raise lost_state(source, path)
