"""How many transfers are in flight, and what happens when the store throttles or descriptors are few."""

import os
import subprocess
import sys
import threading
from types import SimpleNamespace

import pytest
from lakes import data, stage

import braid
from braid._http import Http
from braid._window import StoppedError, Window

MIB = 1 << 20


def filled(folder, files, size):
    folder.mkdir()
    for number in range(files):
        (folder / str(number)).write_bytes(data(size, number))
    return folder


def files_in(folder):
    return {file.name: file.read_bytes() for file in folder.iterdir() if file.is_file()}


class Store:
    """Stands before the real store. It holds requests back until `awaited` have been in flight together."""

    def __init__(self, monkeypatch, awaited):
        self.awaited, self.in_flight, self.most = awaited, 0, {"PUT": 0, "GET": 0}
        self.changed = threading.Condition()
        send = Http.request

        def request(http, method, *rest):
            with self.changed:
                self.in_flight += 1
                self.most[method] = max(self.most[method], self.in_flight)
                self.changed.notify_all()
                if not self.changed.wait_for(lambda: self.most[method] >= self.awaited, 60):
                    self.awaited = 0
            try:
                return send(http, method, *rest)
            finally:
                with self.changed:
                    self.in_flight -= 1

        monkeypatch.setattr(Http, "request", request)


@pytest.mark.parametrize(
    ("files", "size", "parallel", "least", "most"),
    [(200, 5000, None, 64, 128), (20, 2 * MIB, None, 16, 16), (30, 2 * MIB, 20, 20, 20), (20, 5000, 3, 3, 3)],
)
def test_many_small_files_or_few_large_ones_are_in_flight(
    main, tmp_path, monkeypatch, files, size, parallel, least, most
):
    up, store = filled(tmp_path / "up", files, size), Store(monkeypatch, least)
    main.upload(up, "d/", parallel=parallel)
    main.download("d/", tmp_path / "down", parallel=parallel)
    assert all(least <= peak <= most for peak in store.most.values()), store.most
    assert files_in(tmp_path / "down") == files_in(up)


@pytest.mark.parametrize(
    ("files", "size", "options", "least", "most"),
    [(150, 5000, {}, 64, 128), (20, 2 * MIB, {}, 16, 16), (20, 5000, {"batch_size": 3}, 3, 3)],
)
def test_fsspec_puts_and_gets_as_many_at_once(fs, root, tmp_path, monkeypatch, files, size, options, least, most):
    up, store = filled(tmp_path / "up", files, size), Store(monkeypatch, least)
    fs.put(up, f"{root}/d", recursive=True, **options)
    fs.get(f"{root}/d", tmp_path / "down", recursive=True, **options)
    assert all(least <= peak <= most for peak in store.most.values()), store.most
    assert files_in(tmp_path / "down") == files_in(up)


@pytest.mark.parametrize(("options", "in_flight"), [({}, 64), ({"batch_size": 3}, 3)])
def test_fsspec_pipes_and_cats_many_at_once(fs, root, monkeypatch, options, in_flight):
    files, store = {f"{root}/{number}": data(5000, number) for number in range(64)}, Store(monkeypatch, in_flight)
    fs.pipe(files, **options)
    assert fs.cat(list(files), **options) == files
    assert store.most == {"PUT": in_flight, "GET": in_flight}


def test_a_copy_to_another_repository_has_many_files_in_flight(client, repository, main, fs, root, monkeypatch):
    other = client.create_repository(f"{repository.name}-other")
    stage(main, [f"d/{number}" for number in range(30)], data(5000), metadata={"a": "b"})
    store = Store(monkeypatch, 30)
    fs.cp(f"{root}/d", f"{other.name}/main/d", recursive=True)
    assert store.most == {"PUT": 30, "GET": 30}
    assert {(found.checksum, found.metadata["a"]) for found in other.branch("main").objects()} == {
        (main.stat("d/0").checksum, "b")
    }


def test_small_files_go_beside_a_large_one(main, tmp_path, monkeypatch):
    up, store = filled(tmp_path / "up", 3, 5000), Store(monkeypatch, 4)
    (up / "large").write_bytes(data(6000))
    monkeypatch.setattr("braid._upload.IN_PARTS_ABOVE", 5000)
    assert main.upload(up).files == 4
    store.awaited = 0
    assert (store.most["PUT"], main.read("large")) == (4, data(6000))


