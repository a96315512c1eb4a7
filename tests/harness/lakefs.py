"""Starts lakeFS's server, whose binary is in LAKEFS. `tests/clients/build.sh lakefs` builds it."""

import json
import shutil
from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from .cluster import Cluster
from .postgres import Postgres
from .processes import Key
from .settings import program

# This is `auth.encrypt.secret_key`, which encrypts the secrets of access keys.
SECRET_KEY = "referee"


class LakeFs:
    """A lakeFS server that keeps its objects in the cluster's S3 if there is one, and otherwise in the folder `blocks`.

    `settings` adds to the configuration by dotted names, such as `logging.level`. With `postgres`, its rows are in the
    table `kv` of that server's database.
    """

    key = Key("AKIAJLAKEFSREFEREEQQ", "referee")

    def __init__(
        self, cluster: Cluster, settings: Mapping[str, object] | None = None, *, postgres: Postgres | None = None
    ) -> None:
        self._cluster, self._postgres = cluster, postgres
        name = f"lakefs{len(cluster.processes)}"
        self.http = cluster.address()
        self.url = f"http://{self.http}"
        self.folder = cluster.folder / name
        self.blocks = self.folder / "blocks"
        self._file = cluster.folder / f"{name}.yaml"
        self._file.write_text(json.dumps(nest({**self._defaults(cluster), **(settings or {})})))
        command = [program("LAKEFS"), "--config", str(self._file)]
        login = ["--access-key-id", self.key.id, "--secret-access-key", self.key.secret]
        # With a server for authorization, lakeFS counts as set up from the start.
        first_user = "superuser" if "auth.api.endpoint" in (settings or {}) else "setup"
        cluster.execute([*command, first_user, "--user-name", "admin", *login])
        self._start = partial(cluster.start, name, [*command, "run"], self.http)
        self.process = self._start()

    def restart_cold(self) -> None:
        """Starts the server again, without the ranges that it keeps on the disk."""
        self.process.stop()
        shutil.rmtree(self.folder / "cache")
        self.process = self._start()

    def dump_kv(self, file: Path) -> None:
        """Writes the file with users, keys, groups and policies."""
        self._cluster.execute([program("LAKEFS"), "--config", str(self._file), "kv", "dump", "--output", str(file)])

    def _defaults(self, cluster: Cluster) -> dict[str, object]:
        s3 = {"endpoint": f"http://{cluster.s3_address}", "force_path_style": True, "discover_bucket_region": False}
        local = {"path": str(self.blocks)}
        embedded = {"type": "local", "local": {"path": str(self.folder / "kv")}}
        return {
            "listen_address": self.http,
            "database": database_on(self._postgres) if self._postgres else embedded,
            "blockstore": {"type": "s3", "s3": s3} if cluster.s3_address else {"type": "local", "local": local},
            "committed.local_cache.dir": str(self.folder / "cache"),
            "auth.encrypt.secret_key": SECRET_KEY,
            # These keep lakeFS from calling other hosts.
            "stats.enabled": False,
            "usage_report.enabled": False,
            "security.check_latest_version": False,
            "security.audit_check_url": f"{self.url}/",
        }


def database_on(postgres: Postgres) -> dict[str, object]:
    """Returns the section `database` of the configuration of lakeFS and of its ACL server."""
    return {"type": "postgres", "postgres": {"connection_string": f"{postgres.url}?sslmode=disable"}}


def write_rows(postgres: Postgres, rows: Iterable[tuple[str, str, bytes]]) -> None:
    """Sets rows of lakeFS's database. Each is a partition, a key and a value."""
    file = postgres.data / "rows"
    with file.open("w") as lines:
        for partition, key, value in rows:
            print(*(rf"\\x{part.hex()}" for part in (partition.encode(), key.encode(), value)), sep="\t", file=lines)
    file.chmod(0o644)
    postgres.sql(
        "create temporary table given (like kv)",
        f"copy given from '{file}'",
        "insert into kv table given on conflict (partition_key, key) do update set value = excluded.value",
    )
    file.unlink()


def protobuf(*fields: tuple[int, int | str | bytes]) -> bytes:
    """Encodes the value of a row from the numbers and values of its fields."""

    def varint(number: int) -> bytes:
        return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)

    encoded = b""
    for number, value in fields:
        if isinstance(value, int):
            encoded += varint(number << 3) + varint(value)
        else:
            data = value.encode() if isinstance(value, str) else value
            encoded += varint(number << 3 | 2) + varint(len(data)) + data
    return encoded


def nest(settings: Mapping[str, object]) -> dict[str, Any]:
    """Turns dotted names into nested dictionaries."""
    root: dict[str, Any] = {}
    for name, value in settings.items():
        *parents, last = name.split(".")
        section = root
        for parent in parents:
            section = section.setdefault(parent, {})
        section[last] = value
    return root
