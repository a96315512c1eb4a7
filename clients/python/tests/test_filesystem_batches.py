"""Calls of the file system for many files: their requests, callbacks and errors."""

import io
import threading
from contextlib import nullcontext

import fsspec
import pytest
from lakes import contents, data, files_in, fill, make, stage

import braid
from braid import _upload
from braid._download import Download
from braid._http import Http
from braid._rpc import Rpc

# 120 files, each in a directory of its own.
PATHS = [f"{number % 4}/{number:03}/f" for number in range(120)]


@pytest.fixture(params=["directly", "in a transaction"])
def block(request, fs):
    return fs.transaction if request.param == "in a transaction" else nullcontext()


@pytest.fixture
def requests(monkeypatch):
    """The names of all requests so far."""
    names = []

    def recording(send):
        return lambda rpc, request, *others: names.append(type(request).__name__) or send(rpc, request, *others)

    for method in ["call", "attempt_stream"]:
        monkeypatch.setattr(Rpc, method, recording(getattr(Rpc, method)))
    return names


@pytest.fixture
def transfers(monkeypatch):
    """The methods of all requests to the store so far."""
    methods, send = [], Http.request

    def recording(http, method, *others):
        methods.append(method)
        return send(http, method, *others)

    monkeypatch.setattr(Http, "request", recording)
    return methods


def below(directory, paths=PATHS):
    return [f"{directory}/{path}" for path in paths]


def shuffled(paths):
    return sorted(paths, key=lambda path: path[::-1])


DIRECTORIES = [path.removesuffix("/f") for path in PATHS]
# Each change, and the directories that have the files after it.
CHANGES = {
    "put": (lambda fs, root, up: fs.put(up, f"{root}/new", recursive=True), ["new", "old"]),
    "pipe": (lambda fs, root, _: fs.pipe(dict.fromkeys(shuffled(below(f"{root}/new")), b"x")), ["new", "old"]),
    "copy": (lambda fs, root, _: fs.cp(f"{root}/old", f"{root}/new", recursive=True), ["new", "old"]),
    "copy by levels": (lambda fs, root, _: fs.copy(f"{root}/old", f"{root}/new", True, maxdepth=3), ["new", "old"]),
    "copy of a pattern": (lambda fs, root, _: fs.copy(f"{root}/old/*/*", f"{root}/new", True), ["new", "old"]),
    "copy of lists": (lambda fs, root, _: fs.cp(below(f"{root}/old"), below(f"{root}/new")), ["new", "old"]),
    "move of files": (lambda fs, root, _: fs.mv(f"{root}/old/*/*/f", f"{root}/new"), ["new"]),
    "move of directories": (lambda fs, root, _: fs.mv(f"{root}/old/*/*/", f"{root}/new", recursive=True), ["new"]),
    "removal of files": (lambda fs, root, _: fs.rm(shuffled(below(f"{root}/old")), recursive=True), []),
    "removal of directories": (lambda fs, root, _: fs.rm(below(f"{root}/old", DIRECTORIES), recursive=True), []),
    "removal by levels": (lambda fs, root, _: fs.rm(f"{root}/old", recursive=True, maxdepth=3), []),
}


@pytest.mark.parametrize("name", CHANGES)
def test_a_change_of_many_files_takes_few_requests(main, fs, root, block, requests, tmp_path, name):
    change, after = CHANGES[name]
    fill(main, below("old"))
    make(tmp_path / "up", dict.fromkeys(PATHS, "x"))
    requests.clear()
    with block:
        change(fs, root, tmp_path / "up")
    assert len(requests) <= 30, requests
    assert [found.path for found in main.objects()] == sorted(path for top in after for path in below(top))


