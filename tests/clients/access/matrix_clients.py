"""The stock clients of the matrix. Each has a method for each job that it can do, in the repository `lake`."""

import base64
import functools
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import boto3
import botocore.config
import fsspec
import lakefs
import lakefs_sdk
import pyarrow.dataset
import pyarrow.fs
import servers
from botocore.exceptions import ClientError
from harness import Key
from harness.client import Client, Refused
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.exceptions import ForbiddenError

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "clients/python/src"))
import braid  # noqa: E402

REGION = "us-east-1"


@dataclass(frozen=True)
class Login:
    """A user's access key, or a token with its temporary key for S3."""

    server: servers.Server
    user: str
    key: Key
    token: str | None = None
    session_token: str | None = None

    @property
    def authorization(self) -> str:
        basic = base64.b64encode(f"{self.key.id}:{self.key.secret}".encode()).decode()
        return f"Bearer {self.token}" if self.token else f"Basic {basic}"


class StockClient:
    def __enter__(self) -> Any:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def is_refusal(self, error: Exception) -> bool:
        """Returns whether an error says that a permission is missing."""
        raise NotImplementedError


class CommandLine(StockClient):
    def __init__(self, login: Login) -> None:
        self.user = servers.User(login.server, **{"BRAID_TOKEN": login.token} if login.token else login.key.variables())

    def is_refusal(self, error: Exception) -> bool:
        return isinstance(error, servers.Refused) and '"permission_denied"' in str(error)

    def run(self, line: str, stdin: str = "") -> str:
        return self.user.run(f"{line} -o json", stdin)

    def read(self, ref: str, path: str) -> object:
        return self.run(f"cat braid://lake/{ref}/{path}")

    def list(self, ref: str, folder: str) -> object:
        return re.findall(r'"(?:path|common_prefix|prefix)":"(.*?)"', self.run(f"ls braid://lake/{ref}/{folder}"))

    def diff(self, left: str, right: str) -> object:
        return self.run(f"diff braid://lake/{left} {right}")

    def watch(self, ref: str) -> object:
        return self.run(f"watch braid://lake/{ref}/ --from snapshot --until-now")

    def keep_position(self, name: str, position: str) -> None:
        self.run(f"consumer set lake {name} {position}")

    def write(self, branch: str, path: str, text: str) -> None:
        self.run(f"put - braid://lake/{branch}/{path}", text)

    def delete(self, branch: str, path: str) -> None:
        self.run(f"rm braid://lake/{branch}/{path}")

    def copy(self, branch: str, source: str, target: str) -> None:
        self.run(f"cp braid://lake/{branch}/{source} braid://lake/{branch}/{target}")

    def move(self, branch: str, source: str, target: str) -> None:
        self.run(f"mv braid://lake/{branch}/{source} braid://lake/{branch}/{target}")

    def commit(self, branch: str) -> None:
        self.run(f"commit braid://lake/{branch} -m change")

    def revert(self, branch: str, commit: str) -> None:
        self.run(f"revert braid://lake/{branch} {commit}")

    def create_branch(self, name: str, source: str) -> None:
        self.run(f"branch create braid://lake/{name} --from {source}")

    def merge(self, source: str, branch: str) -> None:
        self.run(f"merge braid://lake/{source} {branch}")

    def merge_what_was_seen(self, source: str, branch: str, commit: str) -> None:
        self.run(f"merge braid://lake/{source} {branch} --expect-source {commit}")

    def merge_keeping_destination(self, source: str, branch: str) -> None:
        self.run(f"merge braid://lake/{source} {branch} --strategy dest-wins --allow-empty")

    def delete_branch(self, branch: str) -> None:
        self.run(f"branch delete braid://lake/{branch} --yes")

    def create_tag(self, name: str, source: str) -> None:
        self.run(f"tag create braid://lake/{name} {source}")

    def delete_tag(self, name: str) -> None:
        self.run(f"tag delete braid://lake/{name}")

    def open_pull_request(self, source: str, branch: str) -> None:
        self.run(f"pr create braid://lake/{source} {branch} --title change")

    def approve(self, pull: str) -> None:
        self.run(f"pr approve braid://lake/{pull}")

    def close_pull_request(self, pull: str) -> None:
        self.run(f"pr close braid://lake/{pull}")

    def merge_pull_request(self, pull: str) -> None:
        self.run(f"pr merge braid://lake/{pull}")

    def protect(self, patterns: Any) -> None:
        self.run(f"repo protect lake --yes {' '.join(patterns)}")

    def grant(self, user: str, path: str) -> None:
        self.run(f"grant reader --user {user} --repo lake --path {path}")

    def read_audit(self, action: str) -> object:
        return self.run(f"audit --repo lake --action {action} --limit 1")

    def create_user(self, name: str) -> None:
        self.run(f"user create {name}")


