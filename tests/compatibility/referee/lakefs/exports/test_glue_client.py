"""`aws.glue_client`. Every client names its endpoint, so that no request goes to AWS."""

import json
import re
from collections.abc import Sequence
from typing import Any

import pytest
from echo import Echo
from glue import SECRET, Glue, answer
from lakes import action, lua
from scripted import ScriptedLake, assert_same
from servers import Refused
from werkzeug import Response

# An error counts as a result: Glue's code and message are compared, and the words around them are not.
SETUP = """
local json = require("encoding/json")
local function try(call)
  local function settle(has_ended, ...) if has_ended then return ... end return "error", tostring((...)) end
  return settle(pcall(call))
end
"""
COLUMN = {"Name": "a", "Type": "int", "Comment": "é <&>", "Parameters": {"k": "v"}}
STORAGE = {
    "AdditionalLocations": ["s3://lake/more"],
    "BucketColumns": ["a"],
    "Columns": [COLUMN],
    "Compressed": True,
    "InputFormat": "in",
    "Location": "s3://lake/t",
    "NumberOfBuckets": 4,
    "OutputFormat": "out",
    "Parameters": {},
    "SchemaReference": {
        "SchemaId": {"RegistryName": "r", "SchemaArn": "arn", "SchemaName": "s"},
        "SchemaVersionId": "v",
        "SchemaVersionNumber": 0,
    },
    "SerdeInfo": {"Name": "n", "Parameters": {"separatorChar": ","}, "SerializationLibrary": "l"},
    "SkewedInfo": {"SkewedColumnNames": ["a"], "SkewedColumnValues": [], "SkewedColumnValueLocationMaps": {"1": "x"}},
    "SortColumns": [{"Column": "a", "SortOrder": 1}, {"Column": "b"}],
    "StoredAsSubDirectories": True,
}
VIEW = {"Dialect": "ATHENA", "DialectVersion": "3", "ValidationConnection": "c", "ViewOriginalText": "o"}
TABLE = {
    "Name": "t",
    "Description": "",
    "LastAccessTime": "2026-01-31T12:00:00.1256+02:00",
    "LastAnalyzedTime": "2026-01-31T12:00:00Z",
    "Owner": "me",
    "Parameters": {"classification": "csv"},
    "PartitionKeys": [{"Name": "y"}],
    "Retention": 7,
    "StorageDescriptor": STORAGE,
    "TableType": "EXTERNAL_TABLE",
    "TargetTable": {"CatalogId": "1", "DatabaseName": "d", "Name": "n", "Region": "r"},
    "ViewDefinition": {
        "Definer": "d",
        "IsProtected": False,
        "LastRefreshType": "FULL",
        "RefreshSeconds": 0,
        "Representations": [VIEW | {"ViewExpandedText": "e", "IsStale": True}, {}],
        "SubObjects": ["s"],
        "SubObjectVersionIds": [1],
        "ViewVersionId": 2,
        "ViewVersionToken": "t",
    },
    "ViewExpandedText": "e",
    "ViewOriginalText": "o",
}


def call(name: str, *arguments: str) -> str:
    return f"try(function() return glue.{name}({', '.join(arguments)}) end)"


def document(value: object) -> str:
    return f"[==[{json.dumps(value)}]==]"


def comparable(result: dict[str, Any]) -> dict[str, Any]:
    if result.get("r1") == "error":
        return {"error": re.findall(r"\w+Exception: .*", result["r2"])}
    table = result["r1"].get("Table", {}) if result.get("r2") else {}
    # These are the times of the run.
    return json.loads(json.dumps(result), object_hook=without_times) if table.get("DatabaseName") else result


def without_times(fields: dict[str, Any]) -> dict[str, Any]:
    return {name: name if name in ("CreateTime", "UpdateTime") else value for name, value in fields.items()}


def compare(both: list[ScriptedLake], glue: Glue, calls: list[str], answers: Sequence[Response] = ()) -> list[Any]:
    """Requires the same results and the same requests of both servers, and returns the results."""
    results, requests = [], []
    for lake in both:
        glue.reset()
        glue.answers += answers
        results.append([comparable(result) for result in lake.evaluate(glue.client + SETUP, calls)])
        requests.append(glue.requests)
    assert_same(calls, *results)
    assert requests[0] == requests[1]
    return results[0]


