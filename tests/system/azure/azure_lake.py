"""A server on Azurite, and its clients."""

import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import boto3
import botocore.config
import lakefs
import requests
from harness import Cluster, Key, Server
from harness.azurite import Blobs
from harness.connection import Connection

CHECKOUT = Path(__file__).parents[3]


def attempt(cluster, *arguments, **variables):
    """Runs Braid, and returns its exit code and all that it printed. A variable that is None is removed."""
    own = {name: value for name, value in (cluster.variables | variables).items() if value is not None}
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    ended = subprocess.run([cluster.braid, *arguments], env=own, cwd=cluster.folder, timeout=300, **pipes)
    return ended.returncode, ended.stdout


def run_model(**variables):
    command = [sys.executable, "-m", "system.model"]
    own = os.environ | {"STORE": "azurite", "SEEDS": "1"} | variables
    ended = subprocess.run(command, env=own, capture_output=True, text=True)
    assert ended.returncode == 0, ended.stdout[-4000:] + ended.stderr[-4000:]


@dataclass
class Lake:
    cluster: Cluster
    server: Server
    key: Key | None = None

    def __post_init__(self):
        self.key = self.key or self.server.first_key()
        self.blobs = Blobs(Connection(self.cluster.s3_address))
        self.variables = self.key.variables() | {"BRAID_ENDPOINT": f"http://{self.server.grpc}"}

    def run(self, *arguments):
        return self.cluster.command(self.server, self.key, *arguments)

    def attempt(self, *arguments):
        return attempt(self.cluster, *arguments, **self.variables)

    def json(self, *arguments):
        return json.loads(self.run(*arguments, "-o", "json"))

    def put(self, uri, data):
        file = self.cluster.folder / "upload"
        file.write_bytes(data)
        self.run("put", str(file), uri)

    def get(self, uri):
        file = self.cluster.folder / "download"
        file.unlink(missing_ok=True)
        self.run("get", uri, str(file))
        return file.read_bytes()

    def http(self, method, path, **options):
        with requests.Session() as session:
            session.trust_env, session.auth = False, (self.key.id, self.key.secret)
            return session.request(method, self.server.url + path, timeout=120, **options)

    def stat(self, repository, path):
        return self.http(
            "GET", f"/api/v1/repositories/{repository}/refs/main/objects/stat", params={"path": path}
        ).json()

    @property
    def gateway(self):
        config = botocore.config.Config(retries={"total_max_attempts": 1}, proxies={})
        login = {"aws_access_key_id": self.key.id, "aws_secret_access_key": self.key.secret}
        return boto3.client("s3", endpoint_url=self.server.url, region_name="us-east-1", config=config, **login)

    @property
    def lakefs(self):
        return lakefs.Client(host=self.server.url, username=self.key.id, password=self.key.secret)
