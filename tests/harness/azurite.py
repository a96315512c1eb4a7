"""Starts Azurite, Microsoft's emulator of Blob Storage. `use_azurite` in suite.sh installs it."""

import base64
import hashlib
import hmac
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass
from urllib.parse import quote, urlencode

from .cluster import BUCKET, Cluster
from .connection import Connection, Response
from .processes import Process
from .settings import program

ACCOUNT = "braid"
KEY = base64.b64encode(b"braid tests").decode()
# Addresses name this host, but every request goes to the emulator.
ACCOUNT_URL = f"https://{ACCOUNT}.blob.core.windows.net"
CONTAINER_URL = f"{ACCOUNT_URL}/{BUCKET}"
# Its id is as long as those of Braid.
BLOCK = base64.b64encode(b"0" * 32).decode()


def account_sas(permissions: str = "rwdlac") -> str:
    """Returns a shared access signature for the whole account."""
    fields = {"sp": permissions, "ss": "b", "srt": "sco", "st": "", "se": "2100-01-01T00:00:00Z", "sip": "", "spr": ""}
    fields |= {"sv": "2020-12-06", "ses": ""}
    signature = hmac.digest(base64.b64decode(KEY), "\n".join([ACCOUNT, *fields.values(), ""]).encode(), "sha256")
    return urlencode({name: value for name, value in fields.items() if value} | {"sig": base64.b64encode(signature)})


@dataclass(frozen=True)
class Blobs:
    """A client of the emulator, with the methods of `S3` that the model uses."""

    connection: Connection

    def send(
        self, method: str, uri: str, body: bytes = b"", headers: Mapping[str, str] | None = None, **query: str
    ) -> Response:
        """Sends a request for `CONTAINER/KEY`, with or without the account's URL."""
        path = quote(uri.removeprefix(f"{ACCOUNT_URL}/"))
        kind = {"x-ms-blob-type": "BlockBlob"} if method == "PUT" and not query else {}
        target = f"/{ACCOUNT}/{path}?{account_sas()}&{urlencode(query)}".rstrip("&")
        return self.connection.send(method, target, body, kind | dict(headers or {}))

    def upload_one_part(self, uri: str, body: bytes) -> None:
        """Writes a blob without an MD5, and with the tag that Braid gives an upload of one part."""
        digest = hashlib.md5(hashlib.md5(body).digest()).hexdigest()
        self.send("PUT", uri, body, comp="block", blockid=BLOCK)
        blocks = f"<BlockList><Latest>{BLOCK}</Latest></BlockList>".encode()
        self.send("PUT", uri, blocks, {"x-ms-meta-braidparts": f"{digest}-1"}, comp="blocklist")

    def uris(self, prefix: str) -> list[str]:
        """Lists the blobs under `CONTAINER/PREFIX`."""
        container, _, start = prefix.removeprefix(f"{ACCOUNT_URL}/").partition("/")
        names: list[str] = []
        marker = ""
        while True:
            page = self.send("GET", container, restype="container", comp="list", prefix=start, marker=marker)
            names += page.elements("Name")
            if not (marker := "".join(page.elements("NextMarker"))):
                return [f"{ACCOUNT_URL}/{container}/{name}" for name in names]


def start_emulator(cluster: Cluster, address: str, options: Sequence[str] = ()) -> Process:
    """Starts it in memory. Its log has a line for each request."""
    host, port = address.split(":")
    command = ["env", f"AZURITE_ACCOUNTS={ACCOUNT}:{KEY}", program("AZURITE"), "--disableTelemetry"]
    command += ["--inMemoryPersistence", "--blobHost", host, "--blobPort", port, *options]
    return cluster.start(f"azurite{len(cluster.processes)}", command, address)


def start_azurite(cluster: Cluster, *options: str) -> Process:
    """Starts it with a container, in which later servers keep their objects."""
    cluster.s3_address = cluster.address()
    process = start_emulator(cluster, cluster.s3_address, options)
    cluster.variables |= {
        "AZURE_STORAGE_ACCOUNT_NAME": ACCOUNT,
        "AZURE_STORAGE_ACCOUNT_KEY": KEY,
        "BRAID_AZURE_ENDPOINT": f"http://{cluster.s3_address}/{ACCOUNT}",
        "BRAID_AZURE_UNREPLICATED": "true",
        "BRAID_STORAGE": f"az://{BUCKET}/braid",
    }
    with closing(Connection(cluster.s3_address)) as connection:
        Blobs(connection).send("PUT", BUCKET, restype="container")
    return process
