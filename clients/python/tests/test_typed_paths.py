"""A path means the object if there is one, and else the directory. A prefix stays a prefix."""

import json
import warnings
from contextlib import nullcontext
from pathlib import Path

import pytest
from lakes import contents, counting, files_of, fill, plant

import braid

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")
PATHS = ["data-1/a", "data/a", "data/b", "data_old/a", "file"]


@pytest.fixture
def main(main):
    fill(main, PATHS)
    return main


@pytest.fixture(params=["alone", "in a transaction"])
def changing(request, main):
    return nullcontext if request.param == "alone" else main.transaction


def paths(found):
    return [each.path for each in found]


def test_a_reset_takes_a_directory_without_its_neighbours(main):
    for path in ["data/a", "data_old/a", "new/a"]:
        main.write(path, b"changed")
    main.delete_directory("data-1")
    for directory in ["data", "new", Path("data-1")]:
        main.reset(directory)
    assert paths(main.changes()) == ["data_old/a"]
    with pytest.raises(braid.InvalidArgumentError, match="path is empty"):
        main.reset(Path("."))


def test_a_reset_takes_the_object_if_there_is_one_or_was_one(main):
    main.delete("file")
    main.write("file/a", b"")
    main.write("data/a", b"changed")
    with pytest.warns(RuntimeWarning, match="hides"):
        main.write("data", b"")
    main.reset("data")
    main.reset("file")
    assert paths(main.changes()) == ["data/a", "file/a"]


def test_a_log_and_a_diff_of_rows_take_a_directory(main):
    main.write("t/a.csv", "id\n1\n")
    added = main.commit("Table")
    main.write("t_old/a.csv", "id\n2\n")
    main.commit("Neighbour")
    assert list(main.log(paths="t")) == [added]
    main.delete("t/a.csv")
    assert main.diff_rows("main$", "t").removed == 1
    with pytest.raises(braid.NotFoundError):
        main.diff_rows("main$", "missing")


def test_a_move_takes_a_directory(main, changing):
    with changing():
        main.move(Path("data"), Path("one"))
        main.move("one", "two/")
        main.move("two/", "three")
        main.move("file", "moved")
    assert paths(main.objects()) == ["data-1/a", "data_old/a", "moved", "three/a", "three/b"]


def test_a_copied_or_moved_object_goes_into_a_directory(main, changing):
    with changing():
        main.copy("file", "data")
        main.copy("file", "new/")
        main.copy("data/a", "new")
        main.copy("data/b", Path("."))
        main.move("file", Path("data_old"))
    added = [change.path for change in main.changes() if change.kind == "added"]
    assert added == ["b", "data/file", "data_old/file", "new/a", "new/file"]
    for taken in ["data", "data/a"]:
        with pytest.raises((braid.AlreadyExistsError, braid.PreconditionFailedError)), changing():
            main.move("b", taken)


def test_an_object_is_not_lost_by_a_move_into_its_own_directory(main, changing):
    with pytest.raises(braid.InvalidArgumentError) as raised, changing():
        main.move("data/a", "data", overwrite=True)
    assert (raised.value.code, paths(main.objects())) == ("into_itself", PATHS)


def test_a_deletion_needs_the_method_for_what_is_there(main, changing):
    with pytest.warns(RuntimeWarning, match="is an object.*use delete"), changing():
        assert main.delete_directory("file") is None
    with pytest.warns(RuntimeWarning, match="no directory .*/dat/'"), changing():
        main.delete_directory("dat")
    for directory in ["data", "data/"]:
        with pytest.warns(RuntimeWarning, match="is a directory.*use delete_directory") as caught, changing():
            assert main.delete(directory) is None
        assert files_of(caught) == [__file__]
    with changing():
        main.delete("missing")
    assert paths(main.objects()) == PATHS


