"""A server with two small repositories, and its command line."""

import json
import shlex

import pytest
from harness import Failure, Key
from harness.connection import S3, Connection

ERASE = "erase lake keys/a --reason Leaked --yes"


class Lake:
    """The repositories `lake`, with `keys/a` and `kept`, and `pond`. `ada` administers only `lake`."""

    def __init__(self, cluster, proxy):
        self.cluster = cluster
        self.proxy = proxy
        login = Key(cluster.variables["AWS_ACCESS_KEY_ID"], cluster.variables["AWS_SECRET_ACCESS_KEY"])
        self.bucket = S3(Connection(cluster.s3_address), login)
        self.node = cluster.up(variables={"BRAID_S3_ENDPOINT": proxy.url})
        self.keys = {"admin": self.node.first_key()}
        for line in ("repo create lake", "repo create pond", "user create ada --role admin --repo lake"):
            self.run(line)
        self.keys["ada"] = Key.printed_in(self.run("user key create ada"))
        self.put("keys/a", "secret")
        self.put("kept", "public")
        self.run("commit @ -m Files")

    def run(self, line, user="admin"):
        arguments = shlex.split(line.replace("@", "braid://lake/main"))
        return self.cluster.command(self.node, self.keys[user], *arguments)

    def json(self, line):
        return json.loads(self.run(f"{line} -o json"))

    def fails(self, line, status, said, user="admin"):
        with pytest.raises(Failure, match=f"(?s)` ended with {status}: .*{said}"):
            self.run(line, user)

    def put(self, path, text):
        (self.cluster.folder / "file").write_text(text)
        self.run(f"put file @/{path}")

    def address(self, path):
        return self.json(f"stat @/{path}")["physical_address"]

    def request(self, user="admin"):
        """Returns the id of an erasure that awaits approval."""
        self.run("erase approval lake on")
        self.fails(ERASE, 3, "approv", user)
        return self.json("erase list lake")["id"]

    def assert_intact(self):
        assert [self.run("cat @/keys/a"), self.run("cat @/kept")] == ["secret", "public"]
