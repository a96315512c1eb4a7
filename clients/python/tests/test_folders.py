"""Folders up and down."""

import os
from contextlib import nullcontext

import fsspec
import pytest
from lakes import contents, counting, data, files_in, plant

import braid


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "up/deep").mkdir(parents=True)
    (tmp_path / "up/deep/a").write_bytes(b"a")
    return tmp_path / "up"


def test_a_folder_goes_up_and_down_in_bulk_with_progress(lake, main, folder, tmp_path):
    for number in range(299):
        (folder / f"ä {number}").write_bytes(data(number, number))
    size, told = sum(map(len, files_in(folder).values())), []
    with counting(lake.calls, "CreateUploads", "ApplyFiles", "StreamDownloads", "GetDownloadUrl") as made:
        up = main.upload(folder, "data", progress=told.append)
        down = main.download("data/", tmp_path / "down", progress=told.append)
    assert made == {"CreateUploads": 3, "ApplyFiles": 3, "StreamDownloads": 1, "GetDownloadUrl": 0}
    assert up == down == told[-1] == braid.Progress(300, 300, size, size)
    assert len(told) > 600
    assert files_in(tmp_path / "down") == files_in(folder)


def test_single_files_and_markers(main, folder, tmp_path):
    main.upload(folder / "deep/a", "d/")
    main.upload(folder / "deep/a", "d/named")
    main.write("d/empty/", b"")
    main.write("d2", b"beside the directory")
    main.download("d", tmp_path / "down")
    main.download("d/a", tmp_path / "down/empty")
    main.download("d/a", tmp_path / "down/copy")
    assert files_in(tmp_path / "down") == dict.fromkeys(["a", "named", "empty/a", "copy"], b"a")
    with pytest.raises(braid.NotFoundError, match="no object in"):
        main.download("missing", tmp_path)


@pytest.mark.parametrize("path", ["d/../escaped", "d//escaped", "d/./escaped"])
def test_no_path_leads_out_of_the_folder(main, tmp_path, path):
    plant(main, path)
    with pytest.raises(braid.InvalidArgumentError, match="cannot be the name of a file"):
        main.download("d/", tmp_path / "down")
    assert files_in(tmp_path) == {}


@pytest.mark.parametrize(
    "make, said",
    [
        (os.mkfifo, "neither a file nor a folder"),
        (lambda path: path.symlink_to(".."), "link to a folder around it"),
        (lambda path: path.symlink_to("missing"), "No such file"),
        (lambda path: path.with_name("\udcff").touch(), "not UTF-8"),
    ],
)
def test_what_cannot_be_uploaded_is_refused_before_anything_is_staged(main, folder, make, said):
    make(folder / "deep/odd")
    with pytest.raises(OSError, match=said):
        main.upload(folder)
    assert contents(main) == {}


class Telling(fsspec.Callback):
    def __init__(self, tell):
        super().__init__()
        self.tell = tell

    def relative_update(self, inc=1):
        self.tell(inc)


def rewrite(file):
    """Keeps the size, as a checkpoint does."""
    with file.open("r+b") as output:
        output.write(b"n")


def rewrite_keeping_time(file):
    # The time of a file's status has the coarse steps of the kernel's clock.
    before = file.stat()
    while file.stat().st_ctime_ns == before.st_ctime_ns:
        rewrite(file)
        os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))


@pytest.mark.parametrize(
    "change", [rewrite, rewrite_keeping_time, lambda file: file.write_bytes(b""), lambda file: file.unlink(True)]
)
@pytest.mark.parametrize("in_parts", [False, True])
@pytest.mark.parametrize("route", ["upload", "put_file", "put", "put in a transaction"])
def test_a_file_that_changes_during_its_upload_is_not_staged(
    main, fs, root, folder, monkeypatch, route, in_parts, change
):
    file = folder / "deep/a"
    os.utime(file, (1, 1))
    if in_parts:
        monkeypatch.setattr("braid._upload.IN_PARTS_ABOVE", 0)
    with pytest.raises(braid.ConflictError, match="changed during its upload"):
        if route == "upload":
            main.upload(folder, progress=lambda _: change(file))
        with fs.transaction if "transaction" in route else nullcontext():
            of_file, of_all = Telling(lambda _: change(file)), fsspec.Callback()
            of_all.branched = lambda *_: of_file
            if route == "put_file":
                fs.put_file(file, f"{root}/a", callback=of_file)
            else:
                fs.put(file, f"{root}/a", callback=of_all)
    assert contents(main) == {}


def test_a_file_that_changes_before_its_turn_is_not_staged(main, folder):
    (folder / "deep/b").write_bytes(b"b")
    with pytest.raises(braid.ConflictError, match="b' changed during its upload"):
        main.upload(folder, parallel=1, progress=lambda _: (folder / "deep/b").write_bytes(b"longer"))
    assert not main.exists("deep/b")


def test_a_symlink_of_lakectl_does_not_become_an_empty_file(main, fs, root, tmp_path):
    main.write("d/latest", b"", metadata={"::lakefs::symlink-target": "v2"})
    main.write("d/v2", b"2", metadata={"::lakefs::symlink-target": "copied along"})
    for get in [
        lambda: main.download("d", tmp_path / "one"),
        lambda: fs.get(f"{root}/d", tmp_path / "two", recursive=True),
        lambda: main.download("d/latest", tmp_path),
        lambda: fs.get_file(f"{root}/d/latest", tmp_path / "latest"),
    ]:
        with pytest.raises(braid.InvalidArgumentError, match="'d/latest' is a symlink.*'v2'"):
            get()
    assert files_in(tmp_path) == {"one/v2": b"2", "two/v2": b"2"}


def test_an_empty_local_path_is_not_the_current_folder(main, fs, root, folder, monkeypatch):
    monkeypatch.chdir(folder)
    main.write("d/b", b"b")
    for transfer in [
        lambda: main.upload("", "x/"),
        lambda: main.download("d/", ""),
        lambda: fs.put("", f"{root}/x/", recursive=True),
        lambda: fs.get(f"{root}/d/", "", recursive=True),
    ]:
        with pytest.raises(braid.InvalidArgumentError, match="is empty: name a file or a folder"):
            transfer()
    assert (contents(main), files_in(folder)) == ({"d/b": b"b"}, {"deep/a": b"a"})


def test_a_failed_download_leaves_the_old_file(lake, main, folder):
    main.write("a", data(3 << 20))
    lake.faults(flipped_bit=1)
    with pytest.raises(braid.CorruptError):
        main.download("a", folder / "deep/a")
    assert files_in(folder) == {"deep/a": b"a"}
