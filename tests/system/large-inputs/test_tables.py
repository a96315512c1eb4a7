"""Tables of many rows, files and versions."""

import json

import pytest
from items import ITEMS, PAGED, assert_same
from lake import select, split_into_batches
from listing import exercises

# Each of them takes several requests.
TABLES = min(ITEMS, 200)
SCHEMA = {"type": "struct", "fields": [{"name": "id", "type": "long", "nullable": True, "metadata": {}}]}
DEFINITION = [
    {"protocol": {"minReaderVersion": 1, "minWriterVersion": 2}},
    {
        "metaData": {
            "id": "table",
            "format": {"provider": "parquet"},
            "schemaString": json.dumps(SCHEMA),
            "partitionColumns": [],
            "configuration": {},
        }
    },
]


def store_log(lake, branch, actions, paths):
    """Stores the same version of a Delta log at each path."""
    lake.grpc.put(branch, paths[0], "\n".join(map(json.dumps, actions)).encode())
    for batch in split_into_batches([{"source": paths[0], "path": path} for path in paths[1:]]):
        lake.grpc.call("Apply", operations=[{"repository": "lake", "branch": branch, "copy": copy} for copy in batch])


@exercises("braid table show", "braid table log")
def test_a_table_of_many_files_and_versions(lake):
    branch, versions = lake.create_branch("empty"), [f"sales/_delta_log/{number:020}.json" for number in range(PAGED)]
    file = {"partitionValues": {}, "size": 1, "modificationTime": 0, "dataChange": True, "stats": '{"numRecords":2}'}
    files = [{"add": file | {"path": f"{number}.parquet"}} for number in range(ITEMS)]
    store_log(lake, branch, DEFINITION + files, versions[:1])
    store_log(lake, branch, [{"commitInfo": {"timestamp": 0, "operation": "OPTIMIZE"}}], versions[1:])
    (table,) = lake.run(f"table show braid://lake/{branch} sales/")
    assert (table["files"], table["rows"]) == (ITEMS, 2 * ITEMS)
    log = lake.read_slowly(f"table log braid://lake/{branch} sales/")
    assert_same(map(int, select("snapshot", log)), range(PAGED)[::-1])


@exercises("braid table list")
def test_tables_behind_many_objects(lake):
    branch, names = lake.create_branch("old"), [f"table-{number:03}-{'t' * 240}/" for number in range(TABLES)]
    store_log(lake, branch, DEFINITION, [f"{name}_delta_log/{0:020}.json" for name in names])
    assert_same(select("name", lake.read_slowly(f"table list braid://lake/{branch} /")), names)


@pytest.fixture(scope="module")
def edited(large_lake):
    """A branch that has changed each row of `rows.csv` since its last commit."""
    branch = large_lake.create_branch("empty")

    def write_rows(value):
        large_lake.grpc.put(branch, "rows.csv", ("id,x\n" + "".join(f"{n},{value}\n" for n in range(ITEMS))).encode())

    write_rows("old")
    large_lake.grpc.call("Commit", branch=branch, message="Rows")
    write_rows("new")
    return branch


@exercises("braid diff", "Ref.diff_rows")
def test_a_diff_of_rows(lake, repository, edited):
    (printed,) = lake.read_slowly(f"diff braid://lake/{edited}/rows.csv --rows --key id --examples 1000", status=4)
    assert (printed["changed"], len(printed["examples"])) == (ITEMS, min(ITEMS, 1000))
    diff = repository.branch(edited).diff_rows(f"{edited}$", "rows.csv", key="id", progress=lambda _: lake.pause())
    assert (diff.added, diff.removed, diff.changed) == (0, 0, ITEMS)