class Grpc(StockClient):
    def __init__(self, login: Login) -> None:
        self.client = Client([login.server.process.grpc], login.key)
        self.client.login = [("authorization", login.authorization)]
        self.call = self.client.call

    def __exit__(self, *_: object) -> None:
        self.client.__exit__()

    def is_refusal(self, error: Exception) -> bool:
        return isinstance(error, Refused) and error.code == "permission_denied"

    def read(self, ref: str, path: str) -> object:
        return self.client.get(ref, path)

    def list(self, ref: str, folder: str) -> object:
        items = self.call("ListObjects", reference=ref, prefix=folder, delimiter="/").items
        return [item.common_prefix or item.object.path for item in items]

    def diff(self, left: str, right: str) -> object:
        return self.call("ListDiff", left=left, right=right)

    def watch(self, ref: str) -> object:
        return [*self.client.stream("Watch", filter={"refs": [ref]}, until_now=True, **{"from": "snapshot"})]

    def keep_position(self, name: str, position: str) -> None:
        self.call("SetConsumer", name=name, position=position)

    def write(self, branch: str, path: str, text: str) -> None:
        self.client.put(branch, path, text.encode())

    def delete(self, branch: str, path: str) -> None:
        self.call("DeleteObject", branch=branch, path=path)

    def copy(self, branch: str, source: str, target: str) -> None:
        self.call("CopyObject", reference=branch, source=source, branch=branch, path=target)

    def move(self, branch: str, source: str, target: str) -> None:
        self.call("MoveObject", branch=branch, source=source, destination=target)

    def commit(self, branch: str) -> None:
        self.call("Commit", branch=branch, message="change")

    def revert(self, branch: str, commit: str) -> None:
        self.call("Revert", branch=branch, reference=commit)

    def create_branch(self, name: str, source: str) -> None:
        self.call("CreateBranch", name=name, source=source)

    def merge(self, source: str, branch: str) -> None:
        self.call("Merge", source=source, destination=branch)

    def merge_what_was_seen(self, source: str, branch: str, commit: str) -> None:
        change = {"merge": {"repository": "lake", "source": source, "destination": branch}}
        self.call("Publish", change=change, expected={"source_commit_id": commit})

    def merge_keeping_destination(self, source: str, branch: str) -> None:
        choice = {"pattern": "**", "side": "MERGE_SIDE_DESTINATION"}
        self.call("Merge", source=source, destination=branch, choices=[choice], allow_empty=True)

    def delete_branch(self, branch: str) -> None:
        self.call("DeleteBranch", branch=branch)

    def create_tag(self, name: str, source: str) -> None:
        self.call("CreateTag", name=name, reference=source)

    def delete_tag(self, name: str) -> None:
        self.call("DeleteTag", tag=name)

    def open_pull_request(self, source: str, branch: str) -> None:
        self.call("CreatePullRequest", title="change", source=source, destination=branch)

    def approve(self, pull: str) -> None:
        self.call("ApprovePullRequest", id=pull)

    def close_pull_request(self, pull: str) -> None:
        self.call("UpdatePullRequest", id=pull, status="PULL_REQUEST_STATUS_CLOSED")

    def merge_pull_request(self, pull: str) -> None:
        self.call("MergePullRequest", id=pull)

    def protect(self, patterns: Any) -> None:
        self.call("SetBranchProtection", patterns=patterns)

    def grant(self, user: str, path: str) -> None:
        self.call("AddGrant", subject={"user": user}, grant={"role": "reader", "repository": "lake", "path": path})

    def read_audit(self, action: str) -> object:
        return [*self.client.stream("ReadAudit", action=action, limit=1)]

    def create_user(self, name: str) -> None:
        self.call("CreateUser", name=name)


