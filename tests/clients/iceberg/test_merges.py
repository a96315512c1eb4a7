"""When appends are combined, and many jobs at once."""

from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import pytest
from deltalake import CommitProperties, DeltaTable, Transaction, write_deltalake
from engines import PATH, append, create, data_files, delta_options, load, read, rows, stored
from harness import Failure
from lakes import Refused

JOBS = 32


@pytest.fixture
def diverged(lake):
    create(lake, 1)
    lake.branch("dev")
    append(lake, "main", 2)
    append(lake, "dev", 3)
    return lake


def test_appends_conflict_unless_the_repository_or_the_caller_asks(diverged):
    lake = diverged
    merge = ["merge", lake.address("dev"), "main"]
    with pytest.raises(Failure, match=f"(?s)conflict.*{PATH}|{PATH}.*conflict"):
        lake.run(*merge)
    lake.run("repo", "options", lake.name, "--tables", "combine")
    with pytest.raises(Failure, match="conflict"):
        lake.run(*merge, "--tables", "refuse")
    lake.run(*merge)
    assert (read(lake), read(lake, "dev")) == ([1, 2, 3], [1, 3])


def test_a_merge_writes_no_data_file(diverged):
    lake = diverged
    files = data_files(load(lake)) | data_files(load(lake, "dev"))
    assert lake.combined(lake.merge("dev")) == [PATH]
    table = load(lake)
    assert data_files(table) == {file for file in stored(table) if file.endswith(".parquet")} == files


def test_a_batch_of_a_delta_stream_is_not_merged_twice(lake):
    def write(branch, n, **more):
        uri = f"s3://{lake.name}/{branch}/events"
        write_deltalake(uri, rows(n), mode="append", storage_options=delta_options(lake), **more)
        lake.commit(branch)

    write("main", 1)
    for branch in ("first", "again"):
        lake.branch(branch)
        write(branch, 2, commit_properties=CommitProperties(app_transactions=[Transaction("stream", 1)]))
    write("main", 3)
    assert lake.combined(lake.merge("first")) == ["events/"]
    with pytest.raises(Refused, match="409"):
        lake.merge("again")


def run_jobs(lake, write):
    """All jobs branch from one commit and write; then all merge at once. Returns how many merges combined."""
    written = Barrier(JOBS, timeout=120)

    def job(n):
        try:
            lake.branch(f"job-{n}")
            write(f"job-{n}", n)
            lake.commit(f"job-{n}")
        finally:
            written.wait()
        return len(lake.combined(lake.merge(f"job-{n}")))

    with ThreadPoolExecutor(JOBS) as pool:
        return sum(pool.map(job, range(JOBS)))


def test_32_jobs_append_to_one_iceberg_table(lake, duck):
    create(lake)
    assert run_jobs(lake, lambda branch, n: load(lake, branch).append(rows(n))) == JOBS - 1
    assert read(lake) == duck.attach(lake).read() == list(range(JOBS))


def test_32_jobs_append_to_one_delta_table(lake):
    uri, options = f"s3://{lake.name}/{{}}/events", delta_options(lake)

    def write(branch, n):
        write_deltalake(uri.format(branch), rows(n), mode="append", storage_options=options)

    write("main", JOBS)
    lake.commit("main")
    assert run_jobs(lake, write) == JOBS - 1
    found = DeltaTable(uri.format("main"), storage_options=options).to_pyarrow_table(engine="datafusion")
    assert sorted(found["n"].to_pylist()) == list(range(JOBS + 1))