# Each step is a method and its arguments. `upload` sends a file named `up`.
SEQUENCES = [
    "delete_directory data; upload data",
    "move data/ old/; upload data",
    "delete data/a; upload data",
    "delete data/a; delete data/b; upload data",
    "write new/a; upload new",
    "write data; upload data",
    "delete file; write file/a; upload file",
    "delete_directory data; copy file data",
    "move data old; move file data; move data new",
    "write data; copy file data",
    "write file/a; copy data/b file",
    "write data; delete data; copy file data",
    "write data_old; copy file data",
    "copy file data; upload data",
    "copy file data; copy data-1/a data",
    "copy file data; move data new",
    "copy file data; delete_directory data",
    "copy file data; delete data/file; move data new",
    "copy file new; copy data/a new; move new newer",
    "write data/deep/a; move data top/data; copy file top/data/deep; move top new",
    "copy file tree/deep; move tree new",
    "write new/a; delete new",
    "write new; delete_directory new",
    "delete data; delete_directory data; delete_directory file; delete file",
]


@pytest.mark.parametrize("sequence", SEQUENCES)
def test_a_transaction_takes_each_name_as_the_same_calls_would_without_it(repository, main, tmp_path, sequence):
    def run(branch):
        for method, *arguments in map(str.split, sequence.split(";")):
            arguments = {"upload": [file, *arguments], "write": [*arguments, b"written"]}.get(method, arguments)
            getattr(branch, method)(*arguments)

    warnings.simplefilter("ignore", RuntimeWarning)
    (file := tmp_path / "up").write_bytes(b"uploaded")
    fill(main, ["tree/deep/a"])
    alone = repository.create_branch("alone")
    run(alone)
    with main.transaction():
        run(main)
    assert contents(main) == contents(alone)


def test_the_file_system_sees_that_its_transaction_has_removed_a_directory(main, fs, root, tmp_path):
    (file := tmp_path / "up").touch()
    with fs.transaction:
        fs.rm(f"{root}/data/a")
        assert fs.isdir(f"{root}/data")
        fs.rm(f"{root}/data", recursive=True)
        fs.put(file, f"{root}/data")
        fs.mv(f"{root}/data_old", f"{root}/new")
        fs.cp(f"{root}/file", f"{root}/data_old")
        fs.mv(f"{root}/file", f"{root}/new")
    assert paths(main.objects()) == ["data", "data-1/a", "data_old", "new/a", "new/file"]


def test_a_deletion_of_a_directory_that_the_transaction_made_is_named(main):
    with pytest.warns(RuntimeWarning, match="/new' is a directory") as caught, main.transaction():
        main.write("new/a", b"")
        main.delete("new")
    assert len(caught) == 1


def test_copies_to_new_names_take_no_listing(lake, main):
    with counting(lake.calls, "ListObjects", "ApplyFiles") as made, main.transaction():
        for name in "abc":
            main.copy("file", f"new/{name}")
    assert made == {"ListObjects": 0, "ApplyFiles": 1}


def test_a_read_of_a_directory_says_what_it_is(main):
    for call in (main.read, main.open, lambda path: main.copy(path, "copy")):
        with pytest.raises(braid.NotFoundError, match="/data' is a directory"):
            call("data")


def test_what_matches_nothing_is_named(main):
    assert (paths(main.ls("data")), paths(main.ls("file"))) == (["data/a", "data/b"], ["file"])
    with pytest.warns(RuntimeWarning, match="nothing at .*/dat'"):
        assert paths(main.ls("dat")) == []
    with pytest.warns(RuntimeWarning, match="no commit of 'main' has changed 'dat'"):
        assert list(main.log(paths="dat")) == []


def test_an_erasure_takes_a_directory_only_if_it_is_named_as_one(repository, main):
    with pytest.raises(braid.NotFoundError, match="select a directory as a prefix"):
        repository.plan_erasure(Path("data"))
    for path in ["own/a", "own_old/a"]:
        main.write(path, path)
    assert paths(repository.plan_erasure(prefixes=Path("own")).objects) == ["own/a"]
    with pytest.warns(RuntimeWarning, match="the prefix 'own' also matches 'own_old/a'"):
        repository.plan_erasure(prefixes="own")


def test_a_file_is_uploaded_into_a_directory(main, tmp_path):
    (file := tmp_path / "c").write_bytes(b"new")
    for path in ["data", "dat", "file"]:
        main.upload(file, path)
    assert [path for path, data in contents(main).items() if data == b"new"] == ["dat", "data/c", "file"]