class LakeFsSdk(StockClient):
    def __init__(self, login: Login) -> None:
        key = {"username": login.key.id, "password": login.key.secret}
        client = lakefs.Client(host=login.server.url, **{"access_token": login.token} if login.token else key)
        self.api, self.lake = client.sdk_client, lakefs.Repository("lake", client=client)

    def is_refusal(self, error: Exception) -> bool:
        """As in lakeFS, a missing permission has the status 401. Transactions and files wrap the error."""
        causes = [error, error.__cause__]
        return any(401 in (getattr(one, "status", None), getattr(one, "status_code", None)) for one in causes)

    def read(self, ref: str, path: str) -> object:
        with self.lake.ref(ref).object(path).reader("r") as reader:
            return reader.read()

    def list(self, ref: str, folder: str) -> object:
        return [item.path for item in self.lake.ref(ref).objects(prefix=folder, delimiter="/")]

    def diff(self, left: str, right: str) -> object:
        return [change.path for change in self.lake.ref(left).diff(right)]

    def write(self, branch: str, path: str, text: str) -> None:
        self.lake.branch(branch).object(path).upload(text)

    def delete(self, branch: str, path: str) -> None:
        self.lake.branch(branch).object(path).delete()

    def copy(self, branch: str, source: str, target: str) -> None:
        self.lake.branch(branch).object(source).copy(branch, target)

    def commit(self, branch: str) -> None:
        self.lake.branch(branch).commit("change")

    def revert(self, branch: str, commit: str) -> None:
        self.lake.branch(branch).revert(commit)

    def create_branch(self, name: str, source: str) -> None:
        self.lake.branch(name).create(source)

    def merge(self, source: str, branch: str) -> None:
        self.lake.branch(source).merge_into(branch)

    def merge_keeping_destination(self, source: str, branch: str) -> None:
        self.lake.branch(source).merge_into(branch, strategy="dest-wins", allow_empty=True)

    def transact(self, branch: str, path: str) -> None:
        with self.lake.branch(branch).transact("change") as transaction:
            transaction.object(path).upload("text")

    def delete_branch(self, branch: str) -> None:
        self.lake.branch(branch).delete()

    def create_tag(self, name: str, source: str) -> None:
        self.lake.tag(name).create(source)

    def delete_tag(self, name: str) -> None:
        self.lake.tag(name).delete()

    def open_pull_request(self, source: str, branch: str) -> None:
        pull = lakefs_sdk.PullRequestCreation(title="change", source_branch=source, destination_branch=branch)
        self.api.pulls_api.create_pull_request("lake", pull)

    def close_pull_request(self, pull: str) -> None:
        self.api.pulls_api.update_pull_request("lake", pull, lakefs_sdk.PullRequestBasic(status="closed"))

    def merge_pull_request(self, pull: str) -> None:
        self.api.pulls_api.merge_pull_request("lake", pull)

    def protect(self, patterns: Any) -> None:
        rules = [lakefs_sdk.BranchProtectionRule(pattern=pattern) for pattern in patterns]
        self.api.repositories_api.set_branch_protection_rules("lake", rules)

    def create_user(self, name: str) -> None:
        self.api.auth_api.create_user(lakefs_sdk.UserCreation(id=name))


