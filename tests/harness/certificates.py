"""Makes certificates with `openssl`."""

import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .failures import Failure

NEW = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]


@dataclass(frozen=True)
class Certificate:
    """The PEM files of a certificate, of its key, and of the authority that signed it."""

    file: Path
    key: Path
    authority: Path


class Authority:
    """A new certificate authority. Its certificate is `file`, which is NAME.pem in the folder."""

    def __init__(self, folder: Path, name: str = "ca") -> None:
        self.file, self._key = folder / f"{name}.pem", folder / f"{name}.key"
        make(name, self.file, self._key)

    def issue(self, name: str, *hosts: str) -> Certificate:
        """Makes NAME.pem and NAME.key, which are valid for these names and IPv4 addresses. NAME is the common name."""
        file, key = self.file.with_name(f"{name}.pem"), self.file.with_name(f"{name}.key")
        options = ["-CA", str(self.file), "-CAkey", str(self._key), "-addext", "basicConstraints=CA:FALSE"]
        if hosts:
            names = (f"IP:{host}" if re.fullmatch(r"[\d.]+", host) else f"DNS:{host}" for host in hosts)
            options += ["-addext", f"subjectAltName={','.join(names)}"]
        make(name, file, key, *options)
        return Certificate(file, key, self.file)


def make(name: str, file: Path, key: Path, *options: str) -> None:
    command = [*NEW, "-subj", f"/CN={name}", "-out", str(file), "-keyout", str(key), *options]
    ended = subprocess.run(command, capture_output=True, text=True)
    if ended.returncode != 0:
        raise Failure(f"openssl did not make {file}: {ended.stderr}")
