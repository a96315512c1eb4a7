"""The stream of a watch."""

import tempfile
from collections.abc import Iterator

from braid._rpc import Rpc
from braid.errors import ExpiredError
from braid.v1 import feed_pb2


def watch(rpc: Rpc, request: feed_pb2.WatchRequest) -> Iterator[feed_pb2.WatchResponse]:
    """Yields batches, and goes on at the last position if the stream breaks.

    A snapshot has no position before its end. One that expires starts over, and is then fetched ahead of its reader,
    who would otherwise be too slow again.
    """

    def has_position() -> bool:
        return bool(getattr(request, "from") != "snapshot")

    def advance(batch: feed_pb2.WatchResponse) -> bool:
        for event in batch.items:
            if event.position:
                setattr(request, "from", event.position)
        return has_position()

    try:
        yield from rpc.stream(request, feed_pb2.WatchResponse, advance)
        return
    except ExpiredError:
        if has_position():
            raise
    batches = rpc.stream(request, feed_pb2.WatchResponse, advance)
    with tempfile.TemporaryFile() as file:
        sizes = []
        for batch in batches:
            sizes.append(file.write(batch.SerializeToString()))
            if has_position():
                break
        file.seek(0)
        yield from (feed_pb2.WatchResponse.FromString(file.read(size)) for size in sizes)
    yield from batches
