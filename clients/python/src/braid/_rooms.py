"""Foresees whether the server will find room for new files and directories, in a few calls for many."""

from collections.abc import Sequence
from contextlib import suppress
from itertools import accumulate

from braid._new_names import find_flaw
from braid._paths import Location, looked_up, share_read_ahead
from braid._transaction import Transaction
from braid.errors import AlreadyExistsError, PermissionDeniedError, PreconditionFailedError

# A location, with `file` or `directory`.
Claim = tuple[Location, str]


def claim_rooms(changes: Transaction, claims: Sequence[Claim]) -> None:
    """Has a transaction fail unless there is room for all."""
    changes.check_name(lambda: check_rooms(claims))


def check_rooms(claims: Sequence[Claim]) -> None:
    """Refuses a new file or directory that would hide something or be hidden, as far as the caller may look."""
    files = {f"{at.name}/": at for at, kind in claims if kind == "file"}
    for at in share_read_ahead([files[name] for name in sorted(files)]):
        if at.is_visible_directory() and at.kind() != "file":
            raise AlreadyExistsError(f"the directory '{at.path}' exists", subject=at.path)
    around = _find_directories_around(claims)
    for name in around.keys() & files.keys():
        raise _build_refusal(*around[name])
    # A directory in which the transaction has put something was checked then.
    unchecked = [(at, inner) for at, inner in around.values() if not at.pending.existing(at.prefix)]
    for at, (_, inner) in zip(looked_up([at for at, _ in unchecked]), unchecked, strict=True):
        with suppress(PermissionDeniedError):
            if at.entry():
                raise _build_refusal(at, inner)


def _find_directories_around(claims: Sequence[Claim]) -> dict[str, tuple[Location, str]]:
    """Returns each directory that is needed, with a path that needs it. The keys are names with their slash."""
    around: dict[str, tuple[Location, str]] = {}
    for at, kind in claims:
        names, root = at.path.split("/"), at.at("").name
        for path in accumulate(names[:-1] if kind == "file" else names, "{}/{}".format):
            if f"{root}/{path}/" not in around and not find_flaw(path):
                around[f"{root}/{path}/"] = at.at(path), at.path
    return around


def _build_refusal(file: Location, inner: str) -> PreconditionFailedError:
    message = f"'{inner}' cannot be made: '{file.path}' is a file"
    return PreconditionFailedError(message, subject=file.path, reason="parent_not_directory")
