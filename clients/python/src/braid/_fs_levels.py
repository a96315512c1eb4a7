"""Which names a pattern can match at each level of directories, so that a search enters no others."""

import re
from itertools import takewhile
from typing import NamedTuple

from fsspec.utils import glob_translate


class NameFilter(NamedTuple):
    """The names of one level. All that match begin with `start`."""

    start: str = ""
    expression: re.Pattern[str] | None = None

    def matches(self, name: str) -> bool:
        return not self.expression or bool(self.expression.match(name))


ANY_NAME = NameFilter()


def before_wildcard(pattern: str) -> str:
    return re.split(r"[*?\[]", pattern, maxsplit=1)[0]


def build_filters(pattern: str) -> tuple[NameFilter, ...]:
    """Returns a filter for each level from the first wildcard on, as far as the pattern fixes the levels."""
    parts = pattern[before_wildcard(pattern).rfind("/") + 1 :].split("/")
    fixed = list(takewhile(lambda part: part not in ("**", ""), parts))
    # One listing is best for a pattern that needs everything.
    if len(fixed) < len(parts) and set(fixed) <= {"*"}:
        return ()
    return tuple(NameFilter(before_wildcard(part), re.compile(glob_translate(part))) for part in fixed)
