"""Exports of Hive tables."""

import json

import pytest
from lakes import parquet
from scripted import ScriptedLake, assert_same, example
from store import KEY, REGION, SECRET, Store

EXPORT = 'require("lakefs/catalogexport/symlink_exporter").export_s3(s3, "_lakefs_tables/t.yaml", action, args)'
FILES = ["y=1/m-n=a b/0", "y=1/m-n=a b/deep/1", "y=1/m-n=é%20/2", "y=2/m-n=c/3", "y=2/4", "y=2/m-n=c/_SUCCESS"]
EXAMPLE = {"aws_access_key_id": KEY, "aws_secret_access_key": SECRET, "aws_region": REGION}
EXAMPLE |= {"export_bucket": "lake", "export_path": "links"}


def create(lake: ScriptedLake, files: list[str], **fields: object) -> None:
    lake.put("main", "_lakefs_tables/t.yaml", json.dumps({"name": "sales", "type": "hive", "path": "t", **fields}))
    for number, name in enumerate(files):
        lake.put("main", f"t/{name}", parquet(id=[number]))


def ids(store: Store, uri: str) -> dict[str, list[int]]:
    """Reads the files of each manifest."""
    return {
        name: [row[0] for row in store.sql(f"SELECT id FROM read_parquet({data.decode().splitlines()}) ORDER BY id")]
        for name, data in store.objects(f"{uri}sales/").items()
    }


@pytest.mark.parametrize(("columns", "keeps_path"), [([], False), (["y"], True), (["y", "m-n"], False)])
def test_manifests_are_those_of_lakefs(
    both: list[ScriptedLake], store: Store, columns: list[str], keeps_path: bool
) -> None:
    exports = []
    for lake in both:
        create(lake, FILES, partition_columns=columns)
        lake.output(store.client + EXPORT, skip_trim_obj_base_path=keeps_path, debug=True)
        exports.append({name: lake.with_paths(data) for name, data in store.objects(lake.export_uri()).items()})
    assert exports[0] == exports[1] and len(exports[0]) == len(columns) + 1


def test_the_helper_modules_give_what_those_of_lakefs_give(both: list[ScriptedLake]) -> None:
    setup = """
        local function open(name) return require("lakefs/catalogexport/" .. name) end
        local internal, hive, extractor = open("internal"), open("hive"), open("table_extractor")
        local lakefs = require("lakefs")
        local function drain(pages)
          local all = {}
          for first, second in pages do
            all[#all + 1] = second and first or "page"
            for _, file in ipairs(second or first) do
              all[#all + 1] = file.path .. file.checksum .. tostring(file.size)
            end
          end
          return table.concat(all, " ")
        end
    """
    at = "lakefs, action.repository_id, action.commit_id"
    calls = [
        *(f'drain(hive.extract_partition_pager({at}, "t", {{"y", "m-n"}}, {size}))' for size in [1, 2, "nil"]),
        f'drain(internal.lakefs_object_pager({at}, "", "t/", "", 4))',
        f"#extractor.list_table_descriptor_entries({at}), extractor.list_table_descriptor_entries({at})[1].path",
        *(f'extractor.get_table_descriptor({at}, "_lakefs_tables/{name}.yaml")' for name in ["t", "none"]),
        'internal.parse_storage_uri("s3://b/k/"), internal.parse_storage_uri("s3://b")',
        'internal.get_storage_uri_prefix("s3://b/", "0123456789", action), internal.short_digest("0123", 2)',
        'internal.ref_from_branch_or_tag({event_type = "post-create-tag", tag_id = "v1"})',
        "internal.deepcopy({a = {b = 1}}), table.concat(internal.sortedKeys({b = 1, a = 2}))",
        'open("symlink_exporter").export_s3(nil, "_lakefs_tables/t.yaml", '
        '{repository_id = action.repository_id, commit_id = "main", branch_id = "b"}, '
        '{export_base_uri = "s3://other/x", writer = print})',
    ]
    for lake in both:
        create(lake, FILES)
        for name in ["_hidden.yaml", "notes.txt"]:
            lake.put("main", f"_lakefs_tables/{name}")
    ours, theirs = (lake.evaluate(setup, calls) for lake in both)
    assert_same(calls, ours, theirs)
    assert ours.count({"failed": True}) == 1


