"""What the plan names, and what is refused before anything is written."""

import contextlib
import json

import pytest
from api import Api
from harness import BUCKET, Key, LakeFs
from harness.fixtures import new_cluster
from proxy import Proxy
from switch import Switch, credentials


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
    before = switch.rows(), switch.objects(), switch.data.exists()
    yield
    assert (switch.rows(), switch.objects(), switch.data.exists()) == before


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


def test_a_taken_name_is_refused_and_can_be_skipped(source):
    source.start_braid()
    own = source.node.first_key().variables() | {"BRAID_ENDPOINT": source.node.endpoint}
    assert source.run([source.cluster.braid, "repo", "create", "two"], **own).code == 0
    source.refused("--first-pass", "--yes")
    source.stop_braid()
    with nothing_is_written(source):
        said = source.refused("--first-pass", "--yes")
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
