"""Where the sources of a copy land."""

from collections.abc import Callable

from fsspec.utils import other_paths

from braid._fs_levels import before_wildcard
from braid._warnings import warn
from braid.errors import InvalidArgumentError


def folder_of_pattern(pattern: str) -> str:
    """Returns the folder before the first wildcard, without its slash."""
    return before_wildcard(pattern).rpartition("/")[0]


def place_below(root: str, names: list[str], destination: str) -> list[str]:
    """Puts the destination in the place of a root, which has no slash at its end."""
    rests = (name[len(root) :] for name in names)
    return [destination.rstrip("/") + ("/" + rest if rest and not root and rest[0] != "/" else rest) for rest in rests]


def place_matches(pattern: str, names: list[str], destination: str) -> list[str]:
    """Puts the destination in the place of the folder that all matches share, as fsspec's conformance tests demand.

    That folder depends on what happens to match, so it warns if the pattern does not name it.
    """
    places: list[str] = other_paths(names, destination, exists=len(names) == 1)
    folder = folder_of_pattern(pattern)
    for name, place, whole in zip(names, places, place_below(folder, names, destination), strict=True):
        if place.rstrip("/") != whole.rstrip("/"):
            warn(
                f"all matches of '{pattern}' share a folder, which fsspec drops: '{name}' becomes '{place}'. "
                f"To keep folders, name '{folder}/' in place of the pattern, or give lists of sources and destinations"
            )
            break
    return places


def place_flat(names: list[str], destination: str | list[str], is_directory: Callable[[str], bool]) -> list[str]:
    """Puts all names into one directory, or pairs them with a list. Refuses two files with one destination."""
    places: list[str] = other_paths(names, destination, flatten=True)
    first: dict[str, str] = {}
    for name, place in zip(names, places, strict=True) if isinstance(destination, str) else ():
        other = first.setdefault(place, name)
        if other != name and not (is_directory(name) and is_directory(other)):
            message = (
                f"'{other}' and '{name}' would both become '{place}', because a list of sources keeps no folders: "
                "name their common folder or a pattern, or give a list of destinations"
            )
            raise InvalidArgumentError(message, subject=name)
    return places
