"""What all objects of one client share."""

from dataclasses import dataclass, replace
from typing import Any

from braid._http import Http
from braid._lookups import Lookups
from braid._rpc import Headers, Rpc
from braid._settings import Settings

INLINE: Headers = (("braid-accept-inline", "1"),)
# The address of an inline object is this and its data in Base64.
INLINE_PREFIX = "data:;base64,"


class Connection:
    """The ways to the servers and to the object store. A pickled copy opens its own."""

    def __init__(self, settings: Settings, attempts: int, cached: bool, zone: str | None) -> None:
        self.settings = settings
        self.attempts = attempts
        self.cached = cached
        self.zone = zone
        self.rpc = Rpc(settings, attempts)
        self.lookups = Lookups(self.rpc)
        self.http = Http(settings.authorities)
        # The repositories in which a write was allowed and a listing was not. More tries would fill the audit log.
        self.unlisted: set[str] = set()

    def cache_headers(self, cached: bool | None = None) -> Headers:
        """Returns the headers that ask for URLs of workers, if `cached`, or else if the client does."""
        if not (self.cached if cached is None else cached):
            return ()
        return (("braid-prefer-cache", "1"), *([("braid-zone", self.zone)] if self.zone else []))

    def over(self, http: Http) -> Connection:
        """Returns a connection that shares all but the way to the object store."""
        other = object.__new__(Connection)
        vars(other).update(vars(self), http=http)
        return other

    def fingerprint(self) -> str:
        """Returns a text that is equal for connections of one process that have equal credentials and options."""
        return f"{hash((self.settings, self.attempts, self.cached, self.zone)) % 2**64:016x}"

    def __reduce__(self) -> tuple[Any, ...]:
        return Connection, (self.settings, self.attempts, self.cached, self.zone)


@dataclass(frozen=True)
class Place:
    """A ref of a repository."""

    connection: Connection
    repository: str
    reference: str

    def address(self, path: str = "") -> str:
        return f"braid://{self.repository}/{self.reference}/{path}"

    def at_head(self) -> Place:
        """Returns a branch without its uncommitted changes."""
        return replace(self, reference=f"{self.reference}@")
