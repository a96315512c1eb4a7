"""Erased objects in listings."""

from braid.errors import ErasedError
from braid.v1 import object_pb2

_SCHEME = "erased://"


def refuse_erased(entry: object_pb2.Object) -> None:
    """Raises the server's error for an object whose address is `erased://RECEIPT/TIME`."""
    if entry.physical_address.startswith(_SCHEME):
        receipt, _, time = entry.physical_address.removeprefix(_SCHEME).partition("/")
        message = f"the data of '{entry.path}' was erased on {time} (receipt {receipt})"
        raise ErasedError(message, subject=entry.path, reason="erased")
