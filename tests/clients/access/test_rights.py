"""The main job as four users, by each kind of client."""

import json
from contextlib import contextmanager

import lakefs
import lakefs_sdk
import pytest
import requests
from botocore.exceptions import ClientError
from lakefs.exceptions import NotAuthorizedException
from lakefs_sdk.exceptions import UnauthorizedException
from servers import Refused, User


class CommandLine:
    """It calls by gRPC."""

    def __init__(self, user):
        self.user = user

    def put(self, ref, path, text):
        self.user.run(f"put - braid://lake/{ref}/{path}", text)

    def get(self, ref, path):
        return self.user.run(f"cat braid://lake/{ref}/{path}")

    def paths(self, ref):
        return [item["object"]["path"] for item in self.user.json(f"ls -r braid://lake/{ref}/")]

    def delete(self, ref, path):
        self.user.run(f"rm braid://lake/{ref}/{path}")

    def branch(self, name):
        self.user.run(f"branch create braid://lake/{name}")

    def commit(self, ref):
        self.user.run(f"commit braid://lake/{ref} -m change")

    def merge(self, source):
        self.user.run(f"merge braid://lake/{source} main")


class Sdk:
    def __init__(self, user):
        self.lake = lakefs.Repository("lake", client=user.lakefs())

    def put(self, ref, path, text):
        self.lake.branch(ref).object(path).upload(text)

    def get(self, ref, path):
        with self.lake.ref(ref).object(path).reader("r") as reader:
            return reader.read()

    def paths(self, ref):
        return [item.path for item in self.lake.ref(ref).objects()]

    def delete(self, ref, path):
        self.lake.branch(ref).object(path).delete()

    def branch(self, name):
        self.lake.branch(name).create("main")

    def commit(self, ref):
        self.lake.branch(ref).commit("change")

    def merge(self, source):
        self.lake.branch(source).merge_into("main")


class S3(CommandLine):
    """S3 has no calls for refs."""

    def put(self, ref, path, text):
        self.user.s3().put_object(Bucket="lake", Key=f"{ref}/{path}", Body=text)

    def get(self, ref, path):
        return self.user.s3().get_object(Bucket="lake", Key=f"{ref}/{path}")["Body"].read().decode()

    def paths(self, ref):
        pages = self.user.s3().get_paginator("list_objects_v2")
        pages = pages.paginate(Bucket="lake", Prefix=f"{ref}/", PaginationConfig={"PageSize": 1})
        return [item["Key"].removeprefix(f"{ref}/") for page in pages for item in page["Contents"]]

    def delete(self, ref, path):
        self.user.s3().delete_object(Bucket="lake", Key=f"{ref}/{path}")


@contextmanager
def lacks(action):
    errors = Refused, NotAuthorizedException, UnauthorizedException, PermissionError, ClientError
    # The high-level SDK keeps only the status.
    with pytest.raises(errors, match=f"lacks the permission \\w+:{action}|code: 401"):
        yield


@pytest.fixture
def admin(server):
    server.admin.run("repo create lake")
    for path in ["images/a", "salaries/all"]:
        CommandLine(server.admin).put("main", path, path)
    CommandLine(server.admin).commit("main")
    return server.admin


@pytest.mark.parametrize("kind", [CommandLine, Sdk, S3])
def test_the_main_job_as_four_users(server, admin, kind):
    reader = kind(server.create_user("reader", "reader --repo lake --ref main"))
    maintainer = kind(server.create_user("maintainer", "maintainer --repo lake"))
    writer, stranger = kind(server.create_user("writer")), kind(server.create_user("stranger", "writer --repo other"))
    for line in [
        "group create ml",
        "group add ml writer",
        "grant writer --group ml --repo lake --ref dev-* --path images/",
    ]:
        admin.run(line)

    writer.branch("dev-1")
    writer.put("dev-1", "images/b", "new")
    writer.delete("dev-1", "images/a")
    assert writer.paths("dev-1") == ["images/b"]
    writer.commit("dev-1")
    for action, refused in [
        ("CreateBranch", lambda: writer.branch("release")),
        ("WriteObject", lambda: writer.put("main", "images/b", "new")),
        ("WriteObject", lambda: writer.put("dev-1", "salaries/all", "0")),
        ("DeleteObject", lambda: writer.delete("dev-1", "salaries/all")),
        ("ReadObject", lambda: writer.get("dev-1", "salaries/all")),
        ("ReadObject", lambda: writer.get("dev-1", "salaries/absent")),
        ("MergeBranch", lambda: writer.merge("dev-1")),
        ("ReadObject", lambda: reader.get("dev-1", "images/b")),
        ("WriteObject", lambda: reader.put("main", "a", "1")),
        ("CommitBranch", lambda: reader.commit("main")),
        ("ReadObject", lambda: stranger.get("main", "images/a")),
        ("ListObjects", lambda: stranger.paths("main")),
    ]:
        with lacks(action):
            refused()
    maintainer.merge("dev-1")
    assert reader.paths("main") == ["images/b", "salaries/all"]
    assert reader.get("main", "images/b") == "new"
    assert len(admin.json("audit --refused --user reader")) >= 3


def test_totals_diffs_searches_and_the_feed_have_only_visible_paths(server, admin):
    reader = server.create_user("reader", "reader --repo lake --path images/")
    for line in [
        "diff braid://lake/main~1 main",
        "find braid://lake/main/ size>0",
        "blame braid://lake/main/",
        "watch lake --from earliest --until-now",
    ]:
        assert "salaries" in admin.run(line) and "images/" in reader.run(line) and "salaries" not in reader.run(line)
    assert reader.json("du braid://lake/main/")[-1]["bytes"] == len("images/a")
    assert reader.run("can-i ReadObject lake/main/images/a").startswith("yes")
    with pytest.raises(Refused, match="no role or policy allows it"):
        reader.run("can-i ReadObject lake/main/salaries/all")


