"""Hive tables in Glue's catalog. Every client names its endpoint, so that no request goes to AWS."""

import json
import os
import re
from pathlib import Path
from typing import Any

import pytest
from glue import KEY, REGION, SECRET, Glue
from lakes import parquet
from scripted import ScriptedLake, assert_same
from servers import eventually
from store import KEY as S3_KEY
from store import REGION as S3_REGION
from store import SECRET as S3_SECRET
from store import Store

FIELDS = [
    {"name": "month", "type": "string"},
    {"name": "id", "type": "integer", "comment": "é <&>", "parameters": {"unit": "1"}},
    {"name": "year", "type": "integer", "comment": "first"},
    {"name": "tags", "type": "array<integer>"},
]
SALES = {"name": "sales", "type": "hive", "path": "t", "partition_columns": ["year", "month"]}
SALES |= {"schema": {"type": "struct", "fields": FIELDS}}
SETUP = """
local exporter = require("lakefs/catalogexport/glue_exporter")
local template = {StorageDescriptor = {InputFormat = "in", Location = "old"}, Parameters = {a = "1"}, Name = "old"}
local function export(name, options, input)
  return exporter.export_glue(glue, "d", "_lakefs_tables/" .. name .. ".yaml", input or template, action, options)
end
"""


def anonymous(lake: ScriptedLake, value: object, commit: str) -> Any:
    """Replaces the namespace, the repository and the commit, which differ between the servers."""
    text = json.dumps(value).replace(lake.call("GET", "").json()["storage_namespace"], "NAMESPACE")
    return json.loads(text.replace(lake.name, "REPOSITORY").replace(commit[:6], "COMMIT"))


def compare(both: list[ScriptedLake], glue: Glue, descriptors: dict[str, Any], calls: list[str]) -> list[Any]:
    """Requires the same results and the same requests of both servers, and returns the results."""
    results, requests = [], []
    for lake in both:
        glue.reset()
        for name, descriptor in descriptors.items():
            lake.put("main", f"_lakefs_tables/{name}.yaml", json.dumps(descriptor))
        results.append(anonymous(lake, lake.evaluate(glue.client + SETUP, calls), lake.head()))
        requests.append(anonymous(lake, glue.requests, lake.head()))
    assert_same(calls, *results)
    assert requests[0] == requests[1]
    return results[0]


def test_tables_are_those_of_lakefs(both: list[ScriptedLake], glue: Glue) -> None:
    flat = {"name": "flat", "type": "hive", "schema": {"fields": FIELDS}}
    descriptors = {"sales": SALES, "flat": flat, "empty": flat | {"name": 2024, "schema": {}}}
    calls = ['export("sales")', 'export("sales", {create_db_input = {}, debug = true})', 'export("sales")']
    calls += ['export("flat", {create_db_input = {DatabaseInput = {Description = "d"}}})', 'export("empty")']
    calls += [
        f'export("sales", {{table_name = "t{number}", export_base_uri = "s3://other/base{end}"}})'
        for number, end in enumerate(["", "/"])
    ]
    event = 'repository_id = "r", commit_id = "0123456789", branch_id = "b", tag_id = "v1.0"'
    calls += [
        f'exporter.get_full_table_name({{name = "n"}}, {{event_type = "{kind}", {event}}})'
        for kind in ["post-commit", "post-merge", "post-create-branch", "pre-create-tag", "post-create-tag"]
    ]
    results = compare(both, glue, descriptors, [*calls, "template"])
    assert [at for at, result in enumerate(results) if "failed" in result] == [0, 2]
    table = results[1]["r1"]["table_input"]
    assert table["Name"] == "sales_REPOSITORY_main_COMMIT"
    assert [(key["Name"], key["Type"]) for key in table["PartitionKeys"]] == [("year", "int"), ("month", "string")]


