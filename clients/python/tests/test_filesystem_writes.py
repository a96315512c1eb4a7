"""Transactions, appends and the rules for names in the file system."""

import io
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from urllib.parse import parse_qs, urlsplit
from urllib.request import ProxyHandler, build_opener

import fsspec
import pytest
from lakes import contents, counting, data

import braid
from braid import _retries, _rpc, _upload


@pytest.fixture(params=["directly", "in a transaction"])
def block(request, fs):
    return fs.transaction if request.param == "in a transaction" else nullcontext()


def fetch(url):
    with build_opener(ProxyHandler({})).open(url) as response:
        return response.read()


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
        for name in ["old", "new"]:
            assert fetch(fs.sign(f"{root}/final/{name}")) == name.encode()
        opened = fs.open(f"{root}/final/new")
        fs.pipe(f"{root}/final/new", b"newer")
    assert opened.read() == (tmp_path / "final/new").read_bytes() == b"new"
    assert contents(main) == {"final/new": b"newer", "final/old": b"old"}


def test_a_url_has_the_lifetime_that_was_asked_for(fs, root, main):
    main.write("a", b"1")
    url = fs.sign(f"{root}/a", 600)
    assert parse_qs(urlsplit(url).query)["X-Amz-Expires"] == ["600"] and fetch(url) == b"1"
    for seconds in [0, -1, 901]:
        with pytest.raises(ValueError, match="seconds"):
            fs.sign(f"{root}/a", seconds)


def test_a_transaction_downloads_what_it_has_not_kept(lake, fs, root, main, monkeypatch):
    monkeypatch.setattr("braid._pending._KEPT_BYTES", 5)
    main.write("b", b"old")
    files = {f"{root}/a": b"1234", f"{root}/b": b"5678"}
    with counting(lake.calls, "PresignFile") as made, fs.transaction:
        fs.pipe(files)
        assert fs.cat(list(files)) == files
    assert made == {"PresignFile": 1}


def test_a_transaction_takes_several_files_that_need_parts(fs, root, main, monkeypatch):
    monkeypatch.setattr(_upload, "SINGLE_BYTES", 100)
    with fs.transaction:
        fs.pipe({f"{root}/one": data(101), f"{root}/small": b"1", f"{root}/part": data(102)})
        fs.mv(f"{root}/part", f"{root}/two")
        assert fs.cat(f"{root}/two") == data(102) and contents(main) == {}
    assert contents(main) == {"one": data(101), "small": b"1", "two": data(102)}
    with pytest.raises(braid.PreconditionFailedError), main.transaction():
        main.write("one", data(103), if_generation=0)


@pytest.mark.parametrize(("ours", "theirs"), [("a", "a/b"), ("a/b", "a")])
def test_a_name_that_is_taken_during_a_transaction_fails_it(fs, root, main, ours, theirs):
    with pytest.raises(OSError, match="'a' (exists|is a file)"), fs.transaction:
        fs.pipe({f"{root}/{ours}": b"ours", f"{root}/other": b"ours"})
        main.write(theirs, b"theirs")
    assert contents(main) == {theirs: b"theirs"}


def test_a_name_that_is_taken_during_a_long_upload_fails_it(fs, root, main, monkeypatch):
    def put_after_another(*arguments):
        main.write("a/b", b"theirs")
        return put_in_parts(*arguments)

    put_in_parts = _upload.put_in_parts
    monkeypatch.setattr(_upload, "IN_PARTS_ABOVE", 100)
    monkeypatch.setattr(_upload, "put_in_parts", put_after_another)
    with pytest.raises(FileExistsError):
        fs.pipe(f"{root}/a", data(101))


def test_a_server_that_lacks_a_call_is_to_be_upgraded(fs, root, main, monkeypatch):
    main.write("d/a", b"1")
    method_of = _rpc._method_of
    monkeypatch.setattr(_rpc, "_method_of", lambda kind: method_of(kind).replace("FileSystemService", "Unknown"))
    for change in [
        lambda: fs.pipe(f"{root}/b", b""),
        lambda: fs.mkdir(f"{root}/b"),
        lambda: fs.cp(f"{root}/d/a", f"{root}/b"),
        lambda: fs.mv(f"{root}/d", f"{root}/b", recursive=True),
    ]:
        with pytest.raises(braid.UnsupportedError, match="upgrade it"):
            change()
    assert contents(main) == {"d/a": b"1"}


def test_a_node_that_lacks_a_call_does_not_settle_an_attempt_that_was_lost():
    retries = _retries.Retries(3)
    retries.wait_after(braid.UnavailableError("lost", retryable=True, may_have_happened=True))
    with pytest.raises(braid.UnsupportedError) as raised:
        retries.wait_after(braid.UnsupportedError("unknown"))
    assert raised.value.may_have_happened


def test_large_files_are_written_appended_to_and_moved(fs, root, main, block, monkeypatch):
    monkeypatch.setattr(_upload, "IN_PARTS_ABOVE", 100)
    main.write("d/log", data(5 << 20), metadata={"a": "b"})
    with block:
        fs.pipe(f"{root}/d/new", data(101))
        append(fs, f"{root}/d/log", b"1")
        append(fs, f"{root}/d/log", b"2")
        fs.mv(f"{root}/d", f"{root}/x/y")
    assert contents(main) == {"x/y/log": data(5 << 20) + b"12", "x/y/new": data(101)}
    assert main.stat("x/y/log").metadata == {"a": "b"}


def test_an_append_to_a_large_file_does_not_download_it(fs, root, main, monkeypatch):
    main.write("log", data(5 << 20))
    with monkeypatch.context() as patched:
        patched.delattr("braid._download.Download.chunks")
        append(fs, f"{root}/log", b"more")
    assert main.read("log") == data(5 << 20) + b"more"


@pytest.mark.parametrize("options", [{"mode": "wb"}, {"mode": "w"}, {"mode": "w", "compression": "gzip"}])
def test_a_block_of_fsspec_open_that_raises_keeps_the_old_file(fs, root, main, options):
    main.write("a", b"good")
    log = fs.open(f"{root}/log", "wb")
    try:
        with fsspec.open(f"braid://{root}/a", **options):
            raise KeyError
    except KeyError:
        log.close()
        with fsspec.open(f"braid://{root}/report", "wb") as file:
            file.write(b"failed")
    assert contents(main) == {"a": b"good", "log": b"", "report": b"failed"}


@pytest.mark.parametrize(
    ("ending", "kept"),
    [
        (GeneratorExit(), b"new"),
        (SystemExit(), b"new"),
        (SystemExit(0), b"new"),
        (SystemExit(1), b"old"),
        (KeyboardInterrupt(), b"old"),
    ],
)
def test_a_block_of_fsspec_open_that_is_left_without_a_failure_stores_its_file(fs, root, main, ending, kept):
    main.write("a", b"old")
    with suppress(type(ending)), fsspec.open(f"braid://{root}/a", "w") as file:
        file.write("new")
        raise ending
    assert main.read("a") == kept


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
