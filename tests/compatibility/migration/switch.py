"""A lakeFS on PostgreSQL, and the operator who moves it to Braid."""

import copy
import hashlib
import re
import secrets
import subprocess
from dataclasses import dataclass

import boto3
import botocore.config
from api import Api
from harness import BUCKET, LakeFs, Postgres, program
from harness.lakefs import SECRET_KEY
from harness.postgres import USER


@dataclass(frozen=True)
class Ended:
    code: int
    output: str
    said: str


def s3_client(url, key_id, secret):
    config = botocore.config.Config(signature_version="s3v4", retries={"total_max_attempts": 1}, proxies={})
    login = {"aws_access_key_id": key_id, "aws_secret_access_key": secret}
    return boto3.client("s3", endpoint_url=url, region_name="us-east-1", config=config, **login)


class Switch:
    """`old` is lakeFS's API. `new` is Braid's, with the same key, once `start_braid` has been called.

    `prepare` may start more servers, and returns settings of lakeFS.
    """

    def __init__(self, cluster, prepare=lambda switch: {}):
        self.cluster = cluster
        cluster.s3()
        self.postgres = Postgres(cluster, settings={"fsync": "off"})
        settings = {"logging.level": "WARN", **prepare(self)}
        self.lakefs = LakeFs(cluster, settings, postgres=self.postgres)
        self.key = self.lakefs.key
        self.old = Api(self.lakefs.url, self.key)
        self.endpoint = cluster.variables["BRAID_S3_ENDPOINT"]
        self.bucket = s3_client(self.endpoint, "dev-s3", "dev-s3-secret")
        self.dump, self.secret = cluster.folder / "kv.json", cluster.folder / "secret"
        self.secret.write_text(f"{SECRET_KEY}\n")
        self.lakefs.dump_kv(self.dump)
        self.data = cluster.folder / "braid"
        # Options for another store replace the data folder.
        self.store = None
        self.source = self.lakefs.url
        self.node = None

    def with_new_folder(self):
        """Returns a switch from the same lakeFS to another installation of Braid."""
        other = copy.copy(self)
        other.data, other.node = self.cluster.folder / f"braid-{secrets.token_hex(4)}", None
        return other

    def fill(self, *names):
        """Creates small repositories with a commit, a tag, a second branch and uncommitted changes."""
        for name in names:
            repository = self.old.create(name)
            repository.put("main", "committed", name.encode())
            repository.put("main", "doomed")
            repository.call("POST", "tags", {"id": "v1", "ref": repository.commit("main")})
            repository.branch("side", "main")
            repository.put("main", "staged", b"staged")
            repository.delete("side", "doomed")

    def command(self, *options):
        """Returns the command line of `braid migrate`."""
        source = ["--from", self.source, "--kv-dump", str(self.dump), "--secret-key-file", str(self.secret)]
        store = self.store or ["--data", str(self.data)]
        storage = ["--storage", f"s3://{BUCKET}/braid", "--s3-endpoint", self.endpoint]
        return [self.cluster.braid, "migrate", *source, *store, *storage, *options]

    def variables(self):
        """Returns an operator's environment, which has no settings of Braid."""
        return {name: value for name, value in self.cluster.variables.items() if not name.startswith("BRAID_")}

    def run(self, command, **variables):
        own = self.variables() | variables
        pipes = {"stdin": subprocess.DEVNULL, "capture_output": True, "text": True, "errors": "replace"}
        ended = subprocess.run(command, env=own, cwd=self.cluster.folder, timeout=300, **pipes)
        print(f"$ {' '.join(command)}\n{ended.stdout[-8000:]}{ended.stderr[-8000:]}")
        assert "panicked" not in ended.stderr
        return Ended(ended.returncode, ended.stdout, ended.stdout + ended.stderr)

    def migrate(self, *options, **variables):
        ended = self.run(self.command(*options), **variables)
        assert ended.code == 0, ended.said
        return ended.said

    def refused(self, *options, **variables):
        ended = self.run(self.command(*options), **variables)
        assert ended.code != 0, ended.said
        return ended.said

    def first_pass(self, *options):
        return self.migrate("--first-pass", "--yes", *options)

    def last_pass(self, *options):
        return self.migrate("--last-pass", "--yes", *options)

    def rehearse(self, *options):
        return self.migrate("--rehearse", "--yes", *options)

    def reading_database(self):
        """Returns the options by which the command reads lakeFS's database."""
        return ["--lakefs-database", f"{self.postgres.url}?sslmode=disable"]

    def start_braid(self, **variables):
        if not self.data.exists():
            # The tests of a module share one bucket.
            variables["BRAID_NEW_INSTALLATION"] = "true"
        self.node = self.cluster.up(like=self.node, variables={"BRAID_DATA": str(self.data), **variables})
        self.new = Api(self.node.url, self.key)

    def stop_braid(self):
        assert self.node.stop() == 0

    def try_braid(self, *arguments):
        return self.run([self.cluster.braid, *arguments], BRAID_ENDPOINT=self.node.endpoint, **self.key.variables())

    def braid(self, *arguments):
        ended = self.try_braid(*arguments)
        assert ended.code == 0, ended.said
        return ended.output

    def lakectl(self, api, *arguments):
        ended = self.run([program("LAKECTL"), *arguments], LAKECTL_SERVER_ENDPOINT_URL=api.url, **credentials(api.key))
        assert ended.code == 0, ended.said
        return ended.output

    def objects(self):
        """Returns the entity tag of each object in the bucket."""
        pages = self.bucket.get_paginator("list_objects_v2").paginate(Bucket=BUCKET)
        return {found["Key"]: found["ETag"] for page in pages for found in page.get("Contents", [])}

    def rows(self):
        """Returns a digest of lakeFS's database, without its heartbeat and its tasks for dumps."""
        rows = "select * from kv where partition_key <> 'catalog' and key not like 'tasks/DR%' order by 1, 2"
        return hashlib.sha256(self.postgres.sql(rows).encode()).hexdigest()

    def freeze(self, said):
        """Stops lakeFS's writes with the statements that a first pass has printed, as lakeFS's own role."""
        statements = re.findall(r"^ +(create .*;)\s*$", said, re.MULTILINE)
        assert statements, said
        self.postgres.sql(f"set role {USER}", *statements)
        (self.undo,) = re.findall(r"`([^`]+)` undoes it", said)

    def thaw(self):
        """Makes lakeFS writable as the first pass has said, and restarts it without its cache."""
        self.postgres.sql(f"set role {USER}", self.undo)
        self.lakefs.restart_cold()


def credentials(key):
    return {"LAKECTL_CREDENTIALS_ACCESS_KEY_ID": key.id, "LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY": key.secret}
