"""The same actions on Braid and on lakeFS's server."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from lakes import action, lua, parquet, webhook
from servers import eventually

FILE = {"a": "1"}
# The arguments of each validator, and merges: their files, their metadata, and why they are refused.
VALIDATORS = {
    "commit_metadata": (
        {"ticket": "^[A-Z]+-[0-9]+$"},
        [
            (FILE, {}, "the commit has no ticket"),
            (FILE, {"ticket": "soon"}, "ticket is not like"),
            (FILE, {"ticket": "DATA-1"}, None),
        ],
    ),
    "file_formats": (
        {"prefix": "tables/", "endings": [".parquet", ".orc"]},
        [
            ({f"tables/{name}": "1" for name in ["a.orc", "b.orc", "c.orc", "d.csv"]}, {}, "tables/d.csv has the"),
            ({"tables/a.parquet": "1", "tables/_log/1.json": "1", "notes.txt": "1"}, {}, None),
            ({"tables/a.parquet": None}, {}, None),
        ],
    ),
    "data_sets": (
        {"prefix": "sets/", "fields": {"owner": "string", "personal": "boolean"}},
        [
            ({"sets/a/1": "1"}, {}, "sets/a/dataset.yaml is missing"),
            ({"sets/a/dataset.yaml": "owner: ml\npersonal: 3"}, {}, "needs the boolean personal"),
            ({"sets/a/1": "1", "sets/a/dataset.yaml": "owner: ml\npersonal: false"}, {}, None),
        ],
    ),
    "parquet_schemas": (
        {"prefix": "tables/", "forbidden": "^(email|ssn)$"},
        [
            ({"tables/a": parquet(id=[1], email=["a"])}, {}, "tables/a has the BYTE_ARRAY column email"),
            ({"tables/a": parquet(user=[{"ssn": 1}])}, {}, "tables/a has the INT64 column ssn"),
            ({"tables/a": parquet(id=[1], tags=[["a"]])}, {}, None),
        ],
    ),
}


@pytest.mark.parametrize("name", VALIDATORS)
def test_validators_give_the_same_verdicts(both, name):
    args, merges = VALIDATORS[name]
    script = (Path(__file__).parent / f"validators/{name}.lua").read_text()
    hook = {"type": "lua", "properties": {"script_path": "check.lua", "args": args}}
    for lake in both:
        lake.install(action({"pre-merge": {"branches": ["ma?n"]}}, hook), **{"check.lua": script})
        for files, metadata, cause in merges:
            response = lake.try_merge(lake.side(files), **metadata)
            assert response.status_code == (412 if cause else 200), (lake.url, response.text)
            assert (cause or "") in response.text, lake.url


def test_payloads_have_each_field_of_lakefs_with_its_meaning(both, endpoint):
    changes = ["commit", "merge", "revert", "cherry-pick", "create-branch", "delete-branch", "create-tag", "delete-tag"]
    events = ["prepare-commit"] + [f"{when}-{change}" for change in changes for when in ["pre", "post"]]
    secret = "{{ ENV.LAKEFSACTION_TOKEN }}/{{ ENV.OTHER_SECRET }}"
    hook = webhook(f"{endpoint.url}/pass?a=1", query_params={"b": ["2", "3"]}, headers={"X-Token": secret})
    payloads = []
    for lake in both:
        names = {lake.name: "repository", lake.install(action(" ".join(events), hook)): "first"}
        lake.call("POST", "branches", {"name": "side", "source": "main"})
        lake.put("side", "a")
        names[lake.commit("side", key="value")] = "commit"
        names[lake.try_merge("side", key="merged").json()["reference"]] = "merge"
        lake.call("POST", "branches/side/revert", {"ref": "side", "parent_number": 0})
        names[lake.head("side")] = "revert"
        names[lake.call("POST", "branches/side/cherry-pick", {"ref": "side~1"}).json()["id"]] = "pick"
        lake.call("POST", "tags", {"id": "v1", "ref": "main"})
        # lakeFS loses a hook whose ref is gone.
        eventually(lambda: len(endpoint.calls) == 16)
        lake.call("DELETE", "tags/v1")
        lake.call("DELETE", "branches/side")
        eventually(lambda: len(endpoint.calls) == 20)
        assert {(call.path, call.headers["X-Token"]) for call in endpoint.calls} == {
            ("/pass?a=1&b=2&b=3", "planted-token/")
        }
        by_event = {}
        for body in (call.body for call in endpoint.calls):
            assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", body.pop("event_time"))
            ids = re.compile("|".join(names))
            named = {key: ids.sub(lambda id, names=names: names[id[0]], str(value)) for key, value in body.items()}
            by_event[body["event_type"], body.get("branch_id")] = named
        payloads.append(by_event)
        endpoint.calls.clear()
    ours, theirs = payloads
    assert ours["pre-commit", "side"]["prepared_commit_id"] == "commit"
    assert ours["pre-merge", "main"]["base_commit_id"] == "first"
    for payload in ours.values():
        for added in ["run_id", "base_commit_id", "prepared_commit_id"]:
            payload.pop(added, None)
    assert ours == theirs


EXPRESSIONS = """
require("strings").split("a,b,,c", ",")
require("strings").replace("aaa", "a", "b", 2)
require("strings").trim(" a ")
require("strings").contains("abc", "bc")
require("regexp").compile("(a+)(b)?").find_all_submatch("aab a", -1)
require("regexp").quote_meta("a.b*c")
require("path").parse("a/b/c.csv")
require("path").parse("a/b/")
require("path").join("/", "a/", "b", "c")
require("path").is_hidden("a/_b/c")
require("encoding/json").unmarshal('{"a": [1, 2.5, "x", true], "b": {}}')
require("encoding/yaml").unmarshal("a: [1, x]")
require("encoding/base64").encode("hello?>")
require("encoding/base64").url_encode("hello?>")
require("encoding/hex").encode(require("crypto/sha256").digest("a"))
require("encoding/hex").encode(require("crypto/hmac").sign_sha256("a", "key"))
require("net/url").parse("s3://bucket/a%20b?x=1#y")
require("time").format(require("time").parse_iso("2024-02-29T10:20:30+01:00"), "Jan 2 2006 15:04", "UTC")
#require("uuid").new()
bit32.band(12, 10)
string.format("%d %s", 3, "x") .. args.number .. #args.list
username .. action.event_type .. action.hook_id .. action.commit.message
action.branch_id == action.source_ref
select(2, require("lakefs").diff_branch(action.repository_id, action.branch_id)).results[1].path
select(2, require("lakefs").get_object(action.repository_id, action.branch_id, "a"))
(require("lakefs").stat_object(action.repository_id, action.branch_id, "missing"))
""".strip().splitlines()


def test_modules_compute_the_same(both):
    script = "".join(f'print("=" .. require("encoding/json").marshal({{v = {line}}}))\n' for line in EXPRESSIONS)
    printed = []
    for lake in both:
        lake.install(action({"pre-commit": {"branches": ["side-*"]}}, lua(script, args={"number": 7, "list": [1, 2]})))
        lake.side({"a": "content"})
        printed.append(re.findall("^=(.*)", lake.hooks(lake.runs()[0])[0][1], re.MULTILINE))
    assert len(printed[0]) == len(EXPRESSIONS)
    assert printed[0] == printed[1]


def test_conditions_and_runs_as_lakectl_shows_them(both, endpoint, tmp_path):
    hooks = [lua("print('first')"), webhook(f"{endpoint.url}/fail"), lua("x = 1"), lua("x = 1") | {"if": "failure()"}]
    for lake in both:
        lake.install(action("pre-merge", *hooks))
        assert lake.try_merge(lake.side(FILE)).status_code == 412
        (run,) = lake.runs(branch="main")
        assert (run["event_type"], run["status"]) == ("pre-merge", "failed")
        assert [status for status, _ in lake.hooks(run)] == ["completed", "failed", "skipped", "completed"]
        variables = {
            "HOME": tmp_path,
            "LAKECTL_SERVER_ENDPOINT_URL": lake.url,
            "LAKECTL_CREDENTIALS_ACCESS_KEY_ID": lake.key[0],
            "LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY": lake.key[1],
        }
        command, repository = [os.environ["LAKECTL"], "actions", "runs"], f"lakefs://{lake.name}"
        assert run["run_id"] in subprocess.check_output([*command, "list", repository], env=variables, text=True)
        said = subprocess.check_output([*command, "describe", repository, run["run_id"]], env=variables, text=True)
        assert "first" in said and "wrong data" in said


def test_airflow_gets_the_same_request(both, endpoint):
    properties = {"url": endpoint.url, "dag_id": "success", "username": "u", "dag_conf": {"a": 1}}
    hook = {"type": "airflow", "properties": properties | {"password": "{{ ENV.LAKEFSACTION_TOKEN }}"}}
    for lake in both:
        lake.install(action("pre-commit", hook))
        call = endpoint.calls.pop()
        assert call.path == "/api/v1/dags/success/dagRuns"
        assert call.headers["Authorization"] == "Basic dTpwbGFudGVkLXRva2Vu"
        assert call.body["dag_run_id"] == f"lakeFS_hook_hook0_{lake.runs()[0]['run_id']}"
        assert (call.body["conf"]["a"], call.body["conf"]["lakeFS_event"]["event_type"]) == (1, "pre-commit")
