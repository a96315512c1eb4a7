"""Faults of the object store, of connections and of servers."""

import os
import threading
import time

import pytest
from harness import EXPRESS_BUCKET, request, wait_until
from lakes import Lake, Proxy, contents, counting, data, fill

import braid

MIB = 1 << 20


def test_transfers_outlast_the_faults_of_the_store(lake, repository):
    main = lake.client(attempts=30).repository(repository.name).branch("main")
    written = {f"{number:02}": data(size, number) for number, size in enumerate([1000] * 20 + [3 * MIB] * 4)}
    lake.faults(slow_down=0.1, lost_reply=0.15, cut_body=0.3)
    for path, content in written.items():
        main.write(path, content)
    assert contents(main) == written
    assert main.open("23").read(2 * MIB) == written["23"][: 2 * MIB]


@pytest.mark.quiet
def test_a_flipped_bit_is_an_error(lake, main):
    main.write("small", data(1000))
    main.write("large", data(9 * MIB))
    lake.faults(flipped_bit=1)
    with counting(lake.store_requests, "GetObject") as made, pytest.raises(braid.CorruptError, match="'small'"):
        main.open("small").read(1)
    assert made == {"GetObject": 2}
    with pytest.raises(braid.CorruptError), main.open("large") as file:
        while file.read(MIB):
            pass


def test_lost_data_is_no_missing_file(cluster):
    lake = Lake(cluster)
    main = lake.client().create_repository("lake").branch("main")
    main.write("a", b"1")
    request(cluster.s3_address, "DELETE", "/_dev/objects/lake")
    with pytest.raises(braid.CorruptError) as raised:
        main.read("a")
    assert raised.value.code == "data_not_found" and not isinstance(raised.value, FileNotFoundError)


def test_a_commit_whose_response_is_lost_is_made_once(lake, repository, main):
    with Proxy(lake.node.grpc) as proxy:
        behind = lake.client(proxy.endpoint).repository(repository.name).branch("main")
        proxy.cut_at_word = b"Only once"
        commit = behind.commit("Only once", allow_empty=True)
        assert proxy.cuts == 1
        assert [each for each in main.log() if each.message == "Only once"] == [commit]

        impatient = lake.client(proxy.endpoint, attempts=1).repository(repository.name).branch("main")
        proxy.cut_at_word = b"Unknown"
        with pytest.raises(braid.UnavailableError) as raised:
            impatient.commit("Unknown", allow_empty=True)
    assert raised.value.may_have_happened and main.head().message == "Unknown"


def test_streams_go_on_after_their_last_item(lake, repository, main):
    paths = [f"{number:04}" for number in range(2000)]
    fill(main, paths)
    with Proxy(lake.node.grpc) as proxy:
        behind = lake.client(proxy.endpoint).repository(repository.name)
        for read in [
            lambda: [found.path for found in behind.ref("main").objects()],
            lambda: [url.object.path for url in behind.ref("main").urls()],
            lambda: [change.path for change in behind.ref("main~1").diff("main")],
            lambda: [event.path for event in behind.watch("earliest", until_now=True) if event.path],
        ]:
            proxy.cut_after = 200_000
            assert read() == paths
        assert proxy.cuts == 4


def test_a_node_that_is_down_is_passed_over_or_named(lake, repository):
    down = f"http://{lake.cluster.address()}"
    for endpoints in (f"{down},{lake.endpoint}", f"{lake.endpoint},{down}"):
        assert lake.client(endpoints).repository(repository.name).default_branch().name == "main"
    with pytest.raises(braid.UnavailableError, match=f"{down}.*BRAID_ENDPOINT") as raised:
        lake.client(down, attempts=2).create_repository("never")
    assert not raised.value.may_have_happened


def test_calls_and_a_watch_outlast_a_restart(cluster):
    lake = Lake(cluster)
    repository = lake.client(attempts=40).create_repository("lake")
    events = repository.watch()
    lake.node.kill()
    restart = threading.Thread(target=lake.start_again)
    restart.start()
    repository.branch("main").write("a", b"1")
    restart.join()
    assert next(events).path == "a"


def test_in_a_directory_bucket_data_is_verified_and_urls_are_renewed(cluster):
    # URLs end with the credentials that sign them.
    cluster.s3("--credentials-life", "4")
    del cluster.variables["AWS_ACCESS_KEY_ID"], cluster.variables["AWS_SECRET_ACCESS_KEY"]
    cluster.variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = f"http://{cluster.s3_address}/_dev/credentials"
    lake = Lake(cluster, "--express-data", f"s3://{EXPRESS_BUCKET}/data")
    main = lake.client(attempts=20).create_repository("lake").branch("main")
    for number in range(20):
        main.write(f"d/{number:02}", data(100, number))
    main.write("kept", data(2 * MIB))
    main.write("replaced", data(2 * MIB))
    main.commit("Data")
    kept, replaced = main.open("kept"), main.open("replaced")
    main.write("replaced", data(2 * MIB, 1))
    samples = iter(braid.Dataset(main, "d/", shuffle=False, parallel=1))
    read = [next(samples)]

    time.sleep(5)
    with counting(lake.calls, "StreamDownloads") as made:
        read += samples
    assert made["StreamDownloads"] >= 1
    assert [sample.data for sample in read] == [data(100, number) for number in range(20)]
    assert kept.read() == data(2 * MIB)
    with pytest.raises(braid.ConflictError, match="was replaced"):
        replaced.read()
    lake.faults(flipped_bit=1)
    with pytest.raises(braid.CorruptError):
        main.read("d/00")


def test_data_comes_from_a_worker_and_from_the_store_when_that_is_lost(cluster):
    cluster.tikv()
    cluster.s3()
    cache = ["--cache-dir", str(cluster.folder / "cache"), "--cache-disk", "256MiB", "--data-cache-bytes", "64MiB"]
    worker = cluster.server("worker", *cache, "--data-listen", cluster.address())
    lake = Lake(cluster, "--workers", worker.grpc)
    main = lake.client(cached=True).create_repository("lake").branch("main")
    written = {f"d/{number}": data(1000, number) for number in range(10)}
    for path, content in (written | {"large": data(2 * MIB)}).items():
        main.write(path, content)
    main.commit("Data")
    wait_until("the node knows the worker", lambda: lake.node.metric("braid_data_cache_workers") == 1)

    plain = lake.client().repository("lake").ref("main")
    for query in (None, "size=1000"):
        assert {sample.path: sample.data for sample in braid.Dataset(plain, "d/", query=query)} == written
    assert worker.metric("braid_data_cache_sent_bytes_total") == 20_000
    file = main.open("large")
    worker.kill()
    assert file.read() == data(2 * MIB)


def test_a_frozen_node_is_left_before_the_deadline_of_the_call(lake, repository):
    with Proxy(lake.node.grpc) as one, Proxy(lake.node.grpc) as two:
        client = lake.client(f"{one.endpoint},{two.endpoint}")
        branch = client.repository(repository.name).branch("main")
        branch.write("a", b"1")
        (one, two)[os.getpid() % 2].is_frozen = True
        began = time.monotonic()
        assert branch.exists("a")
        assert 5 < time.monotonic() - began < 40
        client.close()
