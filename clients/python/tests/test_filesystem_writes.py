"""Transactions, appends and the rules for names in the file system."""

import io
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext

import pytest
from lakes import contents, counting, data

import braid
from braid import _rpc, _upload


@pytest.fixture(params=["directly", "in a transaction", "on an old server"])
def block(request, fs, monkeypatch):
    if request.param == "on an old server":
        method_of = _rpc._method_of
        monkeypatch.setattr(_rpc, "_method_of", lambda kind: method_of(kind).replace("FileSystemService", "Unknown"))
    return fs.transaction if request.param == "in a transaction" else nullcontext()


def test_a_transaction_copies_moves_and_reads_what_it_wrote(fs, root, main, tmp_path):
    main.write("staging/old", b"old")
    with fs.transaction:
        fs.pipe(f"{root}/staging/new", b"new", metadata={"a": "b"})
        fs.cp(f"{root}/staging", f"{root}/copy", recursive=True)
        fs.rm(f"{root}/staging", recursive=True)
        fs.mv(f"{root}/copy/*", f"{root}/final")
        assert fs.ls(root, detail=False) == [f"{root}/final"]
        assert fs.cat(f"{root}/final/*") == {f"{root}/final/new": b"new", f"{root}/final/old": b"old"}
        assert fs.info(f"{root}$/final/new")["metadata"] == {"a": "b"}
        fs.get(f"{root}/final", str(tmp_path), recursive=True)
        assert fs.sign(f"{root}/final/old").startswith("http")
        with pytest.raises(braid.UnsupportedError, match="no URL"):
            fs.sign(f"{root}/final/new")
        opened = fs.open(f"{root}/final/new")
        fs.pipe(f"{root}/final/new", b"newer")
    assert opened.read() == (tmp_path / "final/new").read_bytes() == b"new"
    assert contents(main) == {"final/new": b"newer", "final/old": b"old"}


def test_a_transaction_refuses_to_read_data_that_it_has_not_kept(fs, root, main, monkeypatch):
    monkeypatch.setattr("braid._pending._KEPT_BYTES", 5)
    main.write("b", b"old")
    with fs.transaction:
        fs.pipe({f"{root}/a": b"1234", f"{root}/b": b"5678"})
        assert (fs.cat(f"{root}/a"), fs.size(f"{root}/b")) == (b"1234", 4)
        with pytest.raises(braid.UnsupportedError, match="before its transaction ends"):
            fs.cat(f"{root}/b")
    assert main.read("b") == b"5678"


def test_a_file_that_needs_parts_is_the_only_change_of_its_transaction(lake, fs, root, main, monkeypatch):
    monkeypatch.setattr(_upload, "SINGLE_BYTES", 100)
    large, small = (f"{root}/large", data(101)), (f"{root}/small", b"1")
    with counting(lake.calls, "CreateMultipartUpload", "AbortMultipartUpload") as made:
        for files in ([large, small], [small, large]):
            with pytest.raises(braid.InvalidArgumentError, match="only change"), fs.transaction:
                fs.pipe(dict(files))
        with fs.transaction:
            fs.pipe(*large)
            assert fs.size(large[0]) == 101 and contents(main) == {}
    assert made == {"CreateMultipartUpload": 2, "AbortMultipartUpload": 1}
    assert contents(main) == {"large": large[1]}


def test_nothing_is_made_that_hides_or_is_hidden(fs, root, main, block, monkeypatch):
    monkeypatch.setattr(_upload, "IN_PARTS_ABOVE", 100)
    for path in ["d/x", "f", "e/d"]:
        main.write(path, path)
    before, file = contents(main), f"{root}/f"
    with block:
        for name, kind in [("d", FileExistsError), ("f/x/y", braid.PreconditionFailedError), ("t//p", ValueError)]:
            for content in (b"1", data(101)):
                with pytest.raises(kind):
                    fs.pipe(f"{root}/{name}", content)
            with pytest.raises(kind):
                fs.cp_file(file, f"{root}/{name}")
            with pytest.raises(kind):
                fs.mv([f"{root}/e/d"], [f"{root}/{name}"])
            with pytest.raises(kind):
                fs.makedirs(f"{root}/{name}")
        with pytest.raises(FileExistsError):
            fs.mv(f"{root}/e/", root)
    assert contents(main) == before


def test_a_marker_is_the_same_however_it_was_made(fs, root, main, block):
    with block:
        fs.makedirs(f"{root}/d")
    marker = main.stat("d/")
    assert (marker.content_type, marker.modified) == ("application/x-directory", fs.modified(f"{root}/d"))


def test_a_recursive_removal_brings_no_hidden_directory_back(fs, root, main):
    for path in ["a", "a/old", "b", "b/old", "c/d", "c/d/deep"]:
        main.write(path, b"1")
    fs.rm(f"{root}/a", recursive=True)
    fs.rm(f"{root}/b")
    fs.rm(f"{root}/c", recursive=True, maxdepth=1)
    assert contents(main) == {"b/old": b"1", "c/d/deep": b"1"}


def test_a_directory_with_a_marker_moves_to_the_root(fs, root, main):
    fs.mkdir(f"{root}/d")
    fs.pipe(f"{root}/d/x", b"1", batch_size=4)
    fs.mv(f"{root}/d/", root)
    assert contents(main) == {"x": b"1"}


def test_appends_keep_the_data_and_the_metadata(fs, root, main, block):
    with block:
        with fs.open(f"{root}/log", "wb", encoding=None, content_type="a/b", metadata={"a": "b"}) as file:
            file.write(b"1")
        with fs.open(f"{root}/log", "ab") as file:
            file.write(b"2")
            assert file.tell() == 2
            with pytest.raises(io.UnsupportedOperation):
                file.seek(0)
        for name, options in [("text", {"encoding": "utf-16"}), ("text.gz", {"compression": "infer"})]:
            for text in "ab":
                with fs.open(f"{root}/{name}", "a", **options) as file:
                    file.write(text)
            assert fs.read_text(f"{root}/{name}", **options) == "ab"
    log = main.stat("log")
    assert (log.read(), log.content_type, log.metadata) == (b"12", "a/b", {"a": "b"})


def append(fs, path, content):
    with fs.open(path, "ab") as file:
        file.write(content)


@pytest.mark.parametrize("before", [b"", b"1"])
def test_an_append_loses_no_other_that_comes_between(fs, root, main, monkeypatch, before):
    def put_after_another(*arguments):
        monkeypatch.setattr(_upload, "put", put)
        append(fs, f"{root}/log", b"2")
        return put(*arguments)

    if before:
        main.write("log", before)
    put = _upload.put
    monkeypatch.setattr(_upload, "put", put_after_another)
    append(fs, f"{root}/log", b"3")
    assert main.read("log") == before + b"23"


def test_appends_in_a_transaction_lose_no_other_change(fs, root, main):
    with fs.transaction, ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda _: append(fs, f"{root}/log", b"1"), range(4)))
    assert main.read("log") == b"1111"
    with pytest.raises(braid.PreconditionFailedError), fs.transaction:
        append(fs, f"{root}/log", b"2")
        main.write("log", b"other")
    assert main.read("log") == b"other"
