"""A server, and its users with each kind of client."""

import json
import os
import re
import subprocess
import time
from contextlib import contextmanager

import boto3
import botocore.config
from lakefs.client import Client


def eventually(check, seconds=30):
    deadline = time.monotonic() + seconds
    while not (result := check()):
        assert time.monotonic() < deadline, "it did not happen in time"
        time.sleep(0.2)
    return result


class Server:
    def __init__(self, cluster, *options, http=None, ca=None, like=None, **variables):
        """`like` is a stopped server whose data it takes over."""
        self.process = cluster.up(*map(str, options), http=http, like=like and like.process, variables=variables)
        self.folder, self.log, self.ca = cluster.folder, self.process.log, ca
        self.data = cluster.folder / self.process.name
        self.url, self.grpc = self.process.url, self.process.endpoint
        self.first_key = like.first_key if like else self.process.first_key()
        self.admin = User(self, **self.first_key.variables())

    def with_key(self, key, secret):
        return User(self, BRAID_ACCESS_KEY_ID=key, BRAID_SECRET_ACCESS_KEY=secret)

    def create_user(self, name, role="none"):
        self.admin.run(f"user create {name} --role {role}")
        said = self.admin.run(f"user key create {name}")
        return self.with_key(*(re.search(label + r"=(\S+)", said).group(1) for label in ["KEY_ID", "ACCESS_KEY"]))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        assert self.process.stop() == 0


class Refused(Exception):
    pass


class User:
    def __init__(self, server, **variables):
        self.server = server
        self.key, self.secret = variables.get("BRAID_ACCESS_KEY_ID"), variables.get("BRAID_SECRET_ACCESS_KEY")
        self.variables = {
            "HOME": server.folder,
            "BRAID_ENDPOINT": server.grpc,
            "BRAID_CA_FILE": server.ca or "",
            **variables,
        }

    def start(self, line):
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        return subprocess.Popen([os.environ["BRAID"], *line.split()], env=self.variables, text=True, **pipes)

    def run(self, line, stdin=""):
        process = self.start(line)
        said, errors = process.communicate(stdin, timeout=120)
        if process.returncode:
            raise Refused(errors + said)
        return said

    @contextmanager
    def watch(self, options=""):
        """Watches `lake`. Yields a function that has the administrator write an object, and tells if its event came."""

        def sees(name):
            self.server.admin.run(f"put - braid://lake/main/{name}", "1")
            return any(name in line.split() for line in process.stdout)

        with self.start(f"watch lake --from earliest {options}") as process:
            try:
                yield sees
            finally:
                process.kill()

    def json(self, line):
        return [json.loads(text) for text in self.run(f"{line} -o json").splitlines()]

    def lakefs(self):
        return Client(host=self.server.url, username=self.key, password=self.secret)

    def s3(self, **keys):
        keys = keys or {"aws_access_key_id": self.key, "aws_secret_access_key": self.secret}
        config = botocore.config.Config(signature_version="s3v4", retries={"total_max_attempts": 1})
        ca = self.server.ca and str(self.server.ca)
        return boto3.client(
            "s3", endpoint_url=self.server.url, region_name="us-east-1", config=config, verify=ca, **keys
        )
