"""Starts lakeFS's server, whose binary is in LAKEFS. `tests/clients/build.sh lakefs` builds it."""

import json
import shutil
from collections.abc import Mapping
from functools import partial
from typing import Any

from .cluster import Cluster
from .processes import Key
from .settings import program


class LakeFs:
    """A lakeFS server that keeps its objects in the cluster's S3 if there is one, and otherwise in the folder `blocks`.

    `settings` adds to the configuration by dotted names, such as `logging.level`.
    """

    key = Key("AKIAJLAKEFSREFEREEQQ", "referee")

    def __init__(self, cluster: Cluster, settings: Mapping[str, object] | None = None) -> None:
        name = f"lakefs{len(cluster.processes)}"
        self.http = cluster.address()
        self.url = f"http://{self.http}"
        self.folder = cluster.folder / name
        self.blocks = self.folder / "blocks"
        file = cluster.folder / f"{name}.yaml"
        file.write_text(json.dumps(nest({**self._defaults(cluster), **(settings or {})})))
        command = [program("LAKEFS"), "--config", str(file)]
        login = ["--access-key-id", self.key.id, "--secret-access-key", self.key.secret]
        cluster.execute([*command, "setup", "--user-name", "admin", *login])
        self._start = partial(cluster.start, name, [*command, "run"], self.http)
        self.process = self._start()

    def restart_cold(self) -> None:
        """Starts the server again, without the ranges that it keeps on the disk."""
        self.process.stop()
        shutil.rmtree(self.folder / "cache")
        self.process = self._start()

    def _defaults(self, cluster: Cluster) -> dict[str, object]:
        s3 = {"endpoint": f"http://{cluster.s3_address}", "force_path_style": True, "discover_bucket_region": False}
        local = {"path": str(self.blocks)}
        return {
            "listen_address": self.http,
            "database": {"type": "local", "local": {"path": str(self.folder / "kv")}},
            "blockstore": {"type": "s3", "s3": s3} if cluster.s3_address else {"type": "local", "local": local},
            "committed.local_cache.dir": str(self.folder / "cache"),
            "auth.encrypt.secret_key": "referee",
            # These keep lakeFS from calling other hosts.
            "stats.enabled": False,
            "usage_report.enabled": False,
            "security.check_latest_version": False,
            "security.audit_check_url": f"{self.url}/",
        }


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
