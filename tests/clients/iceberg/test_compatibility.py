"""Iceberg's own CatalogTests and ViewCatalogTests. All of them run; those in EXCUSED must fail or skip themselves."""

import json
import os
import re

import pytest

TESTS = 160

NO_ROOT = "skipped: a table needs a namespace, as a path of the REST protocol does"
EXCUSED = {
    "Tables.createAndDropEmptyNamespace": NO_ROOT,
    "Tables.listNamespacesWithEmptyNamespace": NO_ROOT,
    "Tables.listTablesInEmptyNamespace": NO_ROOT,
    "Tables.namespacePropertiesOnEmptyNamespace": NO_ROOT,
    "Views.listViewsInEmptyNamespace": NO_ROOT,
    "Tables.testLoadTableWithMissingMetadataFile": "moves the metadata file on the local disk, but it is in S3",
    "Views.createViewWithCustomMetadataLocation": "wants the server to write to a folder that the client names",
}


def brief(trace):
    """Returns the start of a stack trace, without the frames of JUnit and Java."""
    lines = [line for line in trace.splitlines() if not re.match(r"\s+at (org\.junit|java\.|jdk\.)", line)]
    return "\n".join(lines[:16])


def test_tables_and_views(lake, notes):
    method, report = os.environ.get("METHOD", ""), lake.cluster.folder / "outcomes.json"
    java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={lake.cluster.folder}"]
    variables = {"SERVER_URL": lake.url, "REPOSITORY": lake.name, "CREDENTIAL": lake.credential}
    command = [*java, "-cp", os.environ["ICEBERG_CLASSES"], "Suite", str(report), method]
    lake.cluster.execute(command, variables | {"AWS_ENDPOINT_URL": lake.url})

    outcomes = json.loads(report.read_text())
    failed = {test for test, outcome in outcomes.items() if outcome != "passed"}
    notes.append(f"Iceberg's tests: {len(outcomes) - len(failed)} of {len(outcomes)} passed")
    if faults := sorted(failed - EXCUSED.keys()):
        pytest.fail("\n\n".join(f"{test}: {brief(outcomes[test])}" for test in faults), pytrace=False)
    assert failed == EXCUSED.keys() & outcomes.keys(), "a test that is excused passes"
    assert outcomes if method else len(outcomes) == TESTS