@pytest.mark.parametrize("limits", ["--ref dev-* --path images/", "--ref dev-1", "--path images/"])
def test_a_limited_writer_commits_a_working_copy_to_its_branch_only(server, admin, tmp_path, limits):
    writer = server.create_user("writer", f"writer --repo lake {limits}")
    admin.run("branch create braid://lake/dev-1")
    for ref in ["dev-1", "main"]:
        writer.run(f"clone braid://lake/{ref} {tmp_path / ref}")
        (tmp_path / ref / "images/b").write_text("new")
    writer.run(f"commit {tmp_path / 'dev-1'} -m change")
    assert CommandLine(admin).paths("dev-1@") == ["images/a", "images/b", "salaries/all"]
    assert admin.json("audit --refused --user writer") == []
    if "--ref" in limits:
        with lacks("CreateBranch"):
            writer.run(f"commit {tmp_path / 'main'} -m change")
        assert CommandLine(admin).paths("main") == ["images/a", "salaries/all"]


def test_a_batch_deletes_only_what_it_may(server, admin):
    writer, paths = server.create_user("writer", "writer --repo lake --path images/"), ["images/a", "salaries/all"]
    errors = (
        writer.lakefs().sdk_client.objects_api.delete_objects("lake", "main", lakefs_sdk.PathList(paths=paths)).errors
    )
    assert [(error.path, error.status_code) for error in errors] == [("salaries/all", 401)]
    result = writer.s3().delete_objects(Bucket="lake", Delete={"Objects": [{"Key": f"main/{path}"} for path in paths]})
    assert [(error["Key"], error["Code"]) for error in result["Errors"]] == [("main/salaries/all", "AccessDenied")]
    assert CommandLine(admin).paths("main") == ["salaries/all"]


def test_conditions_tell_nothing_without_the_right(server, admin):
    s3 = server.create_user("reader", "reader --repo lake --path images/").s3()
    for key in ["main/salaries/all", "main/salaries/absent"]:
        for condition in [{"IfMatch": '"0"'}, {"IfNoneMatch": "*"}, {"Range": "bytes=999-"}]:
            with pytest.raises(ClientError, match="403"):
                s3.head_object(Bucket="lake", Key=key, **condition)


def test_credentials_for_a_job(server, admin):
    maker = server.create_user("maker", "writer --repo lake")
    [made] = maker.json("token writer --repo lake --ref main --path out/ --lifetime 10m")
    keys = {f"aws_{name}": made[name] for name in ["access_key_id", "secret_access_key", "session_token"]}
    job = User(server, BRAID_TOKEN=made["token"])
    s3 = job.s3(**keys)
    s3.put_object(Bucket="lake", Key="main/out/a", Body="1")
    url = s3.generate_presigned_url("get_object", {"Bucket": "lake", "Key": "main/out/a"})
    assert requests.get(url).text == CommandLine(job).get("main", "out/a") == "1"
    with pytest.raises(ClientError, match="token's scope"):
        s3.get_object(Bucket="lake", Key="main/images/a")
    with lacks("CreateCredentials"):
        job.run("user key create maker")
    with pytest.raises(Refused, match="no longer than"):
        job.run("token reader --repo lake --lifetime 1h")
    with pytest.raises(ClientError, match="session token"):
        job.s3(**{**keys, "aws_session_token": None}).list_buckets()
    admin.run(f"user key delete maker {maker.key}")
    assert requests.get(url).status_code == 403


def test_groups_and_policies_by_the_sdk(server, admin):
    api, user = admin.lakefs().sdk_client.auth_api, Sdk(server.create_user("ada"))
    deny = lakefs_sdk.Statement(
        effect="deny", action=["fs:*"], resource="arn:lakefs:fs:::repository/lake/object/salaries/*"
    )
    api.create_policy(lakefs_sdk.Policy(id="NoSalaries", statement=[deny]))
    api.create_group(lakefs_sdk.GroupCreation(id="team"))
    for group in ["team", "Developers"]:
        api.add_group_membership(group, "ada")
    api.attach_policy_to_group("team", "NoSalaries")
    assert api.get_policy("NoSalaries").statement[0].resource == deny.resource
    assert "NoSalaries" in [policy.id for policy in api.list_user_policies("ada", effective=True).results]
    assert [group.id for group in api.list_user_groups("ada").results] == ["Developers", "team"]
    assert user.paths("main") == ["images/a"]
    api.delete_policy("NoSalaries")
    assert user.paths("main") == ["images/a", "salaries/all"]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_policy_is_read_as_editors_save_it_or_refused_by_its_fault(server, tmp_path, encoding):
    def create(**fields):
        statement = {"effect": "allow", "action": ["fs:ReadObject"], "resource": "*", **fields}
        (tmp_path / "p.json").write_text(json.dumps({"statement": [statement]}), encoding)
        server.admin.run(f"policy create p {tmp_path}/p.json")

    for fault, fields in [
        ("fs:RaedObject", {"action": ["fs:RaedObject"]}),
        ("arn:aws:s3", {"resource": "arn:aws:s3:::lake"}),
        ("principal", {"principal": "ada"}),
    ]:
        with pytest.raises(Refused, match=fault):
            create(**fields)
    create()
    assert "fs:ReadObject" in server.admin.run("policy show p")
