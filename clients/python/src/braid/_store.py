"""What the object store's responses mean."""

import base64
import re
from collections.abc import Mapping
from contextlib import suppress
from email.utils import mktime_tz, parsedate_tz
from typing import NamedTuple

from braid._http import OF_GATEWAY, BrokenError, Response, UnreachableError, origin_of
from braid._status import advise_on_authority
from braid.errors import BraidError, BusyError, CorruptError, PermissionDeniedError, UnavailableError

_REFUSAL_BYTES = 4096
_MD5 = re.compile("[0-9a-fA-F]{32}")
# What an operator can do for a client that cannot connect to the host of a URL.
_TO_GATEWAY = "the server needs another --public-url"
_TO_STORE = "the server needs --no-presign, which sends data through its gateway, or another public URL"


class StaleUrlError(PermissionDeniedError):
    """The URL has expired, or its address is taken: a new one may work."""


class NeedsMd5Error(BraidError):
    """The bucket takes uploads only with their MD5."""


class Tag(NamedTuple):
    """An entity tag without quotes, and whether this store makes those of single uploads by MD5."""

    text: str | None
    may_be_md5: bool
    last_modified: str = ""

    @staticmethod
    def of(headers: Mapping[str, str], address: str, checksum: str | None = None) -> Tag:
        """S3 does, except with KMS keys or a customer's, and in directory buckets.

        Azure keeps an MD5 beside its ETag. That is the tag, unless the recorded `checksum` is no MD5.
        """
        is_other = (
            headers.get("x-amz-server-side-encryption", "").startswith("aws:kms")
            or "x-amz-server-side-encryption-customer-algorithm" in headers
            or is_in_directory_bucket(address)
        )
        wants_md5 = checksum is None or _MD5.fullmatch(checksum)
        text = (_blob_md5(headers) if wants_md5 else None) or headers.get("etag")
        return Tag(text and text.removeprefix("W/").strip('"'), not is_other, headers.get("last-modified", ""))

    def modified(self) -> int | None:
        """Returns the time of the object's last write in seconds since 1970, if the store has said it."""
        parsed = parsedate_tz(self.last_modified)
        return mktime_tz(parsed) if parsed else None

    def is_md5(self, checksum: str | None) -> bool:
        """Returns whether a checksum from this store is the MD5 of its data."""
        return self.may_be_md5 and bool(checksum and _MD5.fullmatch(checksum))


def _blob_md5(headers: Mapping[str, str]) -> str | None:
    is_of_whole = "x-ms-version" in headers and "content-range" not in headers
    value = headers.get("x-ms-blob-content-md5") or (headers.get("content-md5", "") if is_of_whole else "")
    with suppress(ValueError):
        return base64.b64decode(value).hex()
    return None


def is_in_directory_bucket(address: str) -> bool:
    """Returns whether a physical address is in a directory bucket (S3 Express One Zone), or an access point of one."""
    return address.partition("://")[2].partition("/")[0].endswith(("--x-s3", "--xa-s3"))


def broken(url: str, path: str, cause: object) -> BraidError:
    """Returns the error for a transfer that did not reach its end."""
    message = f"the transfer of '{path}' with {origin_of(url)} failed: {cause}"
    if not isinstance(cause, UnreachableError):
        return UnavailableError(message, subject=path, retryable=True)
    no_route = f"; if this machine has no route there, {_TO_GATEWAY if OF_GATEWAY in url else _TO_STORE}"
    message += advise_on_authority(str(cause)) or no_route
    return UnavailableError(message, subject=path, reason="store_unreachable", retryable=True)


def refusal(response: Response, path: str) -> BraidError:
    """Returns the error for a response that is no success."""
    text, status = _beginning(response), response.status
    code, said = _element(text, "Code"), _element(text, "Message")
    message = ": ".join(filter(None, [f"the object store answered {status} for '{path}'", code, said]))
    if status in (404, 410):
        return CorruptError(f"{message}; its data is gone", code="data_not_found", subject=path)
    if status == 416:
        return CorruptError(f"{message}; its data is shorter than recorded", subject=path)
    if status == 507:
        return BusyError(message, code="storage_full", subject=path, retryable=True)
    if status in (408, 429) or (status >= 500 and status != 501) or code in ("RequestTimeout", "IncompleteBody"):
        return UnavailableError(message, subject=path, retryable=True)
    if status == 400 and "Content-MD5" in text:
        return NeedsMd5Error(message, subject=path)
    if status in (400, 403, 409, 412):
        return StaleUrlError(message, subject=path)
    return BraidError(message, subject=path)


def _beginning(response: Response) -> str:
    text = b""
    with suppress(BrokenError):
        for chunk in response.body():
            text += chunk
            if len(text) >= _REFUSAL_BYTES:
                break
    return text.decode(errors="replace")


def _element(document: str, name: str) -> str:
    found = re.search(f"<{name}>([^<]*)</", document)
    return found[1].strip() if found else ""
