"""The paths that a client creates: only those that a download can turn into a file."""

import posixpath

from braid._arguments import as_path
from braid.errors import InvalidArgumentError

_NAME_BYTES = 255
_FLAWS = {"": "a name in it is empty", ".": "a name in it is '.'", "..": "a name in it is '..'"}


def find_flaw(path: str) -> str | None:
    """Returns the reason why no file can have a relative path, if there is one."""
    if "\0" in path:
        return "it has a NUL"
    for name in path.split("/"):
        if name in _FLAWS:
            return _FLAWS[name]
        if len(name.encode(errors="surrogateescape")) > _NAME_BYTES:
            return f"a name in it has more than {_NAME_BYTES} bytes"
    return None


def check_new(path: str, source: str = "") -> None:
    """Refuses the path of a new object or directory. The root passes, and so does one slash at the end.

    The last names do not count as far as they come from `source`, so that every object can be copied and moved.
    """
    names, carried = (each.removesuffix("/").split("/") if each else [] for each in (path, source))
    while names and carried and names[-1] == carried[-1]:
        del names[-1], carried[-1]
    if names and (flaw := find_flaw("/".join(names))):
        raise _refusal(path, flaw, _advise(path))


def check_marker(path: str, size: int) -> None:
    """Refuses data for the marker of a directory."""
    if size and path.endswith("/"):
        raise _refusal(path, "the name after its last slash is empty", "add the name of the file")


def as_new_path(value: object, name: str) -> str:
    check_new(path := as_path(value, name))
    return path


def _advise(path: str) -> str:
    meant = posixpath.normpath("/" + path).lstrip("/")
    if not meant:
        return "write '' for the root"
    slash = "/" if posixpath.basename(path) in _FLAWS else ""
    return "choose another name" if find_flaw(meant) else f"you may mean {meant + slash!r}"


def _refusal(path: str, flaw: str, way_out: str) -> InvalidArgumentError:
    message = f"{path!r} could not be downloaded, because {flaw}: {way_out}"
    return InvalidArgumentError(message, code="invalid_path", subject=path)
