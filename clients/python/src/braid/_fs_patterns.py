"""The part of the fsspec file system that expands patterns, and pairs sources with destinations."""

from collections.abc import Callable
from glob import has_magic
from typing import Any, Self

from braid import _fs_places, _moves
from braid._arguments import as_bool
from braid._fs_arguments import as_depth, as_names
from braid._fs_listing import _Listing, has_slash, listed
from braid._lookups import BATCH_PATHS
from braid._states import lost_state
from braid.errors import (
    InvalidArgumentError,
    NotFoundError,
)


class _Patterns(_Listing):
    def expand_path(self, path: Any, recursive: bool = False, maxdepth: int | None = None, **_: Any) -> list[str]:
        """Returns the names that paths stand for. A directory has a slash if a file has its name too."""
        path, recursive, maxdepth = as_names(path, "path"), as_bool(recursive, "recursive"), as_depth(maxdepth)
        view = self._in_one_state(listed(path), keeps_versions=False) if recursive else self
        if not (found := view._expand(listed(path), recursive, maxdepth)):
            raise NotFoundError(f"no file matches '{path}'", subject=str(path))
        return sorted(found)

    def _expand(self, paths: list[str], recursive: bool, maxdepth: int | None) -> set[str]:
        patterns = dict.fromkeys(filter(self._is_pattern, paths))
        named = [each for each in paths if each not in patterns]
        for each, kind in self._find_types([each for each in named if recursive or has_slash(each)]).items():
            if kind is None:
                raise NotFoundError(f"there is nothing at '{each}'", subject=each)
        found: set[str] = set()
        if recursive and len(paths) == len(named) == 1:
            found = set(self.find(named[0], maxdepth, withdirs=True)) - {self._strip_protocol(named[0])}
        elif recursive:
            found = self._expand_directories(named, maxdepth)
        for pattern in patterns:
            matches = self._glob(pattern, maxdepth)
            named += matches
            if recursive and maxdepth != 1:
                directories = [name for name, kind in matches.items() if kind == "directory"]
                found |= self._expand_directories(directories, maxdepth and maxdepth - 1)
        return found | self._shorten(named)

    def _expand_directories(self, paths: list[str], depth: int | None) -> set[str]:
        names = sorted(map(self._strip_protocol, paths), key=lambda name: f"{name}/")
        roots = names if depth else _keep_outermost(names)
        return {name for root in roots for name in self._list_names_below(root, depth)}

    def _for_reading(self, path: str | list[str], recursive: bool, in_one_step: int = BATCH_PATHS) -> Self:
        """Returns a view of one state, unless the paths are only as many plain names as the caller reads at once."""
        paths = listed(path)
        return self._in_one_state(paths) if len(paths) > in_one_step or _expands(paths, recursive) else self

    def _expand_once(self, path: str | list[str], recursive: bool, maxdepth: int | None) -> list[str]:
        """Several listings of a changing branch are one state if they are the same a second time."""
        names = self.expand_path(path, recursive, maxdepth)
        paths = listed(path)
        has_several_roots = len(paths) > 1 or (recursive and maxdepth is not None and has_magic(paths[0]))
        if has_several_roots and _expands(paths, recursive) and self._can_change():
            self._forget_listings()
            for name in sorted(set(names).symmetric_difference(self.expand_path(path, recursive, maxdepth))):
                at = self._locate(name)
                raise lost_state(at.place, at.path)
        return names

    def _is_pattern(self, path: str) -> bool:
        """The name of something that exists is no pattern. It is refused if as one it would match something else."""
        name = self._strip_protocol(path)
        if not has_magic(name):
            return False
        if any(map(has_magic, name.split("/")[:2])) or not self.exists(path):
            return True
        if others := set(self.glob(path)) - {name}:
            raise InvalidArgumentError(
                f"'{path}' is a name, and also a pattern that matches '{min(others)}': "
                "use glob.escape(), or cat_file, cp_file, get_file or rm_file",
                subject=path,
            )
        return False

    def _glob(self, pattern: str, maxdepth: int | None = None) -> dict[str, str]:
        """Returns the type of each match. Matches keep the slash at the end of the pattern."""
        slash = "/" if has_slash(pattern) else ""
        found = {name + slash: info.get("type") for name, info in self.glob(pattern, maxdepth, detail=True).items()}
        return {name: kind for name, kind in found.items() if kind == "directory" or not slash}

    def _shorten(self, paths: list[str]) -> set[str]:
        """Returns the shortest names that mean the same."""
        kinds = self._find_types([self._strip_protocol(path) for path in paths if has_slash(path)])
        names = ((self._strip_protocol(path), has_slash(path)) for path in paths)
        return {f"{name}/" if had_slash and kinds[name] == "file" else name for name, had_slash in names}

    def _copies(
        self, source: Any, destination: Any, recursive: bool, maxdepth: int | None, is_directory: Callable[[str], bool]
    ) -> tuple[list[str], list[str]]:
        """Returns the sources and destinations of a copy. They are those of fsspec, but by the rule for patterns."""
        if isinstance(source, list) and isinstance(destination, list):
            return source, destination
        names = self._expand_once(source, recursive, maxdepth)
        if recursive or any("**" in each for each in listed(source)):
            self._refuse_hidden(source, maxdepth)
        if not isinstance(source, str):
            return names, _fs_places.place_flat(names, destination, self.isdir)
        if not recursive or maxdepth is not None:
            names = self._without_directories([name for name in names if not has_slash(name)])
        if not names:
            return [], []
        if not isinstance(destination, str):
            return names, _fs_places.place_flat(names, destination, self.isdir)
        root = self._strip_protocol(source)
        if self._is_pattern(source):
            return names, _fs_places.place_matches(root, names, destination)
        if not has_slash(source) and is_directory(destination):
            root = root.rpartition("/")[0]
        return names, _fs_places.place_below(root, names, destination)

    def _refuse_hidden(self, source: Any, maxdepth: int | None) -> None:
        patterns = dict.fromkeys(filter(self._is_pattern, listed(source)))
        kinds = self._find_types([each for each in listed(source) if each not in patterns])
        for pattern in patterns:
            kinds |= self._glob(pattern, maxdepth)
        names = (self._strip_protocol(path) for path, kind in kinds.items() if kind == "directory")
        for name in _keep_outermost([name for name in names if "/" in name]):
            # A listing by levels has no empty names.
            self._locate(name).refuse_hidden(empty_names=maxdepth is not None)

    def _matches(self, path: str, recursive: bool) -> list[str]:
        """Returns what a pattern matches, or else the name."""
        if not self._is_pattern(path):
            return [path]
        if names := [name for name, kind in self._glob(path).items() if recursive or kind == "file"]:
            return names
        raise NotFoundError(f"no file matches '{path}'", subject=path)

    def _pairs(self, source: Any, destination: Any, recursive: bool) -> list[_moves.Move]:
        if isinstance(destination, list):
            return [(self._locate(old), self._locate(new)) for old, new in zip(source, destination, strict=True)]
        to = self._locate(destination)
        if isinstance(source, list):
            names = [name for each in source for name in self._matches(each, recursive)]
            return [(at, to.child(at.name.rpartition("/")[2])) for at in map(self._locate, names)]
        if (names := self._matches(source, recursive)) != [source]:
            root = _fs_places.folder_of_pattern(self._strip_protocol(source))
            return [(at, to.child(at.name[len(root) + 1 :])) for at in map(self._locate, names) if at.name != root]
        at = self._locate(source)
        is_directory = destination.endswith("/") or to.kind() == "directory"
        goes_inside = is_directory and not source.endswith("/") and at.name != to.name
        return [(at, to.child(at.name.rpartition("/")[2]) if goes_inside else to)]


def _keep_outermost(directories: list[str]) -> list[str]:
    """Leaves out the directories that are inside others. The rest come in the order of their paths."""
    kept: list[str] = []
    for prefix in sorted(f"{name}/" for name in directories):
        # The listing of a repository has none of its commits.
        if not kept or not prefix.startswith(kept[-1]) or kept[-1].count("/") < 2:
            kept.append(prefix)
    return [prefix[:-1] for prefix in kept]


def _expands(paths: list[str], recursive: bool) -> bool:
    return recursive or any(map(has_magic, paths))
