"""What the plan names, and what is refused before anything is written."""

import contextlib
import hashlib
import json
import re

import pytest
from api import Api
from harness import BUCKET, Key, LakeFs
from harness.fixtures import new_cluster
from proxy import Proxy
from switch import Switch, credentials

DATA_ETAG = hashlib.md5(b"data").hexdigest()
CONFIGURATION = """
actions: {enabled: false}
auth: {encrypt: {secret_key: hush}}
database: {type: postgres, postgres: {connection_string: "postgres://lakefs:hush@db"}}
blockstore:
  s3:
    credentials: {access_key_id: hush, secret_access_key: hush}
    disable_pre_signed: true
    force_path_style: false
    pre_signed_endpoint: https://s3.example
    server_side_encryption: AES256
gateways.s3:
  domain_name: [s3.lakefs.example]
  fallback_url: https://hush.example
"""


@pytest.fixture(scope="module")
def shared(module_cluster):
    switch = Switch(module_cluster)
    switch.fill("one", "two")
    return switch


@pytest.fixture(scope="module")
def other(request):
    """A lakeFS to which each test adds a repository of its own."""
    for cluster in new_cluster(request):
        yield Switch(cluster)


@pytest.fixture
def source(shared):
    """The lakeFS with the repositories `one` and `two`, and a data folder that does not exist yet."""
    return shared.with_new_folder()


@contextlib.contextmanager
def nothing_is_written(switch):
    """Only lakeFS may add files, which are those of its dumps."""
    before, objects = (switch.rows(), switch.data.exists()), switch.objects()
    yield
    assert (switch.rows(), switch.data.exists()) == before
    assert objects.items() <= switch.objects().items()
    assert all("/_lakefs/" in key for key in switch.objects().keys() - objects.keys())


def test_a_dry_run_counts_and_changes_nothing(source):
    with nothing_is_written(source):
        plan = json.loads(source.run(source.command("--dry-run", "-o", "json")).output)
    counted = [(one["name"], one["branches"], one["tags"], one["uncommitted_changes"]) for one in plan["repositories"]]
    assert counted == [("one", 2, 1, 2), ("two", 2, 1, 2)]
    assert (plan["users"], plan["keys"], plan["refusals"]) == (1, 1, [])


@pytest.mark.parametrize("signs_in", [False, True])
def test_a_wrong_secret_is_refused(source, tmp_path, signs_in):
    source.secret = tmp_path / "secret"
    source.secret.write_text("another secret\n")
    with nothing_is_written(source):
        assert "secret" in source.refused("--first-pass", "--yes", **(credentials(source.key) if signs_in else {}))


def test_a_wrong_key_is_refused(source):
    with nothing_is_written(source):
        source.refused("--first-pass", "--yes", **credentials(Key(source.key.id, "wrong")))


@pytest.mark.parametrize("options", [["--yes"], ["--first-pass"], ["--first-pass", "--yes", "--repository", "typo"]])
def test_an_unclear_request_is_refused(source, options):
    with nothing_is_written(source):
        source.refused(*options)


@pytest.mark.parametrize("version", ["2.0.0", "1.999.0", "0.90.0", "dev"])
def test_an_unknown_version_is_refused_unless_it_is_allowed(source, version):
    def replace_version(method, target, answer):
        return answer.replace(b'"1.84.0"', json.dumps(version).encode())

    with Proxy(source.lakefs.http, replace_version) as proxy, nothing_is_written(source):
        source.source = proxy.url
        said = source.refused("--first-pass", "--yes")
        assert version in said and "--allow-version" in said
        source.refused("--first-pass", "--yes", "--allow-version", "3.0.0")
        source.migrate("--dry-run", "--allow-version", version)


def test_lakefs_1_87_needs_no_option(source):
    with Proxy(source.lakefs.http, lambda method, target, answer: answer.replace(b'"1.84.0"', b'"1.87.0"')) as proxy:
        source.source = proxy.url
        assert "Plan for lakeFS 1.87.0" in source.migrate("--dry-run")


