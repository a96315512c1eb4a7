"""What a merge keeps besides rows: tags, staged snapshots, statistics, writers' notes and positions."""

import pytest
from deltalake import CommitProperties, DeltaTable, Transaction, write_deltalake
from engines import append, create, delta_options, load, read, rows
from harness import Failure
from lakes import Refused
from pyiceberg.exceptions import CommitFailedException
from pyiceberg.table.statistics import StatisticsFile


@pytest.fixture
def job(lake):
    """The Iceberg table on the branch `job`, since whose start `main` has appended."""
    create(lake, 1)
    lake.branch("job")
    append(lake, "main", 2)
    return load(lake, "job")


def merge_and_collect(lake):
    lake.commit("job")
    lake.run("merge", lake.address("job"), "main", "--tables", "combine")
    lake.rest("DELETE", "branches/job")
    lake.collect()
    return load(lake)


def numbers_at(table, snapshot_id):
    return sorted(table.scan(snapshot_id=snapshot_id).to_arrow()["n"].to_pylist())


def test_a_snapshot_summary_is_carried_over(lake, job):
    job.append(rows(3), snapshot_properties={"batch": "7"})
    assert merge_and_collect(lake).current_snapshot().summary["batch"] == "7"


@pytest.mark.parametrize("appended", [[], [3]])
def test_a_tag_keeps_its_rows(lake, job, appended):
    if appended:
        job.append(rows(*appended))
    job.manage_snapshots().create_tag(job.current_snapshot().snapshot_id, "audit").commit()
    table = merge_and_collect(lake)
    assert numbers_at(table, table.refs()["audit"].snapshot_id) == [1, *appended]


def test_a_staged_snapshot_stays_staged(lake, job):
    job.append(rows(3), branch=None)
    assert numbers_at(merge_and_collect(lake), job.snapshots()[-1].snapshot_id) == [1, 3]
    assert read(lake) == [1, 2]


def test_statistics_are_carried_over(lake, job):
    path = f"{job.location()}/metadata/counts.stats"
    with job.io.new_output(path).create(overwrite=True) as file:
        file.write(b"PFA1")
    sizes = {"file_size_in_bytes": 4, "file_footer_size_in_bytes": 4, "blob_metadata": []}
    statistics = StatisticsFile(snapshot_id=job.current_snapshot().snapshot_id, statistics_path=path, **sizes)
    job.update_statistics().set_statistics(statistics).commit()
    table = merge_and_collect(lake)
    assert table.metadata.statistics == [statistics]
    assert table.io.new_input(path).open().read() == b"PFA1"


def test_a_late_expiry_does_not_remove_a_new_tag(lake, job):
    cleaner, old = load(lake), job.current_snapshot().snapshot_id
    load(lake).manage_snapshots().create_tag(old, "audit").commit()
    with pytest.raises(CommitFailedException):
        cleaner.maintenance.expire_snapshots().by_id(old).commit()
    assert "audit" in load(lake).refs()


def test_new_rows_on_both_sides_conflict_if_the_table_has_identifier_fields(lake):
    table = create(lake)
    table.update_schema(allow_incompatible_changes=True).update_column("n", required=True).commit()
    with table.update_schema() as update:
        update.set_identifier_fields("n")
    lake.commit("main")
    lake.branch("job")
    for branch in ("main", "job"):
        load(lake, branch).append(rows(1).cast(table.schema().as_arrow()))
        lake.commit(branch)
    with pytest.raises(Failure, match="identifier"):
        merge_and_collect(lake)


def write_delta(lake, branch, n, mode="append", **more):
    write_deltalake(f"s3://{lake.name}/{branch}/t", rows(n), mode=mode, storage_options=delta_options(lake), **more)
    return lake.commit(branch)


def open_delta(lake, ref="main"):
    return DeltaTable(f"s3://{lake.name}/{ref}/t", storage_options=delta_options(lake))


def test_a_delta_stream_keeps_its_position_through_squashes_and_checkpoints(lake):
    write_delta(lake, "main", 0, configuration={"delta.checkpointInterval": "2"})
    lake.branch("job")
    for batch in (1, 2, 3):
        notes = CommitProperties({"batch": str(batch)}, app_transactions=[Transaction("stream", batch)])
        write_delta(lake, "job", batch, commit_properties=notes)
        write_delta(lake, "main", -batch)
        lake.run("merge", lake.address("job"), "main", "--tables", "combine", "--squash")
        table = open_delta(lake)
        assert (table.transaction_version("stream"), next(table.history())["batch"]) == (batch, str(batch))
    assert sorted(table.to_pyarrow_table(engine="datafusion")["n"].to_pylist()) == list(range(-3, 4))


def test_delta_overwrites_of_the_same_new_rows_conflict(lake):
    write_delta(lake, "main", 0)
    lake.branch("job")
    for branch in ("main", "job"):
        write_delta(lake, branch, 1, "overwrite", predicate="n = 1")
    with pytest.raises(Refused, match="409"):
        lake.merge("job")


def test_a_rollback_can_leave_an_append_only_delta_table_as_it_is(lake):
    good = write_delta(lake, "main", 0, configuration={"delta.appendOnly": "true"})
    before = write_delta(lake, "main", 1)
    create(lake, 1)
    rollback = ["branch", "rollback", lake.address("main"), good]
    with pytest.raises(Failure, match="(?s)appendOnly.*--strategy dest-wins"):
        lake.run(*rollback)
    lake.run(*rollback, "--strategy", "dest-wins")
    assert lake.json("diff", lake.address(before), "main", "--two-dot") == []


def test_a_revert_removes_no_rows_from_an_append_only_delta_table(lake):
    write_delta(lake, "main", 0, configuration={"delta.appendOnly": "true"})
    with pytest.raises(Failure, match="appendOnly"):
        lake.run("revert", lake.address("main"), write_delta(lake, "main", 1))