def test_a_read_of_many_names_takes_few_requests(main, fs, root, requests, tmp_path):
    fill(main, below("old"))
    files, directories = below(f"{root}/old"), below(f"{root}/old", sorted(DIRECTORIES))
    for read, expected in [
        (lambda: fs.get(f"{root}/old", tmp_path, recursive=True) or len(files_in(tmp_path)), 120),
        (lambda: len(fs.cat(f"{root}/old/*/*", recursive=True, on_error="omit")), 120),
        (lambda: fs.get_mapper(root).getitems([f"old/0/{number}" for number in range(500, 620)], "omit"), {}),
        (lambda: fs.sizes(directories), [0] * 120),
        (lambda: len(fs.expand_path(files, recursive=True)), 120),
        (lambda: len(fs.expand_path(directories, recursive=True, maxdepth=1)), 240),
    ]:
        requests.clear()
        assert read() == expected
        assert len(requests) <= 20, requests


def test_empty_folders_are_made_together(main, fs, root, block, requests, tmp_path):
    for number in range(40):
        (tmp_path / f"up/{number:02}").mkdir(parents=True)
    main.write("d/00/kept", b"")
    requests.clear()
    with block:
        fs.put(f"{tmp_path}/up/", f"{root}/d", recursive=True)
        fs.cp(f"{root}/d", f"{root}/e", recursive=True)
    assert len(requests) <= 39, requests
    names = ["00/kept", *(f"{number:02}/" for number in range(1, 40))]
    assert [found.path for found in main.objects()] == below("d", names) + below("e", names)
    assert main.stat("e/01/").content_type == "application/x-directory"


def test_the_ranges_of_a_file_share_a_lookup_and_those_of_a_small_one_a_transfer(fs, root, requests, transfers):
    files = {f"{root}/small": data(5000), f"{root}/large": data(2 << 20)}
    fs.pipe(files)
    names, starts = list(files) * 150, list(range(300))
    requests.clear()
    transfers.clear()
    read = fs.cat_ranges(names, starts, [start + 3 for start in starts])
    assert read == [files[name][start : start + 3] for name, start in zip(names, starts, strict=True)]
    assert (requests, len(transfers)) == (["StatObjectsRequest"], 151)


class Recording(fsspec.Callback):
    """Keeps its branches, and notices a call that overlaps another."""

    def __init__(self, busy):
        super().__init__()
        self.busy, self.branches, self.is_closed = busy, {}, False

    def branched(self, source, _destination):
        return self.branches.setdefault(str(source).rpartition("/")[2], Recording(self.busy))

    def call(self):
        assert self.busy.acquire(blocking=False), "two threads are in callbacks"
        # This lets other threads run.
        threading.Event().wait(0.001)
        self.busy.release()

    def close(self):
        self.is_closed = True


def test_callbacks_count_files_and_bytes_one_call_at_a_time(fs, root, block, tmp_path, monkeypatch):
    monkeypatch.setattr(_upload, "IN_PARTS_ABOVE", 18_000)
    sizes = {str(number): number * 1000 for number in range(20)}
    up = make(tmp_path / "d", {name: data(size) for name, size in sizes.items()})
    with block:
        for transfer, source, destination in [(fs.put, up, f"{root}/d"), (fs.get, f"{root}/d", tmp_path / "down")]:
            callback = Recording(threading.Lock())
            transfer(source, destination, recursive=True, callback=callback)
            assert (callback.size, callback.value) == (21, 21)
            told = {name: (each.size, each.value, each.is_closed) for name, each in callback.branches.items()}
            assert told == {name: (size, size, True) for name, size in sizes.items()} | {"d": (None, 0, True)}
    assert files_in(tmp_path / "down") == files_in(up)


def test_a_transaction_downloads_a_large_file_of_a_transfer_that_has_ended(fs, root, monkeypatch):
    monkeypatch.setattr(_upload, "IN_PARTS_ABOVE", 100)
    monkeypatch.setattr("braid._pending._KEPT_BYTES", 0)
    with fs.transaction:
        fs.pipe({f"{root}/small": b"1", f"{root}/large": data(5000)})
        assert fs.cat_file(f"{root}/large") == data(5000)


