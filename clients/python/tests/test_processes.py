"""Forks and pickles."""

import multiprocessing
import pickle
import subprocess
import sys
import threading

import pytest
from lakes import contents, fill

import braid
from braid._request_ids import RequestIds, new_request_id
from braid.v1.object_pb2 import DeleteObjectRequest


def in_child(work):
    child = multiprocessing.get_context("fork").Process(target=work)
    child.start()
    child.join(120)
    child.kill()
    assert child.exitcode == 0


def test_children_work_while_threads_of_the_parent_make_calls(repository, main):
    main.write("a", b"1")
    patient, reads, done = repository.branch("main"), [], threading.Event()

    def keep_reading():
        while not done.is_set():
            reads.append(patient.read("a") == b"1" and len(list(patient.objects("a"))) == 1)

    threads = [threading.Thread(target=keep_reading) for _ in range(2)]
    for thread in threads:
        thread.start()
    try:
        for number in range(10):
            in_child(lambda path=f"child{number}": main.write(path, main.read("a")))
        assert all(thread.is_alive() for thread in threads)
    finally:
        done.set()
    for thread in threads:
        thread.join()
    assert len(contents(main)) == 11 and all(reads)


def test_request_ids_count_up_and_a_child_has_its_own():
    ids = [new_request_id() for _ in range(300)]
    assert ids == sorted(set(ids))

    def check_prefix():
        assert not new_request_id().startswith(ids[0].rpartition("-")[0])

    in_child(check_prefix)


def test_a_stream_stays_with_the_parent(main):
    fill(main, [f"{number:04}" for number in range(3000)])
    objects = main.objects()
    next(objects)

    def go_on():
        with pytest.raises(braid.UnsupportedError, match="begun before a fork"):
            list(objects)
        assert len(list(main.objects())) == 3000

    in_child(go_on)
    assert len(list(objects)) == 2999


def test_an_epoch_stays_with_the_parent(main):
    fill(main, [f"{number:02}" for number in range(40)])
    samples = iter(braid.Dataset(main, parallel=1))
    next(samples)

    def go_on():
        with pytest.raises(braid.UnsupportedError, match="begun before a fork"):
            next(samples)

    in_child(go_on)
    assert len(list(samples)) == 39


def test_a_transaction_stays_with_its_process(main):
    def write():
        with pytest.raises(braid.InvalidArgumentError, match="belongs to one process"):
            main.write("lost", b"")

    with main.transaction():
        in_child(write)
        with pytest.raises(TypeError, match="belongs to one process"):
            pickle.dumps(main)


def test_a_child_without_fork_support_fails_and_does_not_hang(lake, monkeypatch):
    script = (
        "import braid, os\n"
        "client = braid.Client(); list(client.repositories())\n"
        "if os.fork(): os.wait()\n"
        "else:\n"
        "    try: list(client.repositories())\n"
        "    except braid.UnsupportedError as error: print(error, flush=True)\n"
        "    os._exit(0)"
    )
    monkeypatch.setenv("GRPC_ENABLE_FORK_SUPPORT", "0")
    assert "start processes by 'spawn'" in subprocess.check_output(
        [sys.executable, "-c", script], text=True, timeout=120
    )


def test_a_program_and_its_child_end_with_unfinished_iterators(repository, main):
    fill(main, [f"{number:04}" for number in range(1000)])
    script = (
        "import braid, os, sys\n"
        "repository = braid.Client().repository(sys.argv[1]); main = repository.branch('main')\n"
        "events, objects, samples = repository.watch(), main.objects(), iter(braid.Dataset(main))\n"
        "next(objects), next(samples)\n"
        "if not os.fork(): main.write('child', b''); sys.exit()\n"
        "print(os.wait()[1], next(events).path, len(list(objects)), next(samples).data)"
    )
    said = subprocess.check_output([sys.executable, "-c", script, repository.name], text=True, timeout=120)
    assert said == "0 child 999 b'x'\n"


def test_a_program_ends_quietly_with_an_open_watch(repository):
    script = "import braid, sys; events = braid.Client().repository(sys.argv[1]).watch()"
    ended = subprocess.run([sys.executable, "-c", script, repository.name], capture_output=True, timeout=120)
    assert (ended.returncode, ended.stderr) == (0, b"")


def test_pickles_work_without_the_variables(client, repository, main, monkeypatch):
    main.write("a", b"1")
    pickled = pickle.dumps([client, main, main.stat("a"), braid.BusyError("later", reason="queue_full")])
    for name in ("BRAID_ENDPOINT", "BRAID_ACCESS_KEY_ID", "BRAID_SECRET_ACCESS_KEY"):
        monkeypatch.delenv(name)
    client, main, found, error = pickle.loads(pickled)
    assert client.repository(repository.name).ref("main").read("a") == main.read("a") == found.read() == b"1"
    assert (type(error), str(error), error.reason) == (braid.BusyError, "later", "queue_full")


def test_an_id_begins_as_the_server_has_suggested_for_its_branch():
    ids = RequestIds()
    main, other = (DeleteObjectRequest(repository="lake", branch=name) for name in ("main", "other"))
    ids.note(main, [("braid-id-prefix", "once-07@")])
    assert ids.make(main).startswith("once-07@") and ids.make(main) != ids.make(main)
    assert ids.make(other).startswith("once-") and "@" not in ids.make(other)