def test_a_taken_name_is_refused_and_can_be_skipped(source):
    source.start_braid()
    own = source.node.first_key().variables() | {"BRAID_ENDPOINT": source.node.endpoint}
    assert source.run([source.cluster.braid, "repo", "create", "two"], **own).code == 0
    source.refused("--first-pass", "--yes")
    source.stop_braid()
    with nothing_is_written(source):
        said = source.refused("--last-pass", "--yes")
    assert "two" in said and "--skip" in said
    source.start_braid()
    listed = source.run([source.cluster.braid, "repo", "list", "-o", "json"], **own).output
    assert [json.loads(line)["name"] for line in listed.splitlines()] == ["two"]
    source.stop_braid()

    source.last_pass("--skip", "two")
    source.start_braid()
    assert source.new.repository("one").paths("main") == ["committed", "doomed", "staged"]
    assert source.new.repository("two").paths("main") == []


@pytest.mark.parametrize("state", ["committed", "uncommitted"])
def test_the_plan_names_hooks_that_will_not_run(other, state):
    repository = other.old.create(state)
    repository.branch("side", "main")
    repository.add_action("main", "pre-merge", "webhook", url=f"http://{other.cluster.s3_address}/check")
    repository.add_action("side", "pre-merge", "lua", script='local azure = require("azure")')
    if state == "committed":
        repository.commit("main")
        repository.commit("side")
    said = other.migrate("--dry-run", "--repository", state)
    assert "--webhook-hosts" in said and f"calls {other.cluster.s3_address}" in said
    assert "'azure'" in said


def test_a_tag_that_braid_cannot_name_is_refused(other):
    other.old.create("tags").call("POST", "tags", {"id": "x" * 300, "ref": "main"})
    with nothing_is_written(other):
        assert "is not a tag name" in other.refused("--dry-run", "--repository", "tags")


def link(repository, branch, path, key, size=4):
    body = {"physical_address": f"s3://{BUCKET}/{key}", "checksum": DATA_ETAG, "size_bytes": size}
    repository.call("PUT", f"branches/{branch}/objects", body, path=path)


def test_the_plan_refuses_all_that_a_pass_does_and_the_other_repositories_are_copied(switch):
    old = switch.old
    switch.fill("broken", "good", "negative", "treeless")
    old.call("POST", "repositories", {"name": "bare", "storage_namespace": f"s3://{BUCKET}/lakefs/bare"}, bare="true")
    first = old.repository("broken").all("refs/main/commits")[-1]["id"]
    switch.postgres.sql(f"delete from kv where partition_key like 'broken-%' and key = 'commits/{first}'")
    link(old.repository("negative"), "main", "link", "raw/file", size=-1)
    tree = old.repository("treeless").get("commits/main")["meta_range_id"]
    switch.bucket.delete_object(Bucket=BUCKET, Key=f"lakefs/treeless/_lakefs/{tree}")
    causes = {"bare": "bare repository", "broken": "not in the dump", "negative": "size", "treeless": tree}

    def assert_all_are_named(said):
        named = dict(re.findall(r"^  (\w+): (.*)", said, re.MULTILINE))
        assert {name: cause in named.get(name, "") for name, cause in causes.items()} == dict.fromkeys(causes, True)
        assert "good" not in named

    with nothing_is_written(switch):
        assert_all_are_named(switch.refused("--dry-run").split("What is refused:")[1])
    said = switch.refused("--first-pass", "--yes")
    assert_all_are_named(said.split("error:")[1])
    assert "good: copied" in said and "stop lakeFS's writes" not in said

    del causes["bare"]
    assert_all_are_named(switch.refused("--last-pass", "--yes", "--skip", "bare").split("error:")[1])
    assert "the last pass read 1 and copied 0" in switch.last_pass("--repository", "good")


