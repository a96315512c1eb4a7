"""Credentials, and the files in which others renew them while a client runs."""

import base64
import logging
import re
import ssl
from dataclasses import dataclass, field
from pathlib import Path
from time import monotonic

from braid import _text_files
from braid.errors import InvalidArgumentError

# The content of files is used for this long, unless a server refuses it.
_READ_SECONDS = 1

_log = logging.getLogger("braid")


@dataclass(frozen=True)
class Proof:
    """What proves who the caller is: a header for each call, or a certificate and its key in PEM."""

    authorization: str | None = field(default=None, repr=False)
    certificate: tuple[str, str] | None = field(default=None, repr=False)


@dataclass(frozen=True)
class CredentialFiles:
    """A certificate and its key, or one file. That has the secret of `access_key_id`, or without one a token."""

    paths: tuple[Path, ...]
    access_key_id: str | None = None

    def read(self) -> Proof:
        if len(self.paths) == 2:
            return Proof(certificate=(read_text(self.paths[0]), read_text(self.paths[1])))
        if not (secret := read_text(self.paths[0]).strip()):
            raise InvalidArgumentError(f"secret file '{self.paths[0]}' is empty")
        return prove_by_token(secret) if self.access_key_id is None else prove_by_key(self.access_key_id, secret)


@dataclass(unsafe_hash=True)
class Credentials:
    """Gives the proof for each call. While its files cannot be used, the last proof that they held stays in use.

    Two are equal if they have one origin, so a renewal does not change the fingerprint of a client.
    """

    origin: Proof | CredentialFiles
    last: Proof = field(compare=False)
    _read_at: float | None = field(default=None, compare=False)
    _has_failed: bool = field(default=False, compare=False)

    @classmethod
    def keep(cls, proof: Proof) -> Credentials:
        return cls(proof, proof)

    @classmethod
    def follow(cls, *names: str, access_key_id: str | None = None) -> Credentials:
        # Symlinks stay in the paths, because Kubernetes renews a file by replacing one.
        files = CredentialFiles(tuple(Path(name).absolute() for name in names), access_key_id)
        first = files.read()
        # A second read of a pipe would wait, or take another reader's data.
        return cls(files if all(path.is_file() for path in files.paths) else first, first)

    def load_proof(self) -> Proof:
        """Returns the proof for a new call."""
        # After `pickle`, the time of the last read may be that of another machine.
        if self._read_at is None or not 0 <= monotonic() - self._read_at < _READ_SECONDS:
            self._read_at = monotonic()
            self._read_again()
        return self.last

    def is_renewed_since(self, refused: Proof) -> bool:
        """Returns whether there is another proof by now than the one that a server has refused."""
        self._read_again()
        return self.last != refused

    def _read_again(self) -> None:
        if not isinstance(self.origin, CredentialFiles):
            return
        try:
            proof = self.origin.read()
            if proof.certificate and proof != self.last:
                _check_certificate(*self.origin.paths)
        except InvalidArgumentError as error:
            if not self._has_failed:
                _log.warning("the earlier credentials stay in use: %s", error)
            self._has_failed = True
        else:
            self.last, self._has_failed = proof, False


def prove_by_key(access_key_id: str, secret: str) -> Proof:
    return Proof("Basic " + base64.b64encode(f"{access_key_id}:{secret}".encode()).decode())


def prove_by_token(token: str) -> Proof:
    if not re.fullmatch("[!-~]+", token):
        raise InvalidArgumentError("a token is one word of ASCII characters")
    return Proof(f"Bearer {token}")


def read_text(path: Path) -> str:
    """Reads text as editors and shells save it."""
    try:
        return _text_files.decode(path.read_bytes())
    except OSError as error:
        raise InvalidArgumentError(f"cannot read '{path}': {error.strerror}") from None
    except ValueError as error:
        raise InvalidArgumentError(f"'{path}' {error}; save it as UTF-8") from None


def _check_certificate(certificates: Path, key: Path) -> None:
    """A certificate and its key are not always replaced at the same moment."""
    try:
        # Without a password, OpenSSL would ask for that of an encrypted key on the terminal.
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_cert_chain(certificates, key, password="")
    except OSError as error:
        raise InvalidArgumentError(f"'{key}' is not the key of a certificate in '{certificates}': {error}") from None