@pytest.mark.parametrize("inline_limit", ["0", "4KiB"])
def test_duckdb_reads_only_the_table_also_after_gc(lake: ScriptedLake, store: Store, inline_limit: str) -> None:
    lake.run(f"repo options LAKE --inline-limit {inline_limit}")
    create(lake, ["_y=1/a.parquet", "_y=1/b", "_y=2/a.parquet"], partition_columns=["_y"])
    for other in ["t_old/_y=1/a", "t/_y=1/.a.crc", "t/_y=1/deep/", "t/_temporary/_y=1/a"]:
        lake.put("main", other, "")
    lake.output(store.client + EXPORT)
    lake.run("gc run LAKE")
    assert ids(store, lake.export_uri()) == {"_y=1/symlink.txt": [0, 1], "_y=2/symlink.txt": [2]}
    assert len(store.objects(lake.export_uri() + "_inline/")) == (0 if inline_limit == "0" else 3)


def test_a_table_of_which_the_hook_lists_a_part_is_refused(lake: ScriptedLake) -> None:
    other = ScriptedLake.on(lake.user)
    create(other, ["y=1/a", "y=2/a"])
    script = f"""
        local hive = require("lakefs/catalogexport/hive")
        for name in hive.extract_partition_pager(require("lakefs"), "{other.name}", "main", "t", {{"y"}}) do
          print(name)
        end
    """
    lake.run("group create hooks:LAKE")
    lake.run(f"grant reader --repo {other.name} --path t/y=1/ --group hooks:LAKE")
    assert "may not list all of 't/'" in lake.failure(script)
    lake.run(f"grant reader --repo {other.name} --path t/ --group hooks:LAKE")
    assert lake.output(script).split() == ["t/y=1/", "t/y=2/"]


def test_a_wrong_descriptor_is_named(lake: ScriptedLake, store: Store) -> None:
    assert "cannot read '_lakefs_tables/t.yaml': HTTP 404" in lake.failure(store.client + EXPORT)
    for field, value, cause in [("type", "delta", "needs 'type: hive'"), ("path", None, "has no 'path'")]:
        create(lake, [], **{field: value})
        assert f"'_lakefs_tables/t.yaml' {cause}" in lake.failure(store.client + EXPORT)
    create(lake, [])
    assert "the export is empty" in lake.output(store.client + EXPORT)
    assert store.objects(lake.export_uri()) == {"sales/symlink.txt": b""}


def test_the_example_keeps_manifests_up_to_date(both: list[ScriptedLake], store: Store) -> None:
    script = example("s3_hive_manifest_exporter")
    for lake in both:
        prefix = f"links/repositories/{lake.name}/refs/main/t/t/"
        store.bucket.put_object(Key=f"{prefix}stale/symlink.txt", Body=b"")
        create(lake, ["y=1/a", "y=2/a", "y=3/a"])
        lake.output(script, sources=["t/"], **EXAMPLE)
        lake.put("main", "t/y=1/b")
        lake.call("DELETE", "branches/main/objects", params={"path": "t/y=2/a"})
        lake.output(script, sources=["t/"], **EXAMPLE)
        manifests = {name: lake.with_paths(data) for name, data in store.objects(prefix).items()}
        assert manifests == {"y=1/symlink.txt": "<t/y=1/a>\n<t/y=1/b>", "y=3/symlink.txt": "<t/y=3/a>"}


def test_the_example_cannot_name_an_erased_object(lake: ScriptedLake) -> None:
    create(lake, ["a"])
    lake.run("erase LAKE t/a --reason leak --yes")
    assert "was erased on" in lake.failure(example("s3_hive_manifest_exporter"), sources=["t/"], **EXAMPLE)


def test_the_example_cannot_name_an_inline_object(lake: ScriptedLake) -> None:
    lake.run("repo options LAKE --inline-limit")
    create(lake, ["a"])
    assert "an inline object" in lake.failure(example("s3_hive_manifest_exporter"), sources=["t/"], **EXAMPLE)
