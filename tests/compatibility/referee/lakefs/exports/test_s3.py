"""`aws.s3_client`."""

import json
import re

import pytest
from echo import Echo
from lakes import action, lua
from scripted import ScriptedLake, assert_same, example
from servers import Refused
from store import KEY, REGION, SECRET, Store

KEYS = ["a", " a b+c ", "d/1", "d//2", "d/", "d=1/%41?#&<>'", "é/😀", "line\nbreak"]


def test_objects_are_written_read_and_deleted_as_by_lakefs(both: list[ScriptedLake], store: Store) -> None:
    keys = [f'"lake", action.repository_id .. {json.dumps("/" + key, ensure_ascii=False)}' for key in KEYS]
    reads = [f"s3.get_object({key})" for key in keys]
    calls = [*reads, *(f"s3.put_object({key}, {number})" for number, key in enumerate(keys)), *reads]
    calls += [f"s3.delete_object({keys[0]})"] * 2 + [f"s3.delete_recursive({keys[at]})" for at in [1, 4, 5, 7]] + reads
    calls += [f's3.put_object({keys[0]}, "")', reads[0], f's3.put_object({keys[2]}, "\\0\\255")']
    for name in ["get_object", "delete_object", "delete_recursive", "list_objects"]:
        calls += [f's3.{name}("no-bucket", "a")', f"s3.{name}()"]
    calls += ['s3.put_object("lake", "a")', 's3.delete_object("lake", "")', 's3.delete_recursive("lake")']
    assert_same(calls, *(lake.evaluate(store.client, calls) for lake in both))
    for lake in both:
        assert store.objects(f"{lake.name}/") == {"a": b"", "d/1": b"\0\xff", "é/😀": b"6"}


def test_a_listing_has_what_boto_sees(lake: ScriptedLake, store: Store) -> None:
    for key in KEYS:
        store.bucket.put_object(Key=f"{lake.name}/{key}", Body=key.encode())
    calls = [f's3.list_objects("lake", "{lake.name}/"{rest}).results' for rest in ["", ', "", ""']]
    grouped, flat = (result["r1"][::-1] for result in lake.evaluate(store.client, calls))
    assert [one["key"].split("/", 1)[1] for one in grouped if one["type"] == "prefix"] == ["d/", "d=1/", "é/"]
    assert [(one["key"], one["etag"], one["size"], one["last_modified"]) for one in flat] == [
        (one.key, one.e_tag, one.size, f"{one.last_modified:%Y-%m-%dT%H:%M:%SZ}")
        for one in store.bucket.objects.filter(Prefix=f"{lake.name}/")
    ]


def test_many_objects_and_a_large_one(lake: ScriptedLake, store: Store) -> None:
    script = """
        local prefix = action.repository_id .. "/many/"
        for number = 1, 1003 do s3.put_object("lake", prefix .. "\\r" .. number, "") end
        local first = s3.list_objects("lake", prefix)
        local second = s3.list_objects("lake", prefix, first.next_continuation_token)
        print(#first.results, first.is_truncated, #second.results, second.is_truncated)
        s3.delete_recursive("lake", prefix)
        s3.delete_recursive("lake", prefix)
        s3.put_object("lake", action.repository_id .. "/large", string.rep("0123456789", 1800000))
    """
    assert lake.output(store.client + script).split() == ["1000", "true", "3", "false"]
    assert store.objects(f"{lake.name}/") == {"large": b"0123456789" * 1800000}


def test_the_example_exports_branch_heads(both: list[ScriptedLake], store: Store) -> None:
    login = {"aws_access_key_id": KEY, "aws_secret_access_key": SECRET, "aws_region": REGION}
    for lake in both:
        lake.output(example("s3_branch_head_exporter"), export_bucket="lake", export_path="heads", **login)
        assert store.objects(f"heads/repositories/{lake.name}/") == {"heads/main": lake.head().encode()}


def test_only_the_key_of_the_script_is_used_and_no_log_shows_it(lake: ScriptedLake, store: Store) -> None:
    put = f's3.put_object("lake", "{lake.name}/a", "1")'
    assert "never get the server's credentials" in lake.failure(store.client.replace(SECRET, "") + put)
    script = 'print("wrong-one", "wrong-two") require("formats").delta_client("id", "wrong-two") '
    said = lake.failure(script + store.client.replace(SECRET, "wrong-one") + put)
    assert "403 SignatureDoesNotMatch" in said and "wrong-" not in said + lake.user.server.log.read_text()
    assert not store.objects(f"{lake.name}/")


def test_an_endpoint_must_be_allowed(lake: ScriptedLake, store: Store) -> None:
    with Echo() as other:
        said = lake.failure(store.client.replace(store.url, other.url) + 's3.get_object("lake", "a")')
        assert f"--webhook-hosts {other.address}" in said and not other.paths


@pytest.mark.parametrize(("status", "requests"), [(503, 5), (403, 1), (404, 1)])
def test_an_error_is_no_missing_object(
    lake: ScriptedLake, store: Store, echo: Echo, status: int, requests: int
) -> None:
    echo.paths.clear()
    said = lake.failure(store.client.replace(store.url, f"{echo.url}/{status}") + 's3.get_object("lake", "a")')
    assert f"s3://lake/a: S3 answered {status}" in said and len(echo.paths) == requests


def test_a_dry_run_writes_nothing(lake: ScriptedLake, store: Store) -> None:
    lake.install(action("pre-merge", lua(store.client + f's3.put_object("lake", "{lake.name}/a", "1")')))
    with pytest.raises(Refused, match="a trial changes nothing"):
        lake.run(f"check run @main --merge {lake.side({'a': '1'})}")
    assert not store.objects(f"{lake.name}/")


def test_other_clouds_and_catalogs_are_refused_by_name(lake: ScriptedLake) -> None:
    for name in ["azure", "gcloud", "databricks", "lakefs/catalogexport/unity_exporter"]:
        assert re.search(f"Braid .*'{name}'", lake.failure(f'require("{name}")'))