def test_no_file_is_lost_to_a_store_that_throttles(lake, repository, tmp_path):
    main, up = lake.client(attempts=30).repository(repository.name).branch("main"), filled(tmp_path / "up", 150, 5000)
    lake.faults(slow_down=0.1)
    main.upload(up, "d/")
    main.download("d/", tmp_path / "down")
    assert files_in(tmp_path / "down") == files_in(up)


def test_a_failed_batch_ends_the_upload(main, tmp_path, monkeypatch):
    def refuse(*_):
        raise braid.PermissionDeniedError("refused")

    monkeypatch.setattr("braid._batches._FILES", 2)
    monkeypatch.setattr("braid._folders.stage", refuse)
    told = []
    with pytest.raises(braid.PermissionDeniedError):
        main.upload(filled(tmp_path / "up", 200, 5000), parallel=2, progress=told.append)
    assert told[-1].files == 0 and told[-1].bytes < told[-1].total_bytes


PYTHON = """
import braid, sys
main = braid.Client().repository(sys.argv[1]).branch("main")
main.upload("up", "d/")
main.download("d/", "down")
"""


@pytest.mark.parametrize(
    "commands",
    [
        '"$PYTHON" -c "$SCRIPT" $LAKE',
        '"$BRAID" put up braid://$LAKE/main/d/ --parallel 500 && "$BRAID" get braid://$LAKE/main/d/ down',
        '"$BRAID" clone braid://$LAKE/main one && cp up/* one && (cd one && "$BRAID" commit -m All) '
        '&& "$BRAID" clone braid://$LAKE/main down',
    ],
    ids=["python", "put and get", "working copy"],
)
def test_transfers_fit_into_few_descriptors(lake, repository, tmp_path, commands):
    up = filled(tmp_path / "up", 150, 150_000)
    own = {"PYTHON": sys.executable, "SCRIPT": PYTHON, "BRAID": lake.cluster.braid, "LAKE": repository.name}
    lake.cluster.set_s3(latency_ms=30)
    try:
        shell = ["sh", "-c", f"ulimit -n 80 && {commands}"]
        subprocess.run(shell, cwd=tmp_path, env=os.environ | own, stdin=subprocess.DEVNULL, check=True)
    finally:
        lake.cluster.set_s3(latency_ms=0)
    assert files_in(up).items() <= files_in(tmp_path / "down").items()


class Scripted(Http):
    """Answers with these statuses. A function among them is called first."""

    def __init__(self, *script):
        self.script = list(script)

    def request(self, _method, _url, _headers, body=()):
        list(body)
        while callable(step := self.script.pop(0)):
            step()
        return SimpleNamespace(status=step)


def status(window):
    return window.request("GET", "", {}).status


@pytest.mark.parametrize("throttled", [429, 503])
def test_the_window_shrinks_and_recovers(throttled):
    window = Window(Scripted(200, 500, throttled, *[200] * 100), 4, 10)
    assert [(status(window), window.size) for _ in range(3)] == [(200, 5), (500, 5), (throttled, 2)]
    sizes = [status(window) and window.size for _ in range(100)]
    assert sizes[6:9] + sizes[-1:] == [2, 3, 3, 10]


def test_requests_that_were_sent_together_halve_the_window_once():
    def another():
        status(window)

    window = Window(Scripted(*[another] * 19, *[503] * 20), 64, 64)
    assert (status(window), window.size) == (503, 10)


def test_a_url_that_is_always_throttled_halves_the_window_only_twice():
    window, sizes = Window(Scripted(*[503] * 3, *[200] * 80, 503), 64, 64), []
    for count in [3, 80, 1]:
        for _ in range(count):
            window.request("GET", "good" if count == 80 else "bad", {})
        sizes.append(window.size)
    assert sizes == [1, 11, 11]


def test_a_throttled_request_is_sent_again_only_while_others_are_served():
    http = Scripted(lambda: status(window), 200, 503, 429, 200)
    window = Window(http, 4, 4)
    assert (status(window), http.script) == (429, [200])


def test_a_stopped_window_ends_an_upload_and_refuses_more():
    def body():
        yield b"1"
        window.stop()
        yield b"2"

    window = Window(Scripted(200, 200), 4, 4)
    with pytest.raises(StoppedError):
        window.request("PUT", "", {}, body())
    with pytest.raises(StoppedError):
        status(window)
