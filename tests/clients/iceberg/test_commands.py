"""What `du`, `fsck`, `table`, `diff` and `merge` say about tables of both formats."""

import io
import json
import random
import subprocess

import pyarrow.parquet
import pytest
from deltalake import DeltaTable, Field, write_deltalake
from engines import PATH, TABLE, append, create, data_files, delta_options, load, place, rows, s3
from harness import Failure
from lakes import start

EVENTS = "raw/events/"


def write(lake, branch, *numbers, directory=EVENTS):
    uri, options = f"s3://{lake.name}/{branch}/{directory}", delta_options(lake)
    write_deltalake(uri, rows(*numbers), mode="append", storage_options=options)
    return DeltaTable(uri, storage_options=options)


def version(number):
    return f"{EVENTS}_delta_log/{number:020}.json"


def delete(lake, branch, path):
    lake.rest("DELETE", f"branches/{branch}/objects?path={path}")


def attempt(lake, *arguments):
    variables = lake.cluster.variables | lake.key.variables() | {"BRAID_ENDPOINT": f"http://{lake.node.grpc}"}
    return subprocess.run([lake.cluster.braid, *arguments], env=variables, capture_output=True, text=True)


def faults(lake, *arguments):
    done = attempt(lake, "fsck", lake.name, *arguments, "-o", "json")
    found = [json.loads(line)["fault"] for line in done.stdout.splitlines()[:-1]]
    assert done.returncode == (4 if found else 0), done.stderr
    return [(fault["subject"], fault["what"]) for fault in found]


def test_du_of_a_repository_follows_the_files_of_iceberg_tables(lake):
    create(lake, *range(1000))
    committed = sum(task.file.file_size_in_bytes for task in load(lake).scan().plan_files())
    load(lake).append(rows(7))
    (space,) = lake.json("du", f"braid://{lake.name}")
    parts = space["parts"]
    assert parts["current"]["bytes"] > committed
    # The append has written a data file, a manifest, a list of manifests and a metadata file.
    assert (parts["uncommitted"]["objects"], parts["other"]["objects"]) == (4, 0)
    assert sum(part["bytes"] for part in parts.values()) == space["total"]["bytes"]


def test_du_counts_the_data_files_of_iceberg_tables(lake, duck):
    create(lake, *range(1000))
    for writer in ["pyiceberg", "DuckDB, which records no total size"]:
        data = sum(task.file.file_size_in_bytes for task in load(lake).scan().plan_files())
        size = data + lake.rest("GET", f"refs/main/objects/stat?path={PATH}")["size_bytes"]
        assert lake.json("du", lake.address(f"main/{PATH}")) == [{"prefix": PATH, "objects": 1, "bytes": size}], writer
        duck.attach(lake, "main").sql(f"INSERT INTO lake.{TABLE} VALUES (7)")
    write(lake, "main", 1)
    lines = lake.json("du", lake.address("main"), "--directories")
    assert lines == [lake.json("du", lake.address(f"main/{prefix}"))[0] for prefix in ["_tables/", "raw/", ""]]
    assert lines[0]["bytes"] > size and lines[0]["bytes"] + lines[1]["bytes"] == lines[2]["bytes"]


