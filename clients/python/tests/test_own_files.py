"""What transfers say about Braid's own files, and about those that are held back. The shared cases have the rules."""

import pytest
from lakes import contents, files_in, files_of, make, stage

import braid

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")

FORMAT = "braid data folder\nversion 1\n"


@pytest.fixture(params=["client", "fsspec"])
def upload(request, main, fs, root):
    return main.upload if request.param == "client" else lambda folder: fs.put(f"{folder}/", root, recursive=True)


@pytest.fixture(params=["client", "fsspec"])
def download(request, main, fs, root):
    if request.param == "client":
        return lambda folder: main.download("", folder)
    return lambda folder: fs.get(f"{root}/", folder, recursive=True)


def test_an_upload_names_the_folders_of_others_once_unless_they_are_ignored(main, upload, tmp_path):
    files = {"a": "", "lake/FORMAT": FORMAT, "lake/d/b": "", "copy/.lakefs_ref.yaml": "", "copy/c": ""}
    with pytest.warns(RuntimeWarning) as caught:
        upload(make(tmp_path, files | {".braidignore": "old/", "old/FORMAT": FORMAT}))
    assert [str(each.message) for each in caught if each.category is RuntimeWarning] == [
        f"the upload leaves out '{tmp_path}/copy', which belongs to another working copy",
        f"the upload leaves out '{tmp_path}/lake', which belongs to a server's data folder",
    ]
    assert set(files_of(caught)) == {__file__} and list(contents(main)) == [".braidignore", "a"]


def test_a_download_does_not_link_a_working_copy_to_another_repository(main, download, tmp_path):
    stage(main, [".lakefs_ref.yaml", "a"])
    with pytest.warns(RuntimeWarning, match="own files: '.*.lakefs_ref.yaml'"):
        download(make(tmp_path, {".lakefs_ref.yaml": "mine"}))
    assert files_in(tmp_path) == {".lakefs_ref.yaml": b"mine", "a": b"x"}


def test_the_totals_of_a_download_are_without_what_it_leaves_out(main, tmp_path):
    stage(main, [".lakefs_ref.yaml", "a"])
    with pytest.warns(RuntimeWarning):
        assert main.download("", tmp_path) == braid.Progress(1, 1, 1, 1)


def test_a_download_into_the_folder_of_another_fails_after_the_other_files(main, download, tmp_path):
    stage(main, ["copy/a", "lake/master.key", "z"])
    before = files_in(make(tmp_path, {"copy/.lakefs_ref.yaml": "", "lake/FORMAT": FORMAT}))
    with pytest.raises(braid.InvalidArgumentError, match="copy/a'.*working copy.*\n.*lake/master.key'.*data folder"):
        download(tmp_path)
    assert files_in(tmp_path) == before | {"z": b"x"}


def test_a_data_folder_that_was_uploaded_is_downloaded_whole(main, download, tmp_path):
    stage(main, ["lake/FORMAT", *(f"lake/objects/{number}/a" for number in range(600))], FORMAT)
    download(tmp_path)
    assert len(files_in(tmp_path)) == 601


def test_a_single_object_cannot_become_an_own_file_but_can_be_read(main, fs, root, tmp_path):
    main.write(".lakefs_ref.yaml", b"x")
    name, file = f"{root}/.lakefs_ref.yaml", tmp_path / ".lakefs_ref.yaml"
    for get in [
        lambda: main.download(".lakefs_ref.yaml", tmp_path),
        lambda: fs.get(name, tmp_path),
        lambda: fs.get([name], [file]),
        lambda: fs.get_file(name, file),
    ]:
        with pytest.raises(braid.InvalidArgumentError, match="link file"):
            get()
    main.download(".lakefs_ref.yaml", tmp_path / "other.yaml")
    assert files_in(tmp_path) == {"other.yaml": b"x"}


def test_a_list_with_an_own_file_uploads_nothing(main, fs, root, tmp_path):
    files = [make(tmp_path, {"a": "", ".lakefs_ref.yaml": ""}) / name for name in ("a", ".lakefs_ref.yaml")]
    for put in (lambda: fs.put(files, [f"{root}/a", f"{root}/b"]), lambda: fs.put_file(files[1], f"{root}/b")):
        with pytest.raises(braid.InvalidArgumentError, match="link file"):
            put()
    assert contents(main) == {}


def test_a_file_that_a_download_has_uncovered_stays_out_until_it_is_taken_in(main, upload, tmp_path):
    folder = make(tmp_path / "up", {".braidignore": ".env\nlinked/", ".env": "key"})
    (folder / "linked").symlink_to(make(tmp_path / "outside", {"a": ""}))
    main.write(".braidignore", "")
    main.download(".braidignore", folder)
    with pytest.warns(RuntimeWarning, match=f"held back.*'.env', 'linked'.*'{folder}/.braid-held-back'"):
        upload(folder)
    assert list(contents(main)) == [".braidignore"]
    (folder / ".braid-held-back").unlink()
    upload(folder)
    assert main.read(".env") == b"key"
