"""Differences by paths."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace

from braid._connection import Place
from braid._parallel import beside
from braid._prefixes import Prefix
from braid._records import Change, change_of
from braid._resuming import OneState, Shape
from braid._states import describe
from braid._warnings import muted
from braid.v1 import commit_pb2

_CHANGES: Shape[commit_pb2.DiffItem] = Shape(
    commit_pb2.DiffResponse,
    "items",
    describe=lambda item: f"{item.entry.path}\0{describe(item.entry.left)}\0{describe(item.entry.right)}",
    after=lambda item: item.entry.path,
)


def between(left: Place, right: Place, prefix: Prefix, merge: bool) -> Iterator[Change]:
    """Compares the commits that the refs name now, so that a branch which moves later does not change the result."""
    mode = commit_pb2.DIFF_MODE_THREE_DOT if merge else commit_pb2.DIFF_MODE_TWO_DOT
    pinning_left, pinning_right = beside(lambda: pinned(left)), beside(lambda: pinned(right))
    # Only a request with the refs' names gets the server's warnings about what the diff leaves out.
    by_names = commit_pb2.ListDiffRequest(
        repository=left.repository,
        left=left.reference,
        right=right.reference,
        mode=mode,
        prefix=prefix.text,
        page_size=1,
    )
    left.connection.rpc.call(by_names, commit_pb2.ListDiffResponse)
    old, new = pinning_left(), pinning_right()
    request = commit_pb2.DiffRequest(
        repository=left.repository, left=old.reference, right=new.reference, mode=mode, prefix=prefix.text
    )
    # The stream would repeat the warnings, with commit ids for names.
    return prefix.select(_changes(request, old, new, muted), _path_of)


def uncommitted(branch: Place, prefix: Prefix) -> Iterator[Change]:
    request = commit_pb2.DiffBranchRequest(repository=branch.repository, branch=branch.reference, prefix=prefix.text)
    return prefix.select(_changes(request, branch.at_head(), branch, nullcontext), _path_of)


def pinned(place: Place) -> Place:
    """Returns the commit that a diff takes for a ref. A branch with `$` stays as it is."""
    if place.reference.endswith("$"):
        return place
    request = commit_pb2.GetCommitRequest(repository=place.repository, reference=place.reference)
    return replace(place, reference=place.connection.rpc.call(request, commit_pb2.Commit).id)


def _changes(
    request: commit_pb2.DiffRequest | commit_pb2.DiffBranchRequest,
    left: Place,
    right: Place,
    while_reading: Callable[[], AbstractContextManager[None]],
) -> Iterator[Change]:
    batches = OneState(right, request, _CHANGES, pin=None).batches()
    while True:
        with while_reading():
            batch = next(batches, None)
        if batch is None:
            return
        yield from (change_of(left, right, item.entry) for item in batch)


def _path_of(change: Change) -> str:
    return change.path
