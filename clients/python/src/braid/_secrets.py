"""What a repository's hooks and checks can use."""

from dataclasses import dataclass
from datetime import datetime

from braid._records import time_of
from braid.v1 import secret_pb2


@dataclass(frozen=True)
class Secret:
    """A secret or a server's variable, without its value. `source` is `stored`, `bound`, `unbound` or `server-wide`."""

    name: str
    source: str
    # Who has set a stored secret, and when.
    user: str | None
    set_at: datetime | None


@dataclass(frozen=True)
class AllowedHost:
    """A host that hooks can reach. `source` is `bound` or `server-wide`."""

    name: str
    source: str


def secret_of(secret: secret_pb2.SecretInfo) -> Secret:
    set_at = time_of(secret.set_at) if secret.HasField("set_at") else None
    return Secret(secret.name, secret.source, secret.user or None, set_at)
