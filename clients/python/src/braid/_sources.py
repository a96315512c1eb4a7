"""The arguments that say which objects a data set reads."""

from dataclasses import replace

from braid import _listing, _ranks
from braid._arguments import (
    PathLike,
    as_bool,
    as_str,
    optional,
)
from braid._client import Client
from braid._prefixes import as_prefix
from braid._ref import Ref
from braid._samples import Selection, select
from braid.errors import InvalidArgumentError

_SCHEME = "braid://"
_WANTED = "a Ref, such as repository.ref('v1'), or an address like 'braid://REPOSITORY/REF/DIRECTORY'"


def selection_of(
    ref: Ref | str, prefix: PathLike, query: str | None, cached: bool, ranks: _ranks.Ranks | None
) -> tuple[Selection, list[str]]:
    """An address is read by a client with the default settings, and `prefix` is then inside its directory."""
    wanted, query = as_prefix(prefix, "prefix"), optional(as_str, query, "query")
    uses_cache = optional(as_bool, cached, "cached")
    if not isinstance(ref, Ref):
        ref, directory = _parsed(as_str(ref, "ref", _WANTED))
        wanted = replace(wanted, text=_listing.directory(directory) + wanted.text)
    return select(ref._place, wanted, query, uses_cache, ranks)


def _parsed(address: str) -> tuple[Ref, str]:
    repository, _, rest = address.removeprefix(_SCHEME).partition("/")
    reference, _, directory = rest.partition("/")
    if not (address.startswith(_SCHEME) and repository and reference):
        raise InvalidArgumentError(f"ref must be {_WANTED}, but is {address!r}", subject="ref")
    return Client().repository(repository).ref(reference), directory
