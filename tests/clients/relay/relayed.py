"""A node and two gateways with --no-presign. Clients that go to the bucket find a closed port there."""

import subprocess
from contextlib import closing

from harness import BUCKET, Cluster, Server
from harness.client import Client
from harness.connection import S3, Connection
from harness.stores import KEY

import braid


class Relayed:
    """`gateway` is at the public URL, and `other_gateway` has an address of its own. The repository is `lake`."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        cluster.tikv()
        cluster.s3(express=True)
        self.key = cluster.create_key()
        self.closed, public = cluster.address(), cluster.address()
        cluster.variables |= {
            "BRAID_S3_PUBLIC_URL": f"http://{self.closed}",
            "BRAID_NO_PRESIGN": "true",
            "BRAID_PUBLIC_URL": f"http://{public}",
        }
        self.node = cluster.node()
        self.gateway, self.other_gateway = cluster.server("gateway", http=public), cluster.server("gateway")
        self.run("repo", "create", "lake")

    def run(self, *arguments: object) -> str:
        return self.cluster.command(self.node, self.key, *map(str, arguments))

    def fail(self, node: Server, *arguments: object) -> str:
        """Runs a command that must fail, and returns what it says."""
        variables = self.cluster.variables | self.key.variables() | {"BRAID_ENDPOINT": node.endpoint}
        command = [self.cluster.braid, *map(str, arguments)]
        ended = subprocess.run(
            command, env=variables, cwd=self.cluster.folder, capture_output=True, text=True, timeout=120
        )
        assert ended.returncode != 0, ended.stdout
        return ended.stderr

    def connect_python(self, node: Server | None = None, **options: object) -> braid.Client:
        return braid.Client(
            (node or self.node).endpoint, access_key_id=self.key.id, secret_access_key=self.key.secret, **options
        )

    def connect_grpc(self) -> Client:
        return Client([self.node.grpc], self.key)

    def write_to_bucket(self, key: str, data: bytes) -> None:
        with closing(Connection(self.cluster.s3_address)) as connection:
            S3(connection, KEY).send("PUT", f"{BUCKET}/{key}", data)
