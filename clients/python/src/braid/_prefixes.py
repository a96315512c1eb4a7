"""The argument `prefix`. A string selects all paths that begin with it, and a `Path` only an object or a directory."""

import os
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from braid._arguments import as_path_or_root
from braid._listing import directory
from braid._warnings import warn


@dataclass(frozen=True)
class Prefix:
    text: str
    # A `Path` cannot end with a slash, so it must not need one.
    is_path: bool = False

    @property
    def of_directory(self) -> str:
        """The text for a call that selects no single object."""
        return directory(self.text) if self.is_path else self.text

    def select[T](self, items: Iterable[T], path_of: Callable[[T], str], *, is_sorted: bool = True) -> Iterator[T]:
        """Yields what it means among the results for `text`. Warns if a string was probably meant as a directory."""
        if self.text == directory(self.text):
            return iter(items)
        return self._inside(items, path_of, is_sorted) if self.is_path else self._with_hint(items, path_of)

    def hint(self, paths: Iterable[str]) -> None:
        """Gives the warning of `select` for paths that are at hand."""
        for _ in self.select(paths, str):
            pass

    def _inside[T](self, items: Iterable[T], path_of: Callable[[T], str], is_sorted: bool) -> Iterator[T]:
        for item in items:
            following = self._following(path_of(item))
            if following in ("", "/"):
                yield item
            elif is_sorted and following > "/":
                return

    def _with_hint[T](self, items: Iterable[T], path_of: Callable[[T], str]) -> Iterator[T]:
        rest, has_directory, neighbour = iter(items), False, ""
        for item in rest:
            following = self._following(path := path_of(item))
            if following == "/":
                has_directory = True
            elif following:
                neighbour = path
            if has_directory and neighbour:
                warn(f"the prefix '{self.text}' also matches '{neighbour}': write '{self.text}/' for the directory")
                yield item
                break
            yield item
        yield from rest

    def _following(self, path: str) -> str:
        """Returns the character after the prefix, if there is one."""
        return path[len(self.text) :][:1] if path.startswith(self.text) else ""


def as_prefix(value: object, name: str) -> Prefix:
    return Prefix(as_path_or_root(value, name), isinstance(value, os.PathLike))
