"""Exports of Delta tables, by lakeFS's example script."""

import json
import struct
import uuid
import zlib
from pathlib import Path
from typing import Any

import pyarrow
import pytest
from deltalake import DeltaTable, QueryBuilder, write_deltalake
from scripted import ScriptedLake, assert_same, example
from servers import Refused
from store import KEY, REGION, SECRET, Store


def append(folder: Path, ids: list[int], day: str | None, **options: Any) -> None:
    rows = pyarrow.table({"id": ids, "day": pyarrow.array([day] * len(ids), "string")})
    write_deltalake(folder, rows, mode="append", partition_by=["day"], **options)


def upload(lake: ScriptedLake, folder: Path) -> None:
    lake.put("main", "_lakefs_tables/t.yaml", "name: sales\ntype: delta\npath: tables/t")
    for file in filter(Path.is_file, folder.rglob("*")):
        lake.put("main", f"tables/t/{file.relative_to(folder)}", file.read_bytes())


def arguments(lake: ScriptedLake) -> dict[str, object]:
    return {
        "table_defs": ["t"],
        "aws": {"access_key_id": KEY, "secret_access_key": SECRET, "region": REGION},
        "lakefs": {"access_key_id": lake.key[0], "secret_access_key": lake.key[1]},
    }


def export(lake: ScriptedLake, folder: Path) -> str:
    upload(lake, folder)
    said = lake.output(example("delta_lake_S3_export"), **arguments(lake))
    assert f"location: {lake.export_uri()}sales\n" in said
    return f"{lake.export_uri()}sales"


def rows(store: Store, uri: str) -> list[tuple[Any, ...]]:
    read = QueryBuilder().register("t", store.delta_table(uri)).execute("SELECT id, day FROM t ORDER BY id")
    return [tuple(row.values()) for row in pyarrow.table(read.read_all()).to_pylist()]


def test_the_log_names_the_same_files_as_that_of_lakefs(both: list[ScriptedLake], store: Store, tmp_path: Path) -> None:
    append(tmp_path, [1, 2], "a", name="n", configuration={"delta.appendOnly": "false"})
    append(tmp_path, [3], "b c")
    DeltaTable(tmp_path).delete("id = 1")
    # lakeFS cannot parse the `commitInfo` that deltalake writes.
    for file in tmp_path.glob("_delta_log/*.json"):
        file.write_text("".join(f"{line}\n" for line in file.read_text().splitlines() if "commitInfo" not in line))
    logs = []
    for lake in both:
        files = store.objects(export(lake, tmp_path)).items()
        lines = [(name, json.loads(line)) for name, data in files for line in lake.with_paths(data).splitlines()]
        logs.append([(name, kind, fields.get("path")) for name, line in lines for kind, fields in line.items()])
    assert logs[0] == logs[1]
    assert rows(store, f"{both[0].export_uri()}sales") == [(2, "a"), (3, "b c")]

    changed = 'require("lakefs/catalogexport/delta_exporter").changed_table_defs'
    calls = [
        'select(2, client.get_table(action.repository_id, "main", "tables/t"))',
        '#client.get_table(action.repository_id, "main", "tables/t")[0]',
        *(f'{changed}({{"t.yaml"}}, "_lakefs_tables", action.repository_id, "main~{n}", "main")[1]' for n in [1, 2]),
    ]
    client = 'local client = require("formats").delta_client("{}", "{}", "us-east-1")'
    ours, theirs = (lake.evaluate(client.format(*lake.key), calls) for lake in both)
    assert_same(calls, ours, theirs)
    assert ours[-2:] == [{"count": 1}, {"count": 1, "r1": "t.yaml"}]


@pytest.mark.parametrize("inline_limit", ["0", "16KiB"])
def test_a_cleaned_and_vacuumed_table(lake: ScriptedLake, store: Store, tmp_path: Path, inline_limit: str) -> None:
    lake.run(f"repo options LAKE --inline-limit {inline_limit}")
    for number, day in enumerate(["a", None, "é +%/"]):
        append(tmp_path, [number], day)
    DeltaTable(tmp_path).create_checkpoint()
    append(tmp_path, [3], "b")
    DeltaTable(tmp_path).delete("id = 0")
    for old in [*tmp_path.glob("_delta_log/*[01].json"), *tmp_path.glob("day=a/*")]:
        old.unlink()
    uri = export(lake, tmp_path)
    assert rows(store, uri) == [(1, None), (2, "é +%/"), (3, "b")]
    assert store.delta_table(uri).version() == 2