class Boto3(StockClient):
    def __init__(self, login: Login) -> None:
        self.s3 = boto3.client(
            "s3",
            endpoint_url=login.server.url,
            region_name=REGION,
            aws_access_key_id=login.key.id,
            aws_secret_access_key=login.key.secret,
            aws_session_token=login.session_token,
            config=botocore.config.Config(retries={"total_max_attempts": 1}),
        )

    def is_refusal(self, error: Exception) -> bool:
        return isinstance(error, ClientError) and error.response["Error"]["Code"] == "AccessDenied"

    def read(self, ref: str, path: str) -> object:
        return self.s3.get_object(Bucket="lake", Key=f"{ref}/{path}")["Body"].read()

    def list(self, ref: str, folder: str) -> object:
        page = self.s3.list_objects_v2(Bucket="lake", Prefix=f"{ref}/{folder}", Delimiter="/")
        return [item["Key"] for item in page.get("Contents", [])] + page.get("CommonPrefixes", [])

    def write(self, branch: str, path: str, text: str) -> None:
        self.s3.put_object(Bucket="lake", Key=f"{branch}/{path}", Body=text)

    def delete(self, branch: str, path: str) -> None:
        self.s3.delete_object(Bucket="lake", Key=f"{branch}/{path}")

    def copy(self, branch: str, source: str, target: str) -> None:
        self.s3.copy_object(Bucket="lake", Key=f"{branch}/{target}", CopySource=f"lake/{branch}/{source}")


class PyArrow(StockClient):
    def __init__(self, login: Login) -> None:
        self.files = pyarrow.fs.S3FileSystem(
            endpoint_override=login.server.url,
            region=REGION,
            access_key=login.key.id,
            secret_key=login.key.secret,
            session_token=login.session_token,
        )

    def is_refusal(self, error: Exception) -> bool:
        return isinstance(error, OSError) and "ACCESS_DENIED" in str(error)

    def read(self, ref: str, path: str) -> object:
        with self.files.open_input_stream(f"lake/{ref}/{path}") as file:
            return file.read()

    def list(self, ref: str, folder: str) -> object:
        """A dataset asks whether its path is a file before it lists it."""
        self.files.get_file_info(f"lake/{ref}/{folder}")
        return [one.base_name for one in self.files.get_file_info(pyarrow.fs.FileSelector(f"lake/{ref}/{folder}"))]

    def write(self, branch: str, path: str, text: str) -> None:
        with self.files.open_output_stream(f"lake/{branch}/{path}") as file:
            file.write(text.encode())

    def write_dataset(self, branch: str, folder: str) -> None:
        rows = pyarrow.table({"text": ["text"]})
        pyarrow.dataset.write_dataset(rows, f"lake/{branch}/{folder}", filesystem=self.files, format="parquet")

    def delete(self, branch: str, path: str) -> None:
        self.files.delete_file(f"lake/{branch}/{path}")

    def copy(self, branch: str, source: str, target: str) -> None:
        self.files.copy_file(f"lake/{branch}/{source}", f"lake/{branch}/{target}")

    def move(self, branch: str, source: str, target: str) -> None:
        self.files.move(f"lake/{branch}/{source}", f"lake/{branch}/{target}")


class WebHdfs(StockClient):
    def __init__(self, login: Login) -> None:
        host, port = login.server.process.http.split(":")
        self.files = fsspec.filesystem("webhdfs", host=host, port=int(port), skip_instance_cache=True)
        self.files.session.headers["authorization"] = login.authorization

    def is_refusal(self, error: Exception) -> bool:
        """Hidden paths appear not to exist. fsspec leaves the errors of a transfer's second request as they are."""
        status = getattr(getattr(error, "response", None), "status_code", None)
        return isinstance(error, PermissionError | FileNotFoundError) or status == 403

    def read(self, ref: str, path: str) -> object:
        return self.files.cat_file(f"/lake/{ref}/{path}")

    def list(self, ref: str, folder: str) -> object:
        return self.files.ls(f"/lake/{ref}/{folder}")

    def write(self, branch: str, path: str, text: str) -> None:
        self.files.pipe_file(f"/lake/{branch}/{path}", text.encode())

    def delete(self, branch: str, path: str) -> None:
        self.files.rm(f"/lake/{branch}/{path}")

    def move(self, branch: str, source: str, target: str) -> None:
        self.files.mv(f"/lake/{branch}/{source}", f"/lake/{branch}/{target}")