def test_what_lakefs_refuses_is_refused(both: list[ScriptedLake], glue: Glue) -> None:
    descriptors = {
        "delta": SALES | {"type": "delta"},
        "unknown_key": SALES | {"partition_columns": ["day"]},
        "nameless_field": SALES | {"schema": {"fields": [*FIELDS, {"type": "string"}]}},
        **{f"no_{left}": {key: SALES[key] for key in SALES if key != left} for left in ["name", "type", "schema"]},
    }
    calls = [f'export("{name}")' for name in [*descriptors, "missing"]]
    calls += [f'export("sales", nil, {text})' for text in ["{}", "{StorageDescriptor = {}, Parameters = {a = 1}}"]]
    results = compare(both, glue, descriptors | {"sales": SALES}, ['glue.create_database("d")', *calls])
    assert results[1:] == [{"failed": True}] * len(calls)


def example(file: str, **values: str) -> str:
    """Returns a file of lakeFS's own test of the Glue exporter, which is a template."""
    text = Path(os.environ["LAKEFS_SOURCE"], "esti/export_hooks_files/glue", file).read_text()
    return re.sub(r"\{\{ \.(\w+) \}\}", lambda found: values[found[1]], text)


def run_example(lake: ScriptedLake, name: str, endpoint: str, key: list[str], **values: str) -> str:
    """Commits an action and its script, whose only change is the endpoint. Returns the commit."""
    path = f"scripts/{name}_exporter.lua"
    values |= dict(zip(["AWSAccessKeyID", "AWSSecretAccessKey", "AWSRegion"], key, strict=True))
    values |= {"Branch": "main", "TableDescriptorPath": "_lakefs_tables/t.yaml", f"{name.title()}ScriptPath": path}
    script, clients = re.subn(r"aws_region\)", f'aws_region, "{endpoint}")', example(path, **values))
    assert clients == 1
    commit = lake.install(example(f"_lakefs_actions/{name}_export.yaml", **values), **{path: script})
    (run,) = eventually(lambda: lake.runs(commit=commit), seconds=300)
    assert run["status"] == "completed", lake.hooks(run)
    return commit


def test_the_hooks_of_lakefs_register_a_table_whose_location_has_its_files(
    both: list[ScriptedLake], glue: Glue, store: Store
) -> None:
    catalogs = []
    for lake in both:
        glue.reset()
        lake.put("main", "_lakefs_tables/t.yaml", json.dumps(SALES))
        lake.put("main", "t/year=2026/month=1/0", parquet(id=[7]))
        commit = run_example(lake, "symlink", store.url, [S3_KEY, S3_SECRET, S3_REGION])
        run_example(lake, "glue", glue.url, [KEY, SECRET, REGION], GlueDB="d", OverrideCommitID=commit)
        table = glue.boto.get_table(DatabaseName="d", Name=f"sales_{lake.name}_main_{commit[:6]}")["Table"]
        manifest = store.objects(table["StorageDescriptor"]["Location"])["/year=2026/month=1/symlink.txt"]
        assert store.sql(f"SELECT id FROM read_parquet({manifest.decode().split()})") == [(7,)]
        catalogs.append(anonymous(lake, glue.requests, commit))
    assert catalogs[0] == catalogs[1]


@pytest.mark.parametrize(
    ("changes", "template", "cause"),
    [
        ({"partition_columns": ["day"]}, "nil", "lacks the partition column 'day'"),
        ({"schema": None}, "nil", "'_lakefs_tables/t.yaml' has no 'schema'"),
        ({}, "{}", "needs a 'StorageDescriptor'"),
    ],
)
def test_a_mistake_is_named_before_a_database_is_created(
    lake: ScriptedLake, glue: Glue, changes: dict[str, Any], template: str, cause: str
) -> None:
    lake.put("main", "_lakefs_tables/t.yaml", json.dumps(SALES | changes))
    assert cause in lake.failure(f'{glue.client}{SETUP} export("t", {{create_db_input = {{}}}}, {template})')
    assert not glue.requests
