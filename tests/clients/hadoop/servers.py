"""Servers that speak WebHDFS, and Hadoop's client. Each server has the directory /lake/main."""

import getpass
import json
import os
import re
import subprocess
from functools import cached_property, partial
from pathlib import Path

from harness import Failure, Key

MAIN = "/lake/main"
# Tests end before the optimising compiler pays for itself.
SHORT_RUN = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")


def java(cluster, *arguments, classes=()):
    """Returns a command that keeps its temporary files in the cluster's folder."""
    properties = {
        "java.io.tmpdir": cluster.folder,
        "hadoop.tmp.dir": cluster.folder / "hadoop",
        "test.build.data": cluster.folder / "local",
        "log4j.configuration": Path(__file__).with_name("log4j.properties").as_uri(),
    }
    path = ":".join([*map(str, classes), os.environ["HADOOP_CLASSES"]])
    return ["java", "-cp", path, *(f"-D{name}={value}" for name, value in properties.items()), *arguments]


class Braid:
    """A process with an HTTP port, and the node that takes the commands of an administrator."""

    def __init__(self, cluster, gateway, node, key, ca=None):
        self.cluster, self.process, self.node, self.key, self.ca = cluster, gateway, node, key, ca
        self.url = f"{'https' if ca else 'http'}://{gateway.http}"
        self.uri = f"{'swebhdfs' if ca else 'webhdfs'}://{gateway.http}"
        self.root = self.uri + MAIN
        self.run("repo", "create", "lake")

    def run(self, *arguments, key=None):
        """Runs the command line, and returns its output."""
        trust = ["--ca-file", self.ca] if self.ca else []
        return self.cluster.command(self.node, key or self.key, *trust, *arguments)

    def create_user(self, name, role=None):
        """Returns the key of a new user, who has this role in `lake`."""
        self.run("user", "create", name, "--role", "none")
        if role:
            self.run("grant", role, "--user", name, "--repo", "lake")
        return Key.printed_in(self.run("user", "key", "create", name))

    def create_token(self, key=None):
        return self.run("token", "hadoop", "--gateway", self.url, key=key).strip()

    @cached_property
    def token(self):
        return self.create_token()

    @property
    def variables(self):
        """How Hadoop signs in."""
        return {"HADOOP_TOKEN": self.token}

    @property
    def login(self):
        """How a request signs in."""
        return {"delegation": self.token}


class Up(Braid):
    """`braid up`. `ca` is the authority of its HTTP port, if the options give that TLS."""

    def __init__(self, cluster, *options, ca=None, **variables):
        self._start = partial(cluster.up, *options, variables=variables)
        server = self._start()
        self.data = cluster.folder / server.name
        super().__init__(cluster, server, server, server.first_key(), ca)

    def restart(self):
        self.process.stop()
        self.process = self.node = self._start(like=self.process)


class Hdfs:
    """A real HDFS, whose clients are its superuser. `native` is the root by its own protocol."""

    token = ca = None

    def __init__(self, cluster, synced=False, options=SHORT_RUN):
        arguments = ["Hdfs", str(cluster.folder / "hdfs"), "synced" if synced else "unsynced"]
        self.process = cluster.start("hdfs", java(cluster, *options, *arguments))
        ready = re.compile(r"HDFS is ready: http=(\S+) rpc=(\S+)\n")
        self.process.wait_until("is ready", lambda: ready.search(log(self.process)))
        http, rpc = ready.search(log(self.process)).groups()
        self.url, self.uri = f"http://{http}", f"webhdfs://{http}"
        self.root, self.native = self.uri + MAIN, f"hdfs://{rpc}{MAIN}"
        self.variables, self.login = {}, {"user.name": getpass.getuser()}


def log(process):
    return "".join(file.read_text(errors="replace") for file in {process.output, process.log})


class Thrown(Failure):
    """An exception in Java. `kind` is the name of its class, without the package."""

    def __init__(self, answer):
        super().__init__(answer["trace"])
        self.kind = answer["error"].rsplit(".", 1)[-1]


class Jvm:
    """A program that serves calls, as in java/Calls.java. It ends with the `with` block."""

    def __init__(self, cluster, variables, *arguments, classes=()):
        self.log = cluster.folder / "clients.log"
        with self.log.open("ab") as errors:
            self.child = subprocess.Popen(
                java(cluster, *arguments, classes=classes),
                env=cluster.variables | variables,
                cwd=cluster.folder,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                encoding="utf-8",
            )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.child.kill()
        self.child.communicate()

    def call(self, *words):
        print(json.dumps([str(word) for word in words]), file=self.child.stdin, flush=True)
        line = self.child.stdout.readline()
        if not line:
            raise Failure(f"the JVM ended:\n{self.log.read_text(errors='replace')[-3000:]}")
        answer = json.loads(line)
        if "error" in answer:
            raise Thrown(answer)
        return answer["result"]