class Iceberg(StockClient):
    """Its paths are those of tables, such as `_tables/ml/orders`."""

    def __init__(self, login: Login) -> None:
        uri = f"{login.server.url}/iceberg"
        key = {"credential": f"{login.key.id}:{login.key.secret}", "oauth2-server-uri": f"{uri}/v1/oauth/tokens"}
        # Without a region, pyiceberg would ask AWS for one.
        options = ({"token": login.token} if login.token else key) | {"uri": uri, "s3.region": REGION}
        self.catalog = functools.cache(lambda ref: RestCatalog("braid", warehouse=f"lake/{ref}", **options))

    def is_refusal(self, error: Exception) -> bool:
        return isinstance(error, ForbiddenError)

    @staticmethod
    def name(path: str) -> tuple[str, ...]:
        return tuple(path.rstrip("/").split("/")[1:])

    def read(self, ref: str, path: str) -> object:
        return self.catalog(ref).load_table(self.name(path)).scan().to_arrow().to_pylist()

    def list(self, ref: str, folder: str) -> object:
        namespace = self.name(folder)
        return self.catalog(ref).list_tables(namespace) if namespace else self.catalog(ref).list_namespaces()

    def write(self, branch: str, path: str, text: str) -> None:
        rows = pyarrow.table({"text": [text]})
        self.catalog(branch).create_table(self.name(path), rows.schema).append(rows)

    def delete(self, branch: str, path: str) -> None:
        self.catalog(branch).drop_table(self.name(path))

    def move(self, branch: str, source: str, target: str) -> None:
        self.catalog(branch).rename_table(self.name(source), self.name(target))


class PythonPackage(StockClient):
    def __init__(self, login: Login) -> None:
        key = {"access_key_id": login.key.id, "secret_access_key": login.key.secret}
        self.client = braid.Client(login.server.grpc, **{"token": login.token} if login.token else key)
        self.lake = self.client.repository("lake")

    def __exit__(self, *_: object) -> None:
        self.client.close()

    def is_refusal(self, error: Exception) -> bool:
        return isinstance(error, braid.PermissionDeniedError)

    def read(self, ref: str, path: str) -> object:
        return self.lake.ref(ref).read(path)

    def list(self, ref: str, folder: str) -> object:
        return [item.path for item in self.lake.ref(ref).ls(folder)]

    def diff(self, left: str, right: str) -> object:
        return [change.path for change in self.lake.ref(left).diff(right)]

    def watch(self, ref: str) -> object:
        return [event.path for event in self.lake.watch("snapshot", refs=[ref], until_now=True)]

    def write(self, branch: str, path: str, text: str) -> None:
        self.lake.branch(branch).write(path, text)

    def delete(self, branch: str, path: str) -> None:
        self.lake.branch(branch).delete(path)

    def copy(self, branch: str, source: str, target: str) -> None:
        self.lake.branch(branch).copy(source, target)

    def move(self, branch: str, source: str, target: str) -> None:
        self.lake.branch(branch).move(source, target)

    def commit(self, branch: str) -> None:
        self.lake.branch(branch).commit("change")

    def create_branch(self, name: str, source: str) -> None:
        self.lake.create_branch(name, source)

    def merge(self, source: str, branch: str) -> None:
        self.lake.branch(branch).merge(source)

    def merge_what_was_seen(self, source: str, branch: str, commit: str) -> None:
        seen = self.lake.branch(branch).preview_merge(source)
        assert [*seen.changes()]
        self.lake.branch(branch).merge(source, expect_head=seen.head, expect_source=commit)

    def merge_keeping_destination(self, source: str, branch: str) -> None:
        self.lake.branch(branch).merge(source, prefer="destination")

    def delete_branch(self, branch: str) -> None:
        self.lake.delete_branch(branch)

    def create_tag(self, name: str, source: str) -> None:
        self.lake.create_tag(name, source)

    def delete_tag(self, name: str) -> None:
        self.lake.delete_tag(name)
