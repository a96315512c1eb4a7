"""No row is lost or doubled by a crash, a restore, a damaged response or a second gateway."""

import itertools
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from threading import Event

import pytest
from deltalake import DeltaTable, write_deltalake
from engines import append, create, delta_options, load, read, rows
from harness import wait_until
from lakes import Lake, Refused, prepare, start

PATIENT = {"commit.retry.num-retries": "100", "commit.retry.min-wait-ms": "10", "commit.retry.max-wait-ms": "200"}


def restart(lake, data="data"):
    old, cluster = lake.node, lake.cluster
    node = cluster.server("up", "--data", str(cluster.folder / data), name=old.name, grpc=old.grpc, http=old.http)
    return replace(lake, node=node, gateway=node)


def job(lake, n):
    lake.branch(f"job-{n}")
    append(lake, f"job-{n}", n)
    lake.merge(f"job-{n}")


def test_a_killed_server_keeps_each_acknowledged_row_once(cluster):
    lake = start(cluster)
    create(lake, properties=PATIENT)
    lake.branch("shared")
    writes = {"shared": lambda n: load(lake, "shared").append(rows(n)), "main": lambda n: job(lake, n)}
    acknowledged, unknown = ({branch: set() for branch in writes} for _ in range(2))
    numbers, killed = itertools.count(), Event()

    def write_until_killed(branch):
        for n in numbers:
            try:
                writes[branch](n)
            except Exception:
                if not killed.is_set():
                    raise
                return unknown[branch].add(n)
            acknowledged[branch].add(n)

    for enough in (3, 8):
        killed.clear()
        with ThreadPoolExecutor(4) as pool:
            writers = [pool.submit(write_until_killed, branch) for branch in [*writes, *writes]]
            try:
                wait_until("rows are written", lambda enough=enough: min(map(len, acknowledged.values())) >= enough)
            finally:
                killed.set()
                lake.node.kill()
        for writer in writers:
            writer.result()
        lake = restart(lake)
        lake.collect()
        for branch in writes:
            assert [n for n in read(lake, branch) if n not in unknown[branch]] == sorted(acknowledged[branch])

    # A job whose outcome is unknown merges again.
    branches = {branch["id"] for branch in lake.rest("GET", "branches?amount=1000")["results"]}
    written = set()
    for n in unknown["main"]:
        if f"job-{n}" in branches:
            lake.commit(f"job-{n}")
            lake.merge(f"job-{n}")
            written.update(read(lake, f"job-{n}"))
    assert read(lake) == sorted(acknowledged["main"] | written)
    assert len(set(read(lake, "shared"))) == len(read(lake, "shared"))


def test_a_backup_keeps_the_files_of_a_table_that_is_dropped_later(cluster):
    cluster.s3()
    lake = start(cluster)
    create(lake, 1)
    lake.branch("dev")
    append(lake, "main", 2)
    load(lake, "dev").append(rows(3))
    (backup,) = lake.json("backup")
    lake.rest("DELETE", "branches/dev")
    lake.iceberg("DELETE", "main", "namespaces/db/tables/t?purgeRequested=true")
    lake.commit("main")
    lake.collect()
    lake.node.stop()

    cluster.execute([cluster.braid, "backup", "restore", backup["location"], "--data", "restored"])
    lake = restart(lake, "restored")
    assert (read(lake), read(lake, "dev")) == ([1, 2], [1, 3])
    lake.run("backup", "take-over", "--yes")
    lake.commit("dev")
    lake.merge("dev")
    lake.collect()
    assert read(lake) == [1, 2, 3]


@pytest.mark.parametrize("kind", ["iceberg", "delta"])
def test_a_file_that_arrives_damaged_is_not_merged_and_not_kept(cluster, kind):
    cluster.s3()
    lake = start(cluster)
    uri, options = f"s3://{lake.name}/{{}}/events".format, {"storage_options": delta_options(lake)}

    def write(branch, n):
        if kind == "iceberg":
            load(lake, branch).append(rows(n))
        else:
            write_deltalake(uri(branch), rows(n), mode="append", **options)

    create(lake)
    write("main", 1)
    lake.commit("main")
    lake.branch("dev")
    write("main", 2)
    write("dev", 3)
    # A restart drops the manifests that were written through the server from its memory.
    lake.node.stop()
    lake = restart(lake)
    lake.commit("main")
    lake.commit("dev")
    cluster.set_s3(faults={"flipped-bit": 1})
    with pytest.raises(Refused, match="sends other bytes"):
        lake.merge("dev")
    cluster.set_s3(faults={"flipped-bit": 0})
    lake.merge("dev")
    found = read(lake) if kind == "iceberg" else DeltaTable(uri("main"), **options).to_pyarrow_table()["n"].to_pylist()
    assert sorted(found) == [1, 2, 3]


def test_writers_and_jobs_on_two_gateways(cluster):
    cluster.tikv()
    cluster.s3()
    key = cluster.create_key()
    first = prepare(Lake(cluster, cluster.node(), cluster.server("gateway"), key))
    nodes = [first, replace(first, gateway=cluster.server("gateway"))]
    create(first, properties=PATIENT)
    first.branch("shared")

    def work(n):
        here, there = nodes[n % 2], nodes[1 - n % 2]
        load(here, "shared").append(rows(n))
        assert n in read(there, "shared")
        job(here, n)
        assert n in read(there)

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(work, range(16)))
    for lake in nodes:
        assert read(lake) == read(lake, "shared") == list(range(16))
