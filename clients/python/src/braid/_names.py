"""What a path without a slash means: the object if there is one, and else the directory."""

import posixpath
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from braid import _listing
from braid._connection import Place
from braid._parallel import beside
from braid._pending import PendingPaths
from braid._warnings import warn
from braid.errors import BraidError, NotFoundError, PermissionDeniedError


def has_object(place: Place, path: str) -> bool:
    """A missing ref is an error."""
    try:
        _listing.stat(place, path)
    except NotFoundError as error:
        if error.code != "object_not_found":
            raise
        return False
    return True


def is_visible_object(place: Place, path: str) -> bool:
    """Permissions that begin at a directory do not cover an object of its name."""
    with suppress(PermissionDeniedError):
        return has_object(place, path)
    return False


def has_objects_after(pending: PendingPaths, place: Place, prefix: str, marker: str = "") -> bool:
    """Returns whether a path with a prefix has an object once some changes are staged, apart from `marker`."""
    if any(path != marker for path in pending.existing(prefix)):
        return True
    first = _listing.first_path(place, prefix, marker)
    if first is None or first not in pending:
        return first is not None
    paths = (item.object.path for item in _listing.items(place, prefix))
    return any(path != marker and path not in pending for path in paths)


def is_directory(path: str, *places: Place) -> bool:
    """Returns whether the path is a directory at one of the refs, and an object at none."""
    if path == _listing.directory(path):
        return True
    has_directory = any(_listing.is_visible_directory(place, path) for place in places)
    return has_directory and not any(is_visible_object(place, path) for place in places)


@contextmanager
def needing_object(place: Place, path: str, way_out: str) -> Iterator[None]:
    """Says so if the block finds no object because the path is a directory."""
    try:
        yield
    except NotFoundError as error:
        if error.code == "object_not_found" and _listing.is_visible_directory(place, path):
            message = f"'{place.address(path)}' is a directory, and no object: {way_out}"
            raise NotFoundError(message, subject=error.subject) from None
        raise


@contextmanager
def noting_hidden(place: Place, path: str) -> Iterator[None]:
    """Warns if the object that the block stages hides a directory. It looks while the block runs.

    The look costs as much as the write, so it is left out for a name with an extension, which few directories have.
    """
    unlisted = place.connection.unlisted
    if path == _listing.directory(path) or posixpath.splitext(path)[1] or place.repository in unlisted:
        yield
        return
    first_below = beside(lambda: _listing.first_path(place, _listing.directory(path)))
    try:
        yield
    except Exception:
        with suppress(BraidError):
            first_below()
        raise
    try:
        is_hiding = first_below() is not None
    except BraidError as error:
        # The object is staged, so the call has not failed.
        if isinstance(error, PermissionDeniedError):
            unlisted.add(place.repository)
        return
    if is_hiding:
        warn_of_hidden(path)


def warn_of_hidden(path: str) -> None:
    warn(
        f"the object '{path}' hides the directory '{path}/' from downloads and file systems: move or delete the object"
    )