def test_of_several_files_with_one_destination_the_last_stays(main, fs, root, block, tmp_path):
    # The first takes longest.
    files = {"first": data(3 << 20), "second": b"2", "last": b"3"}
    make(tmp_path, files)
    names, output = below(root, files), io.BytesIO()
    with block:
        fs.put(below(tmp_path, files), [f"{root}/put"] * 3)
        fs.put(below(tmp_path, files), names)
        fs.cp(names, [f"{root}/copied"] * 3)
        fs.get(names, [tmp_path / "got"] * 3)
        fs.get(names[1:], [output, tmp_path / "other"])
    assert main.read("put") == main.read("copied") == (tmp_path / "got").read_bytes() == b"3"
    assert (output.getvalue(), (tmp_path / "other").read_bytes()) == (b"2", b"3")


def test_a_copy_does_not_take_the_result_of_another_for_its_source(main, fs, root):
    fs.pipe({f"{root}/a": b"a", f"{root}/b": b"b"})
    with pytest.raises(braid.ConflictError, match="has changed"):
        fs.cp(below(root, "ab"), below(root, "bc"))
    assert not main.exists("c")


def test_a_source_that_goes_during_a_copy_does_not_silently_take_the_others_with_it(main, fs, root, monkeypatch):
    def delete_first(rpc, request, *others):
        if type(request).__name__ == "ApplyFilesRequest":
            main.delete("a")
        return call(rpc, request, *others)

    stage(main, ["a", "b"])
    call = Rpc.call
    monkeypatch.setattr(Rpc, "call", delete_first)
    with pytest.raises(braid.ConflictError, match="has changed"):
        fs.cp(below(root, "ab"), below(root, "ca"), on_error="ignore")
    assert "c" not in contents(main)


def test_many_files_are_refused_as_one_would_be(main, fs, root, block, tmp_path):
    fs.pipe({f"{root}/d/x": b"old", f"{root}/f": b"old"})
    others = dict.fromkeys(below(root, "123456"), b"new")
    with block:
        for names, kind in [
            (["d"], FileExistsError),
            (["f/x"], braid.PreconditionFailedError),
            (["n", "n/x"], OSError),
        ]:
            with pytest.raises(kind, match="exists|is a file"):
                fs.pipe(others | dict.fromkeys(below(root, names), b"new"))
            with pytest.raises(kind, match="exists|is a file"):
                fs.cp([f"{root}/f"] * (6 + len(names)), [*others, *below(root, names)])
        with pytest.raises(FileNotFoundError):
            fs.put([__file__, tmp_path / "missing"], below(root, "12"))
    with pytest.raises(FileExistsError, match="/f' exists already"):
        fs.pipe(others | {f"{root}/f": b"new"}, mode="create")
    with pytest.raises(braid.MissingRefError):
        fs.pipe(dict.fromkeys(below(f"{root}-typo", "12"), b""))
    assert contents(main) == {"d/x": b"old", "f": b"old"}


def test_a_file_that_grows_before_its_turn_is_put_as_it_is_then(main, fs, root, transfers, tmp_path):
    make(tmp_path, {"a": data(5000), "b": data(5000)})
    callback = fsspec.Callback()
    callback.branch = lambda local, *_: local.endswith("a") and (tmp_path / "b").write_bytes(data(6000))
    fs.put(below(tmp_path, "ab"), below(root, "ab"), callback=callback, batch_size=1)
    assert transfers == ["PUT", "PUT"]
    assert main.read("b") == data(6000)


def test_a_failed_get_does_not_wait_for_the_rest_of_a_large_file(main, fs, root, tmp_path, monkeypatch):
    def send_without_end(download, *_):
        if download.entry.path == "small":
            has_begun.wait()
            raise braid.CorruptError("damaged")
        while True:
            has_begun.set()
            yield b""

    has_begun = threading.Event()
    fs.pipe({f"{root}/large": data(2 << 20), f"{root}/small": b"1"})
    monkeypatch.setattr(Download, "chunks", send_without_end)
    with pytest.raises(braid.CorruptError):
        fs.get(f"{root}/*", f"{tmp_path}/down/")
    assert files_in(tmp_path / "down") == {}