def test_the_six_calls_do_what_those_of_lakefs_do(both: list[ScriptedLake], glue: Glue) -> None:
    at, table, changed = ['"d"', '"t"'], document(TABLE), document({"Name": "t", "Owner": "you"})
    get, create = call("get_table", *at), call("create_table", '"d"', table)
    calls = [get, create, *[call("create_database", '"d"')] * 2, get, call("update_table", '"d"', table)]
    calls += [create, create, get, call("update_table", '"d"', changed), get]
    calls += [call("update_table", '"d"', table, '"123456789012"', '"2"', skips) for skips in ["true", "false", "1"]]
    calls += [call("get_table", *at, "123456789012"), *[call("delete_table", *at)] * 2, get]
    calls += [call("create_table", '"d"', changed, '"123456789012"'), call("delete_table", *at, '""')]
    calls += [call("delete_database", '"d"', '"123456789012"'), call("delete_database", '"d"')]
    results = compare(both, glue, calls)
    assert results[0] == {"count": 2, "r1": "", "r2": False} and results[2] == results[6] == {"count": 0}
    assert results[1]["error"][0].startswith("EntityNotFoundException: ")
    assert results[7]["error"][0].startswith("AlreadyExistsException: ")
    assert results[8]["r1"]["Table"]["StorageDescriptor"]["Columns"] == [COLUMN]
    assert results[10]["r1"]["Table"]["Owner"] == "you"


def test_a_table_that_was_read_can_be_written_back(both: list[ScriptedLake], glue: Glue) -> None:
    read = 'json.marshal(glue.get_table("d", "t").Table)'
    calls = [call("create_database", '"d"'), call("create_table", '"d"', document(TABLE))]
    assert compare(both, glue, [*calls, call("update_table", '"d"', read)]) == [{"count": 0}] * 3


def test_inputs_are_read_as_lakefs_reads_them(both: list[ScriptedLake], glue: Glue) -> None:
    good: list[dict[str, Any]] = [
        {"Unknown": 1, "Retention": 0, "Owner": None, "Parameters": {"a": None}, "PartitionKeys": []},
        {"storagedescriptor": {"COMPRESSED": False, "serdeinfo": {}, "BucketColumns": [None], "Columns": None}},
        {"ViewDefinition": {"LastRefreshType": "", "ViewVersionId": 0}},
    ]
    bad: list[dict[str, Any]] = [
        *({"Retention": number} for number in ["1", 1.5, 1.0, 2**31]),
        *({"Parameters": parameters} for parameters in [{"skip.header.line.count": 1}, {"EXTERNAL": True}, []]),
        *({"PartitionKeys": keys} for keys in [{}, [{"Type": "int"}], [None], ["a"]]),
        *({"LastAccessTime": time} for time in [1, "2026-01-31"]),
        {"StorageDescriptor": {"SortColumns": [{"SortOrder": 1}]}},
        {"Name": None},
        {"Name": 1},
    ]
    inputs = [document({"Name": f"t{number}"} | fields) for number, fields in enumerate(good + bad)]
    inputs += ['""', '"{"', '"null"', '"[]"', '{Name = "t"}']
    calls = [call("create_database", '"d"'), *(call("create_table", '"d"', text) for text in inputs)]
    calls += [call(name) for name in ["get_table", "update_table", "delete_table", "delete_database"]]
    results = compare(both, glue, calls)
    assert results[:4] == [{"count": 0}] * 4 and all(result == {"error": []} for result in results[4:])


def test_the_options_of_a_database(both: list[ScriptedLake], glue: Glue) -> None:
    full = """{CatalogId = "123456789012", Tags = {team = "a"}, DatabaseInput = {
        Description = "d", LocationUri = "s3://lake/d", Parameters = {a = "1"},
        CreateTableDefaultPermissions = array({
          {Permissions = array({"ALL"}), Principal = {DataLakePrincipalIdentifier = "p"}}}),
        FederatedDatabase = {ConnectionName = "n", ConnectionType = "t", Identifier = "i"},
        TargetDatabase = {CatalogId = "1", DatabaseName = "n", Region = "r"}}}"""
    inputs = [full, "{}", "1", '{databaseinput = {name = "d", Unknown = 1}}', '{DatabaseInput = {Name = "other"}}']
    inputs += ["{DatabaseInput = {Description = 1}}", "{DatabaseInput = {Parameters = {a = 1}}}"]
    options = [f"{{create_db_input = {text}, error_on_already_exists = false}}" for text in inputs]
    options += ["nil", "{}", '"text"', *(f"{{error_on_already_exists = {flag}}}" for flag in ["true", "false", "0"])]
    results = compare(both, glue, [call("create_database", '"d"', text) for text in options])
    assert [at for at, result in enumerate(results) if "error" not in result] == [0, 1, 3, 11]