def test_a_committed_link_that_only_lakefs_decodes_is_refused_until_the_object_is_copied(other):
    switch, repository = other.with_new_folder(), other.old.create("links")
    repository.branch("side", "main")
    for branch in ("main", "side"):
        switch.bucket.put_object(Bucket=BUCKET, Key=f"raw/{branch} file", Body=b"data")
        link(repository, branch, branch, f"raw/{branch}%20file")
        repository.commit(branch)
    said = switch.refused("--dry-run", "--repository", "links")
    assert "raw/main%20file" in said and "raw/side%20file" in said

    for branch in ("main", "side"):
        switch.bucket.put_object(Bucket=BUCKET, Key=f"raw/{branch}%20file", Body=b"data")
    switch.last_pass("--repository", "links")
    switch.start_braid()
    assert [switch.new.repository("links").read(branch, branch) for branch in ("main", "side")] == [b"data"] * 2
    switch.stop_braid()


def test_a_namespace_that_braid_cannot_write_to_is_refused_before_the_pause(source):
    def deny_writes(method, target, answer):
        return (403, b"<Error><Code>AccessDenied</Code></Error>") if method == "PUT" and "/two/" in target else None

    with Proxy(source.cluster.s3_address, deny_writes) as bucket:
        source.endpoint = bucket.url
        assert "two: Braid cannot write" in source.refused("--dry-run")


def test_the_plan_names_the_settings_and_hooks_stay_off(cluster, tmp_path):
    settings = {"blockstore.s3.disable_pre_signed": True, "actions.enabled": False}
    switch = Switch(cluster, lambda switch: settings)
    repository = switch.old.create("hooked")
    repository.add_action("main", "pre-commit", "lua", script='error("refused")')
    repository.commit("main")
    said = switch.migrate("--dry-run")
    assert "--no-presign" in said and "--lakefs-config" in said

    file = tmp_path / "lakefs.yaml"
    file.write_text(CONFIGURATION)
    said = switch.last_pass("--lakefs-config", str(file))
    section = said.split("Settings for Braid's servers:\n")[1].split("\n\n")[0]
    assert [line.split(":")[0].strip() for line in section.splitlines()] == [
        "disable_pre_signed",
        "actions.enabled",
        "blockstore.s3.credentials",
        "blockstore.s3.pre_signed_endpoint",
        "blockstore.s3.server_side_encryption",
        "gateways.s3.domain_name",
        "gateways.s3.fallback_url",
    ]
    assert "--s3-public-url https://s3.example" in section and "hush" not in said
    switch.start_braid()
    switch.new.repository("hooked").put("main", "new")
    switch.new.repository("hooked").commit("main")


def test_local_storage_is_refused(source):
    blocks = {"type": "local", "local": {"path": str(source.cluster.folder / "blocks")}}
    local = LakeFs(source.cluster, {"blockstore": blocks})
    Api(local.url, local.key).create("on-disk", namespace="local://on-disk")
    source.source = local.url
    with nothing_is_written(source):
        said = source.refused("--first-pass", "--yes")
    assert "on-disk" in said and "local://" in said


def test_restore_says_what_it_left_behind_and_guessed(other):
    switch = other.with_new_folder()
    switch.old.create("survey", "production").branch("main", "production")
    manifest = switch.cluster.folder / "manifest.json"
    manifest.write_text(switch.lakectl(switch.old, "refs-dump", "lakefs://survey"))
    switch.start_braid()
    switch.key = switch.node.first_key()
    options = ["--storage-namespace", f"s3://{BUCKET}/lakefs/survey", "--take-over", "--manifest", str(manifest)]
    ended = switch.try_braid("restore", "survey", *options)
    assert ended.code == 0
    assert all(words in ended.said for words in ("uncommitted", "braid migrate", "--default-branch"))


def test_a_dry_run_keeps_a_data_folder_that_is_named_in_a_roundabout_way(switch):
    switch.fill("one")
    switch.first_pass()
    files = sorted(switch.data.iterdir())
    switch.store = ["--data", str(switch.data.parent / "missing" / ".." / switch.data.name)]
    switch.migrate("--dry-run")
    assert sorted(switch.data.iterdir()) == files
