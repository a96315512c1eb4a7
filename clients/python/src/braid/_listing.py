"""Lists and searches of a ref, as messages."""

from collections.abc import Iterator, Sequence
from functools import partial

from braid import _states
from braid._connection import Place
from braid._lookups import Answer, Kind
from braid._resuming import OneState, Shape
from braid._rpc import Headers
from braid.errors import PermissionDeniedError
from braid.v1 import object_pb2, search_pb2

_ITEMS: Shape[object_pb2.ListItem] = Shape(
    object_pb2.StreamObjectsResponse,
    "items",
    describe=lambda item: item.common_prefix or _states.describe(item.object),
    after=lambda item: item.common_prefix or item.object.path,
)
_HITS: Shape[search_pb2.SearchHit] = Shape(
    search_pb2.SearchResults, "hits", describe=lambda hit: _states.describe(hit.object), after=None
)


def stat(place: Place, path: str) -> object_pb2.Object:
    found: object_pb2.Object = place.connection.lookups.one(Kind(place.repository, place.reference), path)
    return found


def stat_each(place: Place, paths: Sequence[str]) -> list[Answer]:
    return place.connection.lookups.each(Kind(place.repository, place.reference), paths)


def first_path(place: Place, prefix: str, after: str = "") -> str | None:
    """Returns the first path with a prefix, if there is one."""
    request = object_pb2.ListObjectsRequest(
        repository=place.repository, reference=place.reference, prefix=prefix, after=after, page_size=1
    )
    pages = place.connection.rpc.pages(request, object_pb2.ListObjectsResponse)
    return next((item.object.path for page in pages for item in page.items), None)


def measure_usage(place: Place, prefix: str) -> object_pb2.Usage:
    request = object_pb2.GetUsageRequest(repository=place.repository, reference=place.reference, prefix=prefix)
    return place.connection.rpc.call(request, object_pb2.Usage)


def is_visible_directory(place: Place, path: str) -> bool:
    """Returns whether the caller may list an object below a path. That needs no permission for the path itself."""
    try:
        return first_path(place, directory(path)) is not None
    except PermissionDeniedError:
        return False


def items(place: Place, prefix: str, delimiter: str = "", headers: Headers = ()) -> Iterator[object_pb2.ListItem]:
    request = object_pb2.StreamObjectsRequest(
        repository=place.repository, reference=place.reference, prefix=prefix, delimiter=delimiter
    )
    return iter(OneState(place, request, _ITEMS, partial(_states.pin, place, prefix), headers))


def hits(
    place: Place, prefix: str, query: str, order: str = "path", presign: bool = False, headers: Headers = ()
) -> Iterator[search_pb2.SearchHit]:
    request = search_pb2.SearchRequest(
        repository=place.repository,
        reference=place.reference,
        prefix=prefix,
        query=query,
        order=f"SEARCH_ORDER_{order.upper()}",
        presign=presign,
        omit_total=True,
    )
    return iter(OneState(place, request, _HITS, partial(_states.pin, place, prefix), headers))


def directory(path: str) -> str:
    """Returns the prefix of a directory's paths."""
    return path if not path or path.endswith("/") else path + "/"


def inside(path: str, source: str) -> str:
    """Returns the path of an object that goes into a directory under the name that it has."""
    return directory(path) + source.rpartition("/")[2]
