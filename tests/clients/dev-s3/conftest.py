"""A local S3 for all tests, reached by nothing but the variables that it prints."""

import json
import os
import urllib.request

import pytest

BUCKET = "ranges--use1-az4--x-s3"


class Server:
    def __init__(self, cluster):
        command = [cluster.braid, "dev-s3", "--listen", "127.0.0.1:0", "--bucket", BUCKET, "--bucket", "lake"]
        # Sessions end between one request and the next but one.
        self.process = cluster.start("s3", [*command, "--session-life", "2"])
        self.variables = self.process.exported("AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION")
        self.variables["AWS_EC2_METADATA_DISABLED"] = "true"

    def counters(self):
        """How often each operation on directory buckets was asked for."""
        with urllib.request.urlopen(self.variables["AWS_ENDPOINT_URL"] + "/_dev/counters") as answer:
            operations = json.load(answer)["operations"]
        return {row["operation"]: row["requests"] for row in operations if row["bucket"] == "directory"}

    def stop(self):
        assert self.process.stop() == 0
        return self.process.printed()


@pytest.fixture(scope="session")
def server(shared_cluster):
    server = Server(shared_cluster)
    yield server
    print(server.stop())


@pytest.fixture(autouse=True)
def environment(server, monkeypatch, tmp_path):
    """What the machine says of AWS is not for these tests."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    for name, value in server.variables.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
