"""A server over the local S3, and the files of an epoch."""

import os
from pathlib import Path

from harness import Cluster, counts

import braid

FILE_BYTES = 100 << 10
FILES_IN_DIRECTORY = 1000


class Lake:
    """`braid up` with the repository `lake`. The processes that the cluster starts next are its clients."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.store = cluster.s3()
        self.node = cluster.node()
        self.key = self.node.first_key()
        endpoint = f"http://{self.node.grpc}"
        cluster.variables |= self.key.variables() | {"BRAID_ENDPOINT": endpoint}
        client = braid.Client(endpoint, access_key_id=self.key.id, secret_access_key=self.key.secret)
        self.main = client.create_repository("lake").branch("main")

    def commit_files(self) -> Path:
        """Commits FILES files in `files/`, and returns the folder that has them too."""
        folder = Path(self.cluster.folder, "files")
        for number in range(counts("FILES", "20000")[0]):
            file = folder / f"{number // FILES_IN_DIRECTORY:03}" / f"{number:07}.bin"
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(os.urandom(FILE_BYTES))
        self.cluster.command(self.node, self.key, "put", str(folder), "braid://lake/main/files/")
        self.main.commit("Add the files")
        return folder


def latencies() -> list[int]:
    return list(counts("LATENCIES", "5 30", least=0))