@pytest.mark.parametrize("hide", [lambda main: main.write("data", b""), lambda main: main.open("data", "w").close()])
def test_an_object_that_hides_a_directory_is_staged_with_a_warning(main, changing, hide):
    with pytest.warns(RuntimeWarning, match="the object 'data' hides the directory 'data/'") as caught, changing():
        main.write("other", b"")
        hide(main)
    assert (files_of(caught), main.exists("data")) == ([__file__], True)


def test_a_large_object_and_a_folder_get_that_warning_too(main, tmp_path, monkeypatch):
    for name in "ab":
        (tmp_path / name).touch()
    with pytest.warns(RuntimeWarning, match="the object 'file' hides the directory 'file/'"):
        main.upload(tmp_path, "file")
    monkeypatch.setattr("braid._upload.IN_PARTS_ABOVE", 1)
    with pytest.warns(RuntimeWarning, match="the object 'data' hides"):
        main.write("data", b"large")


def test_a_transaction_may_replace_a_directory_and_use_any_name(main):
    with main.transaction():
        main.delete_directory("data")
        main.write("data", b"")
    with main.transaction():
        plant(main, "a//b")
        main.write("marked/", b"")
    assert {"data", "a//b", "marked/"} < set(contents(main))


def test_a_writer_who_may_not_list_is_refused_one_listing_only(main, monkeypatch):
    def refuse(*_):
        refused.append(True)
        raise braid.PermissionDeniedError("refused")

    refused = []
    monkeypatch.setattr("braid._listing.first_path", refuse)
    main.write("a", b"")
    main.write("b", b"")
    assert (refused, main.exists("b")) == ([True], True)


@pytest.mark.parametrize(("path", "listings"), [("a", 1), ("v1.0/a", 1), (".cache", 1), ("a.csv", 0), ("d/a.csv", 0)])
def test_only_a_single_write_without_an_extension_takes_a_listing(lake, main, path, listings):
    with counting(lake.calls, "ListObjects", "Apply", "ApplyFiles") as made:
        main.write(path, b"")
        with main.transaction():
            main.write("b", b"")
            main.write("c", b"")
    assert made == {"ListObjects": listings, "Apply": 1, "ApplyFiles": 1}


def test_a_role_for_a_directory_needs_no_slash(lake, repository, main, tmp_path):
    made = lake.run("token", "writer", "--repo", repository.name, "--path", "data/", "-o", "json")
    (file := tmp_path / "c").touch()
    with braid.Client(token=json.loads(made)["token"]) as client:
        client.repository(repository.name).branch("main").upload(file, "data")
    assert paths(main.changes()) == ["data/c"]


@pytest.mark.parametrize(
    "select",
    [
        lambda repository, main, prefix: main.objects(prefix),
        lambda repository, main, prefix: main.find("size=1", prefix, order="largest"),
        lambda repository, main, prefix: (url.object for url in main.urls(prefix)),
        lambda repository, main, prefix: repository.ref("main~1").diff(main, prefix),
        lambda repository, main, prefix: repository.watch("snapshot", refs=main, prefix=prefix, until_now=True),
        lambda repository, main, prefix: braid.Dataset(main, prefix),
    ],
)
def test_a_string_stays_a_prefix_and_a_path_is_none(repository, main, select):
    def selected(prefix):
        return sorted(path for path in paths(select(repository, main, prefix)) if path)

    with pytest.warns(RuntimeWarning, match="the prefix 'data' also matches .*: write 'data/'") as caught:
        assert selected("data") == PATHS[:4]
    assert files_of(caught) == [__file__]
    assert selected("dat") == PATHS[:4]
    assert selected("data/") == selected(Path("data")) == ["data/a", "data/b"]


def test_a_path_as_a_prefix_selects_an_object_too(main):
    main.write("file", b"changed")
    main.write("file2", b"")
    assert paths(main.changes(Path("file"))) == paths(main.objects(Path("file"))) == ["file"]