def test_fsck_finds_the_lost_files_of_iceberg_tables(cluster):
    cluster.s3()
    lake = start(cluster)
    bucket = s3(
        *(cluster.variables[name] for name in ["BRAID_S3_ENDPOINT", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"])
    )
    table = create(lake, 1)
    lake.tag("v1")
    delete(lake, "main", PATH)
    lake.commit("main")
    assert faults(lake) == []
    snapshot = table.current_snapshot()
    [manifest] = snapshot.manifests(table.io)
    for file in [*data_files(table), manifest.manifest_path, snapshot.manifest_list, table.metadata_location]:
        bucket.delete_object(**place(file))
        expected = [(file, f"this file of table '{PATH}' is missing or damaged")]
        assert (faults(lake), faults(lake, "main"), faults(lake, "main", "--history")) == (expected, [], expected)


def test_fsck_finds_what_a_delta_log_needs(lake):
    write(lake, "main", 0, directory="another/")
    write(lake, "main", 1)
    write(lake, "main", 2).create_checkpoint()
    write(lake, "main", 3)
    file = EVENTS + write(lake, "main", 4).file_uris()[0].rpartition("/")[2]
    delete(lake, "main", version(0))
    lake.commit("main")
    assert faults(lake, "--history") == []
    expected = set()
    for branch, path, fault in [("data", file, "lacks"), ("log", version(2), "cannot be read: its log lacks")]:
        lake.branch(branch)
        delete(lake, branch, path)
        expected.add((lake.commit(branch), f"the Delta table '{EVENTS}' {fault} '{path}'"))
    assert (set(faults(lake)), faults(lake, "main")) == (expected, [])


@pytest.mark.parametrize("codec", ["lz4", "brotli"])
def test_a_delta_table_is_merged_and_shown_whatever_the_codec_of_its_checkpoint(lake, codec):
    write(lake, "main", 1).create_checkpoint()
    client, file = s3(lake.url, lake.key.id, lake.key.secret), io.BytesIO()
    checkpoint = {"Bucket": lake.name, "Key": f"main/{version(0)}".replace(".json", ".checkpoint.parquet")}
    actions = pyarrow.parquet.read_table(io.BytesIO(client.get_object(**checkpoint)["Body"].read()))
    pyarrow.parquet.write_table(actions, file, compression=codec)
    client.put_object(**checkpoint, Body=file.getvalue())
    delete(lake, "main", f"{EVENTS}_delta_log/_last_checkpoint")
    lake.commit("main")
    lake.branch("side")
    for branch, number in [("main", 2), ("side", 3)]:
        write(lake, branch, number)
        lake.commit(branch)
    lake.merge("side")
    assert sorted(write(lake, "main", 4).to_pyarrow_table()["n"].to_pylist()) == [1, 2, 3, 4]
    assert [table["rows"] for table in lake.json("table", "list", lake.address("main"), EVENTS)] == [4]


def test_the_smallest_budget_has_room_for_the_pages_of_a_checkpoint(cluster):
    cluster.s3()
    lake = start(cluster, "--memory-budget", "256MiB")
    write(lake, "main", 1).create_checkpoint()
    client, file = s3(lake.url, lake.key.id, lake.key.secret), io.BytesIO()
    checkpoint = {"Bucket": lake.name, "Key": f"main/{version(0)}".replace(".json", ".checkpoint.parquet")}
    actions = pyarrow.parquet.read_table(io.BytesIO(client.get_object(**checkpoint)["Body"].read()))
    [added] = [row["add"] for row in actions.to_pylist() if row["add"]]
    noise = random.Random(1)
    more = [{"add": added | {"tags": [("noise", noise.randbytes(2000).hex())]}} for _ in range(3000)]
    more.append({"add": added | {"path": "last"}})
    actions = pyarrow.concat_tables([actions, pyarrow.Table.from_pylist(more, actions.schema)])
    # A decoder holds a page twice, so it needs more than the 16 MiB of this budget's pool for child processes.
    pyarrow.parquet.write_table(actions, file, use_dictionary=False, data_page_size=3 << 20, write_batch_size=10)
    client.put_object(**checkpoint, Body=file.getvalue())
    commit = lake.commit("main")
    assert faults(lake) == [(commit, f"the Delta table '{EVENTS}' lacks '{EVENTS}last'")]


def test_table_lists_shows_and_logs_delta_tables(lake):
    write(lake, "main", 0, directory="top/")
    write(lake, "main", 1, 2).create_checkpoint()
    write(lake, "main", 3).delete("n = 1")
    delete(lake, "main", version(0))
    client = s3(lake.url, lake.key.id, lake.key.secret)
    for number in range(3, 50):
        client.put_object(Bucket=lake.name, Key=f"main/{version(number)}", Body=b'{"commitInfo": {}}')
    main = lake.address("main")

    def listed(*within):
        return [(table["name"], table["rows"]) for table in lake.json("table", "list", main, *within)]

    assert (listed(), listed("raw/"), listed("/")) == ([], [(EVENTS, 2)], [(EVENTS, 2), ("top/", 1)])
    [shown] = lake.json("table", "show", main, EVENTS)
    assert (shown["format"], shown["snapshot"], shown["files"], shown["columns"][0]["type"]) == (
        "delta",
        "49",
        2,
        "long",
    )
    log = lake.run("table", "log", main, EVENTS).splitlines()
    assert [int(line.split()[0]) for line in log] == list(range(49, 0, -1))
    assert log[-1].endswith("WRITE  +1 row in 1 file")
    with pytest.raises(Failure, match="there is no Delta table 'raw/'"):
        lake.run("table", "show", main, "raw/")
    delete(lake, "main", version(7))
    done = attempt(lake, "table", "list", main, "/")
    assert done.returncode == 1 and done.stdout.startswith("top/") and version(7) in done.stderr


def test_diff_counts_the_rows_of_delta_tables(lake):
    def summaries(left, *arguments):
        lines = lake.run("diff", lake.address(left), *arguments).splitlines()
        return [line.partition(f"  table {EVENTS}: ")[2] for line in lines if "  table " in line]

    write(lake, "main", 1)
    assert summaries("main") == ["+1 row, +1 file, +column n"]
    lake.commit("main")
    lake.branch("dev")
    write(lake, "main", 2)
    lake.commit("main")
    write(lake, "dev", 3, 4, 5)
    lake.commit("dev")
    write(lake, "dev", 6).alter.add_columns([Field("note", "string")])
    assert summaries("dev") == ["+1 row, +1 file, +column note"]
    assert summaries("main", "dev") == ["+3 rows, +1 file"]
    assert summaries("main", "dev", "--two-dot") == ["+2 rows"]
    assert summaries("main", "dev$", "--two-dot") == ["+3 rows, +1 file, +column note"]


def test_diff_marks_only_the_tables_that_the_merge_refuses(lake):
    def conflicts(left, *options):
        diff = ["diff", lake.address(left), "dev", *options]
        paths = [change["path"] for change in lake.json(*diff) if change["conflict"]]
        for totals in ["--summary", "--directories"]:
            assert sum(line["conflicts"] for line in lake.json(*diff, totals)) == len(paths)
        return paths

    write(lake, "main", 1)
    create(lake, 1)
    lake.branch("dev")
    for branch in ["main", "dev"]:
        write(lake, branch, 2)
        append(lake, branch, 2)
    assert (conflicts("main"), conflicts("main", "--tables", "combine")) == ([PATH, version(1)], [])
    refusal = attempt(lake, "merge", lake.address("dev"), "main").stderr
    assert "hint: add --tables combine" in refusal and "drops the other side's new rows" in refusal
    lake.run("repo", "options", lake.name, "--tables", "combine")
    assert conflicts("main") == conflicts("main@") == []
    write(lake, "dev", 3).delete()
    lake.commit("dev")
    assert version(1) in conflicts("main") and PATH not in conflicts("main")


def test_a_merge_says_that_it_leaves_out_uncommitted_rows(lake):
    def said():
        return attempt(lake, "merge", lake.address("dev"), "main").stderr

    create(lake, 1)
    lake.branch("dev")
    write(lake, "dev", 1)
    assert f"'dev' has uncommitted changes to table '{EVENTS}', which" in said()
    load(lake, "dev").append(rows(2))
    assert f"to table '{TABLE}' and 1 other, which" in said()
    lake.commit("dev")
    assert "uncommitted" not in said()
