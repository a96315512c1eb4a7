"""Folders up and down."""

import os

import pytest
from lakes import contents, counting, data

import braid


def files_in(folder):
    return {str(file.relative_to(folder)): file.read_bytes() for file in folder.rglob("*") if file.is_file()}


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
    main.write(path, b"x")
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


def test_a_file_that_changes_during_its_upload_is_not_staged(main, folder):
    with pytest.raises(braid.ConflictError, match="changed during its upload"):
        main.upload(folder, progress=lambda _: (folder / "deep/a").write_bytes(b"longer"))
    assert contents(main) == {}


def test_a_failed_download_leaves_the_old_file(lake, main, folder):
    main.write("a", data(3 << 20))
    lake.faults(flipped_bit=1)
    with pytest.raises(braid.CorruptError):
        main.download("a", folder / "deep/a")
    assert files_in(folder) == {"deep/a": b"a"}
