"""The data that has been erased. Its record is in the bucket, so no restore changes it."""

import hashlib
from typing import Any

from .objects import File
from .state import Repository, State


class Erased:
    def __init__(self) -> None:
        # The id of the first receipt by address, and for inline data by checksum and storage namespace.
        self._stored: dict[str, str] = {}
        self._inline: dict[str, dict[str, str]] = {}

    def add(self, receipt: dict[str, Any], state: State) -> None:
        for one in receipt["plan"]["objects"]:
            if one["repository"] not in state.repositories:
                continue
            if one["storage"] == "inline":
                namespace = state.repositories[one["repository"]].namespace
                self._inline.setdefault(one["checksum"], {}).setdefault(namespace, receipt["id"])
            else:
                self._stored.setdefault(one["address"], receipt["id"])

    def receipt_of(self, repository: Repository, file: File) -> str | None:
        if file.is_inline:
            return self._inline.get(file.checksum, {}).get(repository.namespace)
        return self._stored.get(file.address)

    def may_cover(self, file: File) -> bool:
        """Returns whether the file is erased, or an inline copy of it in some repository would be."""
        return file.address in self._stored or hashlib.md5(file.data).hexdigest() in self._inline
