"""What a repository's hooks and checks can use."""

from dataclasses import dataclass
from datetime import datetime

from braid._records import time_of
from braid.v1 import secret_pb2


@dataclass(frozen=True)
class Secret:
    """A secret or a variable of the server, without its value."""

    name: str
    source: str
    """`stored` for a secret. A variable is `bound` to this repository, `server-wide`, or `unbound` if only
    administrators' hooks get it.
    """
    user: str | None
    """Who set a stored secret."""
    set_at: datetime | None
    """When a stored secret was set."""


@dataclass(frozen=True)
class AllowedHost:
    """A host that hooks can reach."""

    name: str
    source: str
    """`bound` if the host is bound to this repository, or `server-wide`."""


def secret_of(secret: secret_pb2.SecretInfo) -> Secret:
    set_at = time_of(secret.set_at) if secret.HasField("set_at") else None
    return Secret(secret.name, secret.source, secret.user or None, set_at)