def test_erased_files_of_old_versions_do_not_stop_an_export(lake: ScriptedLake, store: Store, tmp_path: Path) -> None:
    for number, day in enumerate("aab"):
        append(tmp_path, [number], day)
    DeltaTable(tmp_path).delete("day = 'a'")
    upload(lake, tmp_path)
    # The table's log keeps statistics of the erased files.
    with pytest.raises(Refused, match="has finished, but content remains"):
        lake.run("erase LAKE --prefix tables/t/day=a/ --reason leak --yes")
    lake.output(example("delta_lake_S3_export"), **arguments(lake))
    uri = f"{lake.export_uri()}sales"
    assert rows(store, uri) == [(2, "b")]
    assert any(b"erased://" in data for data in store.objects(uri).values())


@pytest.mark.parametrize("has_checkpoint", [False, True])
def test_deleted_rows_stay_deleted(lake: ScriptedLake, store: Store, tmp_path: Path, has_checkpoint: bool) -> None:
    append(tmp_path, [0, 1, 2], "a", configuration={"delta.enableDeletionVectors": "true"})
    lines = (tmp_path / f"_delta_log/{0:020}.json").read_text().splitlines()
    (add,) = (line["add"] for line in map(json.loads, lines) if "add" in line)
    # One Roaring bitmap with one container, which holds row 1.
    bitmap = struct.pack("<IQIIIHHIH", 1681511377, 1, 0, 12346, 1, 0, 0, 16, 1)
    name = f"deletion_vector_{uuid.UUID(int=0)}.bin"
    (tmp_path / name).write_bytes(struct.pack(">BI", 1, len(bitmap)) + bitmap + struct.pack(">I", zlib.crc32(bitmap)))
    vector = {"storageType": "u", "pathOrInlineDv": "0" * 20, "offset": 1, "sizeInBytes": len(bitmap), "cardinality": 1}
    actions = [{"remove": {"path": add["path"], "dataChange": True}}, {"add": add | {"deletionVector": vector}}]
    (tmp_path / f"_delta_log/{1:020}.json").write_text("\n".join(map(json.dumps, actions)))
    if has_checkpoint:
        DeltaTable(tmp_path).create_checkpoint()
    assert rows(store, export(lake, tmp_path)) == [(0, "a"), (2, "a")]

    lake.call("DELETE", "branches/main/objects", params={"path": f"tables/t/{name}"})
    assert f"{name}' is missing" in lake.failure(example("delta_lake_S3_export"), **arguments(lake))
    assert not store.objects(lake.export_uri())


def test_a_table_of_many_versions_and_several_pages(lake: ScriptedLake, store: Store, tmp_path: Path) -> None:
    append(tmp_path, [0], "a")
    (first,) = tmp_path.glob("day=a/*")
    fields = {"partitionValues": {"day": "a"}, "size": first.stat().st_size, "modificationTime": 1, "dataChange": True}
    for version in range(1, 71):
        paths = [f"day=a/{version}-{number}" for number in range(15)]
        lines = [json.dumps({"add": {"path": path, **fields}}) for path in paths]
        (tmp_path / f"_delta_log/{version:020}.json").write_text("\n".join(lines))
        for path in paths:
            (tmp_path / path).write_bytes(first.read_bytes())
    table = store.delta_table(export(lake, tmp_path))
    paths = pyarrow.table(table.get_add_actions())["path"].to_pylist()
    assert table.version() == 70 and len({path for path in paths if path.startswith("s3://")}) == 1051


def test_paths_are_transformed_and_the_first_version_is_written_last(lake: ScriptedLake, tmp_path: Path) -> None:
    for number in range(3):
        append(tmp_path, [number], "a")
    upload(lake, tmp_path)
    said = lake.output("""
        local function write(_, key, data) print(key:sub(-6), data:match('"path":"(%w+):')) end
        local function transform(uri) return "s3a" .. uri:sub(3) end
        local exporter, client = require("lakefs/catalogexport/delta_exporter"), require("formats").delta_client("", "")
        print(exporter.export_delta_log(action, {"t"}, write, client, "_lakefs_tables", transform).t.path:sub(1, 4))
    """)
    assert said.split() == ["2.json", "s3a", "1.json", "s3a", "0.json", "s3a", "s3a:"]


def test_a_key_gives_the_client_no_more_than_the_hook_may_read(lake: ScriptedLake, tmp_path: Path) -> None:
    other = ScriptedLake.on(lake.user)
    append(tmp_path, [1], "a")
    upload(other, tmp_path)
    script = 'require("formats").delta_client("{}", "{}").get_table("{}", "main", "tables/t")'.format(
        *lake.key, other.name
    )
    assert f"hooks:{lake.name}" in lake.failure(script)
    lake.run("group create hooks:LAKE")
    lake.run(f"grant reader --repo {other.name} --path tables/t/_delta_log/ --group hooks:LAKE")
    assert "may not list all of 'tables/t/'" in lake.failure(script)
    lake.run(f"grant reader --repo {other.name} --path tables/t/ --group hooks:LAKE")
    lake.output(script)
    assert "it has no _delta_log/" in lake.failure(script.replace("tables/t", "tables/t/none"))