def test_answers_that_moto_never_gives(both: list[ScriptedLake], glue: Glue) -> None:
    table = {"Name": "t", "CreateTime": 1769860800.12, "UpdateTime": 1769860800, "New": 1, "IsMultiDialectView": False}
    table |= {"FederatedTable": {"Identifier": "i"}, "StorageDescriptor": {}, "ViewDefinition": {}, "CreatedBy": "me"}
    answers = [
        answer(200, {"Table": table}),
        answer(200, {}),
        answer(200, {"Table": {"Retention": "1"}}),
        Response("<html>"),
        answer(400, {"__type": "com.amazonaws.glue#EntityNotFoundException", "Message": "none"}),
        answer(400, {"Message": "no"}, **{"X-Amzn-ErrorType": "AccessDeniedException:http://glue.test/"}),
        Response("not found", 404),
        Response("<html>"),
    ]
    calls = [call("get_table", '"d"', '"t"')] * 7 + [call("create_database", '"d"')]
    results = compare(both, glue, calls, answers)
    assert results[0]["r1"]["Table"]["CreateTime"] == "2026-01-31T12:00:00.12Z"
    assert results[5:] == [{"error": ["AccessDeniedException: no"]}, {"error": []}, {"error": []}]


@pytest.mark.parametrize(
    ("status", "code", "requests"),
    [(503, "", 5), (400, "ThrottlingException", 5), (400, "InvalidInputException", 1), (307, "", 1)],
)
def test_only_a_busy_service_is_asked_again(
    lake: ScriptedLake, glue: Glue, status: int, code: str, requests: int
) -> None:
    glue.answers += [answer(status, {"__type": code}, Location=glue.url)] * 6
    assert f"Glue answered {status} {code}" in lake.failure(glue.client + 'glue.get_table("d", "t")')
    assert len(glue.requests) == requests


@pytest.mark.parametrize(("status", "is_unknown"), [(500, True), (429, False)])
def test_a_repeated_write_says_that_it_may_have_happened(
    lake: ScriptedLake, glue: Glue, status: int, is_unknown: bool
) -> None:
    glue.boto.create_database(DatabaseInput={"Name": "d"})
    glue.answers.append(answer(status, {}))
    said = lake.failure(glue.client + 'glue.create_database("d")')
    assert "AlreadyExistsException" in said and ("an earlier attempt may have succeeded" in said) == is_unknown


def test_only_the_key_of_the_script_is_used_and_no_log_shows_it(lake: ScriptedLake, glue: Glue) -> None:
    create = 'glue.create_database("d")'
    assert "never get the server's credentials" in lake.failure(glue.client.replace(SECRET, "") + create)
    assert not glue.requests
    said = lake.failure('print("wrong-one") ' + glue.client.replace(SECRET, "wrong-one") + create)
    assert "400 InvalidSignatureException" in said and "wrong-one" not in said + lake.user.server.log.read_text()


def test_an_endpoint_must_be_allowed(lake: ScriptedLake, glue: Glue) -> None:
    with Echo() as other:
        said = lake.failure(glue.client.replace(glue.url, other.url) + 'glue.get_table("d", "t")')
        assert f"--webhook-hosts {other.address}" in said and not other.paths


def test_a_dry_run_only_reads(lake: ScriptedLake, glue: Glue) -> None:
    writes = [f'pcall(glue.{verb}_table, "d", {document({"Name": "t"})})' for verb in ["create", "update", "delete"]]
    script = ['glue.get_table("d", "t")', *writes, 'pcall(glue.delete_database, "d")', 'glue.create_database("d")']
    lake.install(action("pre-merge", lua(glue.client + "\n".join(script))))
    with pytest.raises(Refused, match="a trial changes nothing"):
        lake.run(f"check run @main --merge {lake.side({'a': '1'})}")
    assert [operation for operation, _ in glue.requests] == ["GetTable"]
