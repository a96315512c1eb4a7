"""Endpoint and credentials, found as the command line finds them.

In rising precedence: defaults, the session of `braid login`, the configuration file, variables, arguments.
"""

import hashlib
import ipaddress
import re
import tomllib
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

from braid._credentials import Credentials, Proof, prove_by_key, prove_by_token, read_text
from braid.errors import InvalidArgumentError

Layer = dict[str, str]

_DEFAULT_ENDPOINT = "http://127.0.0.1:8001"
_TOKEN = {"token", "token_file"}
_SECRET = {"secret_access_key", "secret_access_key_file"}
_ALL = {"endpoint", "access_key_id", "ca_file", "client_cert", "client_key"} | _TOKEN | _SECRET


@dataclass(frozen=True)
class Settings:
    """What a process needs to reach the servers. Certificates and keys are PEM."""

    endpoints: tuple[str, ...]
    authorities: str | None = field(repr=False)
    credentials: Credentials


def load(arguments: Layer, config: str | None, variables: Mapping[str, str]) -> Settings:
    """Combines the arguments with the variables and the configuration file."""
    variables = {name: value for name, value in variables.items() if value}
    of_variables = {name: variables.get(f"BRAID_{name.upper()}", "") for name in _ALL - {"secret_access_key_file"}}
    of_variables = {name: value for name, value in of_variables.items() if value}
    folder = _config_folder(variables)
    given = _over(_over(arguments, of_variables), _from_file(config or variables.get("BRAID_CONFIG"), folder))

    endpoints = tuple(endpoint.strip() for endpoint in given.get("endpoint", _DEFAULT_ENDPOINT).split(","))
    if not given.keys() - {"endpoint", "ca_file"} and folder:
        # A token goes only to the server that issued it.
        session = folder / "sessions" / hashlib.md5(",".join(endpoints).encode(), usedforsecurity=False).hexdigest()
        if session.exists():
            given["token_file"] = str(session)
    settings = Settings(endpoints, _read_authorities(given), _choose_credentials(given))
    for endpoint in endpoints:
        _check_endpoint(endpoint, settings.credentials.last)
    return settings


def is_this_machine(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _config_folder(variables: Mapping[str, str]) -> Path | None:
    if (xdg := Path(variables.get("XDG_CONFIG_HOME", ""))).is_absolute():
        return xdg / "braid"
    return Path(variables["HOME"], ".config", "braid") if "HOME" in variables else None


def _from_file(named: str | None, folder: Path | None) -> Layer:
    path = Path(named) if named else folder and folder / "config.toml"
    if not path or not (named or path.exists()):
        return {}
    try:
        layer: Layer = tomllib.loads(read_text(path))
    except tomllib.TOMLDecodeError as error:
        raise InvalidArgumentError(f"configuration file '{path}' is not TOML: {error}") from None
    # Only the command line has a file cache.
    layer.pop("file_cache_size", None)
    known = _ALL - {"token"}
    for name, value in layer.items():
        if name not in known or not isinstance(value, str):
            message = f"configuration file '{path}' has '{name}'; it takes text for {', '.join(sorted(known))}"
            raise InvalidArgumentError(message)
    return layer


def _over(above: Layer, below: Layer) -> Layer:
    """A layer that names a kind of credentials hides the kinds below it that would go first."""
    has_key = bool(above.keys() & {"access_key_id", "secret_access_key_file"})
    hidden: set[str] = set()
    if has_key or above.keys() & _TOKEN or "client_cert" in above:
        hidden |= _TOKEN
    if "client_cert" in above and not has_key:
        hidden |= _SECRET | {"access_key_id"}
    if above.keys() & _SECRET:
        hidden |= _SECRET
    return {name: value for name, value in below.items() if name not in hidden} | above


def _read_authorities(given: Layer) -> str | None:
    authorities = read_text(Path(given["ca_file"])) if "ca_file" in given else None
    if authorities is not None and "-----BEGIN CERTIFICATE-----" not in authorities:
        raise InvalidArgumentError(f"'{given['ca_file']}' has no certificate in PEM")
    return authorities


def _choose_credentials(given: Layer) -> Credentials:
    """A token goes before a key, and a key before a certificate."""
    if "token" in given:
        return Credentials.keep(prove_by_token(given["token"].strip()))
    if "token_file" in given:
        return Credentials.follow(given["token_file"])
    if given.keys() & (_SECRET | {"access_key_id"}):
        return _load_key(given)
    if ("client_cert" in given) != ("client_key" in given):
        raise InvalidArgumentError("a client certificate needs both BRAID_CLIENT_CERT and BRAID_CLIENT_KEY")
    if "client_cert" in given:
        return Credentials.follow(given["client_cert"], given["client_key"])
    return Credentials.keep(Proof())


def _load_key(given: Layer) -> Credentials:
    key = given.get("access_key_id")
    if key is None:
        raise InvalidArgumentError("a secret is given without its access key: set BRAID_ACCESS_KEY_ID")
    if not key or ":" in key:
        raise InvalidArgumentError("an access key id must not be empty or contain a ':'")
    if not given.keys() & _SECRET:
        raise InvalidArgumentError(f"access key '{key}' has no secret: set BRAID_SECRET_ACCESS_KEY")
    if given.keys() >= _SECRET:
        raise InvalidArgumentError("'secret_access_key' and 'secret_access_key_file' are both given: remove one")
    if "secret_access_key_file" in given:
        return Credentials.follow(given["secret_access_key_file"], access_key_id=key)
    return Credentials.keep(prove_by_key(key, given["secret_access_key"]))


def _check_endpoint(endpoint: str, proof: Proof) -> None:
    found = re.fullmatch(r"(?ai)https?://([\w.-]+|\[[0-9a-f:.]+\])(?::(\d{1,5}))?/?", endpoint)
    if not found or int(found[2] or 0) > 65535:
        form = "http://HOST:PORT or https://HOST:PORT, in ASCII and with a port of at most 65535"
        raise InvalidArgumentError(f"endpoint '{endpoint}' must be {form}")
    url = urlsplit(endpoint)
    if proof.certificate and url.scheme == "http":
        raise InvalidArgumentError(f"a client certificate needs an https:// endpoint, and not '{endpoint}'")
    if proof.authorization and url.scheme == "http" and not is_this_machine(url.hostname or ""):
        raise InvalidArgumentError(f"credentials are not sent to '{endpoint}' without encryption: use https://")
