"""What the file system promises beyond fsspec's own tests."""

import errno
import glob
import json
import os
import pickle

import fsspec
import pytest
from lakes import contents, counting, data, fill, plant

import braid


@pytest.fixture
def tree(main):
    for path in ["a/1.txt", "a/2.csv", "a/b/3.txt", "c/4.txt", "top"]:
        main.write(path, path)


def paths(ref):
    return [found.path for found in ref.objects()]


def test_listings_from_the_root_down(fs, repository, root, tree):
    assert repository.name in fs.ls("", detail=False)
    assert fs.ls(f"braid://{repository.name}", detail=False) == [root]
    assert [(info["name"], info["type"]) for info in fs.ls(f"{root}/a")] == [
        (f"{root}/a/1.txt", "file"),
        (f"{root}/a/2.csv", "file"),
        (f"{root}/a/b", "directory"),
    ]
    assert fs.ls(f"{root}/top") == [fs.info(f"{root}/top")]
    assert fs.glob(f"{root}/**/*.txt") == [f"{root}/{path}" for path in ["a/1.txt", "a/b/3.txt", "c/4.txt"]]
    assert fs.find(root, withdirs=True) == fs.find(root, withdirs=True, maxdepth=9)
    assert fs.modified(f"{root}/top") == fs.info(f"{root}/top")["mtime"]
    for missing in ["missing", f"{repository.name}/missing", f"{root}/to"]:
        assert not fs.exists(missing)
        with pytest.raises(FileNotFoundError) as raised:
            fs.ls(missing)
        assert raised.value.errno == errno.ENOENT
    assert fs.find(f"{root}/to") == []


def test_a_missing_ref_is_not_taken_for_a_missing_file(fs, repository):
    for ref in [f"{repository.name}/typo", f"{repository.name}/{'0' * 64}", "missing/main"]:
        for call in [fs.cat, fs.open, fs.info, fs.exists, fs.ls, fs.find, fs.rm, fs.sign, fs.get_mapper(ref).get]:
            with pytest.raises(braid.MissingRefError) as raised:
                call(f"{ref}/a")
            assert not isinstance(raised.value, FileNotFoundError)
        for call, path in [(fs.find, ref), (fs.walk, f"{ref}/"), (fs.glob, f"{ref}/*"), (fs.glob, f"{ref}/**")]:
            with pytest.raises(braid.MissingRefError):
                list(call(path))


def test_an_open_file_whose_url_expires_keeps_its_version_or_fails(fs, repository):
    side, files = repository.create_branch("side"), {}
    for name in ["kept", "replaced", "orphaned"]:
        side.write(name, b"old")
        files[name] = fs.open(f"{repository.name}/side/{name}")
        files[name]._download._expires_at = 0
    side.write("replaced", b"new")
    assert files["kept"].read() == b"old"
    with pytest.raises(braid.ConflictError):
        files["replaced"].read()
    repository.delete_branch("side")
    with pytest.raises(braid.ConflictError):
        files["orphaned"].read()


def test_a_download_goes_through_a_link_and_into_a_pipe(fs, root, main, tmp_path):
    main.write("a", b"1")
    (tmp_path / "link").symlink_to("target")
    os.mkfifo(tmp_path / "pipe")
    with open(os.open(tmp_path / "pipe", os.O_RDONLY | os.O_NONBLOCK), "rb") as pipe:
        for name in ("link", "pipe"):
            fs.get_file(f"{root}/a", tmp_path / name)
        assert pipe.read() == (tmp_path / "target").read_bytes() == b"1"


def test_a_failure_is_not_taken_for_a_missing_file(lake, root):
    fs = fsspec.filesystem("braid", endpoint=f"http://{lake.cluster.address()}", attempts=1)
    for ask in [fs.exists, fs.isfile, fs.isdir, fs.find, lambda path: fs.glob(f"{path}/*"), fs.get_mapper(root).get]:
        with pytest.raises(braid.UnavailableError):
            ask(f"{root}/a")


def test_ranges_and_pickles_keep_their_version(fs, root):
    content, path = data(3 << 20), f"{root}/large"
    fs.pipe_file(path, content, metadata={"a": "b"})
    assert fs.info(path)["metadata"] == {"a": "b"}
    for start, end in [(5, 10), (-10, None), (None, -5), (10, 5), (1 << 30, None)]:
        assert fs.cat_file(path, start, end) == content[start:end]
    file = fs.open(path)
    file.seek(100)
    pickled = pickle.dumps(file)
    assert pickle.loads(pickled).read(5) == content[100:105]
    fs.pipe_file(path, b"other")
    assert file.read(5) == content[100:105]
    with pytest.raises(braid.ConflictError):
        pickle.loads(pickled)


@pytest.mark.parametrize("name", ["a.gz", "a.bz2", "a.xz"])
def test_a_compressed_file_is_staged_when_it_is_closed(fs, root, name):
    with fs.open(f"{root}/{name}", "w", compression="infer") as file:
        file.write("text" * 1000)
    assert fs.size(f"{root}/{name}") < 1000
    assert fs.read_text(f"{root}/{name}", compression="infer") == "text" * 1000


def test_a_directory_of_any_size_moves_and_goes_in_one_call(lake, fs, root, main):
    for half in "ab":
        fill(main, [f"old/{half}{number}" for number in range(5100)])
    with counting(lake.calls, "RenamePath", "DeletePrefix", "Apply") as made:
        fs.mv(f"{root}/old", f"{root}/new", recursive=True)
        assert len(fs.find(f"{root}/new")) == 10_200 and not fs.exists(f"{root}/old")
        fs.rm(f"{root}/new", recursive=True)
    assert made == {"RenamePath": 1, "DeletePrefix": 1, "Apply": 0}
    assert paths(main) == []


@pytest.mark.parametrize(
    "source, destination, after",
    [
        ("top", "c/4.txt", ["a/1.txt", "a/2.csv", "a/b/3.txt", "c/4.txt"]),
        ("top", "c", ["a/1.txt", "a/2.csv", "a/b/3.txt", "c/4.txt", "c/top"]),
        ("a/", "c", ["c/1.txt", "c/2.csv", "c/4.txt", "c/b/3.txt", "top"]),
        ("a/b/", "a", ["a/1.txt", "a/2.csv", "a/3.txt", "c/4.txt", "top"]),
        ("a/**/*.txt", "d", ["a/2.csv", "c/4.txt", "d/1.txt", "d/b/3.txt", "top"]),
        (["top", "a/b"], "c", ["a/1.txt", "a/2.csv", "c/4.txt", "c/b/3.txt", "c/top"]),
    ],
)
def test_other_moves_are_one_transaction(lake, fs, root, main, tree, source, destination, after):
    source = f"{root}/{source}" if isinstance(source, str) else [f"{root}/{path}" for path in source]
    with counting(lake.calls, "ApplyFiles") as made:
        fs.mv(source, f"{root}/{destination}")
    assert (paths(main), made) == (after, {"ApplyFiles": 1})


def test_what_would_lose_data_is_refused(fs, client, repository, root, main, tree):
    other = client.create_repository(f"{repository.name}-other")
    before, a, top, four = contents(main), f"{root}/a", f"{root}/top", f"{root}/c/4.txt"
    for change, kind in [
        (lambda: fs.mv(a, f"{a}/b/deeper"), ValueError),
        (lambda: fs.mv(a, top), FileExistsError),
        (lambda: fs.mv([top, four], [four, top]), ValueError),
        (lambda: fs.mv([top, f"{root}/missing"], a), FileNotFoundError),
        (lambda: fs.mv(top, f"{other.name}/main/top"), NotImplementedError),
        (lambda: fs.copy(a, f"{repository.name}/missing/a", recursive=True), braid.MissingRefError),
        (lambda: fs.rm([top, a]), IsADirectoryError),
        (lambda: fs.rm(root, recursive=True), ValueError),
        (lambda: fs.rmdir(a), OSError),
        (lambda: fs.pipe_file(top, b"", if_generation=1), ValueError),
        (lambda: fs.open(top, "r+b"), NotImplementedError),
        (lambda: fs.open(top, "ab", compression="zip"), NotImplementedError),
    ]:
        with pytest.raises(kind):
            change()
    assert contents(main) == before


def test_directories_can_be_empty(fs, root, main):
    fs.mkdir(f"{root}/d")
    assert fs.isdir(f"{root}/d") and fs.ls(f"{root}/d") == [] and paths(main) == ["d/"]
    with pytest.raises(FileExistsError):
        fs.makedirs(f"{root}/d")
    fs.rmdir(f"{root}/d")
    assert paths(main) == []


def test_a_transaction_spans_branches_and_repositories(lake, fs, client, repository, root, main, tree):
    other, side = client.create_repository(f"{repository.name}-other"), repository.create_branch("side", "main@")
    before = contents(main)

    def change():
        with fs.open(f"{root}/temporary", "w") as file:
            file.write("new")
        fs.mv(f"{root}/temporary", f"{root}/final")
        fs.copy(f"{root}/top", f"{other.name}/main/copy")
        fs.mv(f"{root}/c", f"{repository.name}/side/c")
        fs.rm(f"{root}/a", recursive=True)
        assert fs.exists(f"{root}/final") and not fs.exists(f"{root}/a")
        assert contents(main) == before

    with pytest.raises(KeyError), fs.transaction:
        change()
        raise KeyError
    assert contents(main) == before
    with counting(lake.calls, "ApplyFiles") as made, fs.transaction:
        change()
    assert made == {"ApplyFiles": 1}
    assert contents(main) == {"final": b"new", "top": b"top"}
    assert (contents(side), contents(other.branch("main"))) == ({"c/4.txt": b"c/4.txt"}, {"copy": b"top"})


def test_a_transaction_that_is_refused_leaves_nothing_and_ends(fs, repository, root, main):
    with pytest.raises(FileNotFoundError), fs.transaction:
        fs.pipe_file(f"{root}/a", b"1")
        repository.create_branch("side")
        fs.pipe_file(f"{repository.name}/side/a", b"1")
        repository.delete_branch("side")
    fs.pipe_file(f"{root}/b", b"2")
    assert contents(main) == {"b": b"2"}


def test_a_slash_at_the_end_never_means_a_file(fs, root, main, tmp_path):
    main.write("a", b"file")
    a, b = f"{root}/a/", f"{root}/b"
    assert not fs.exists(a) and fs.find(a) == fs.find(a, maxdepth=1) == fs.glob(a) == list(fs.walk(a)) == []
    for call in [
        lambda: fs.rm(a, recursive=True),
        lambda: fs.rm(f"{root}/*/", recursive=True),
        lambda: fs.mv(a, b),
        lambda: fs.cp(a, b, recursive=True),
        lambda: fs.cat(a),
        lambda: fs.open(a),
        lambda: fs.ls(a),
        lambda: fs.pipe(a, b"other"),
        lambda: fs.touch(a),
        lambda: fs.mkdir(a),
    ]:
        with pytest.raises((FileNotFoundError, IsADirectoryError, FileExistsError)):
            call()
    assert contents(main) == {"a": b"file"}

    main.write("a/x", b"x")
    assert fs.isdir(a) and not fs.isfile(a) and fs.isfile(f"{root}/a")
    fs.get(a, str(tmp_path / "got"), recursive=True)
    assert (tmp_path / "got/x").read_bytes() == b"x"
    fs.cp(a, b, recursive=True)
    fs.mv(a, f"{root}/c")
    assert paths(main) == ["a", "b/x", "c/x"]
    for path, left in [(a, ["a", "b/x", "c/x"]), (f"{root}/*/", ["a"])]:
        main.write("a/x", b"x")
        fs.rm(path, recursive=True)
        assert paths(main) == left


def test_all_calls_have_one_rule_for_a_name_that_is_also_a_pattern(fs, root, main, tmp_path):
    main.write("p/k[1]", b"name")
    main.write("p/k1", b"match")
    path, to, local = f"{root}/p/k[1]", f"{root}/copy", tmp_path / "got"
    for call, *others in [(fs.cat,), (fs.rm,), (fs.cp, to), (fs.mv, to), (fs.get, str(local))]:
        with pytest.raises(braid.InvalidArgumentError, match="also a pattern"):
            call(path, *others)
    assert fs.cat_file(path) == b"name" and fs.cat(glob.escape(path)) == {path: b"name"}
    fs.rm(f"{root}/p/k1")
    fs.get(path, str(local))
    assert fs.cat(path) == local.read_bytes() == b"name"
    fs.cp(path, to)
    fs.rm(path)
    assert contents(main) == {"copy": b"name"}


def test_a_copy_skips_no_object_silently(fs, root, main, tmp_path):
    for path in ["y/x", "y//x", "w/v/", "w/x", "z/../x"]:
        plant(main, path, path.encode())
    before, local = contents(main), tmp_path / "got"
    for call in [
        *(lambda name=name: fs.get(f"{root}/{name}", str(local), recursive=True) for name in "ywz"),
        lambda: fs.cp(f"{root}/w", f"{root}/new", recursive=True),
        lambda: fs.cp(f"{root}/w/*", f"{root}/new", recursive=True),
        lambda: fs.cp(f"{root}/y", f"{root}/new", recursive=True, maxdepth=3),
    ]:
        with pytest.raises(braid.InvalidArgumentError):
            call()
    assert contents(main) == before and not local.exists()
    fs.cp(f"{root}/y", f"{root}/new", recursive=True)
    assert contents(main) == before | {"new/x": b"y/x", "new//x": b"y//x"}


def test_rights_that_begin_at_a_directory_are_enough_for_it(lake, repository, root, main, tmp_path):
    main.write("t/other", b"other")
    token = json.loads(lake.run("token", "writer", "--repo", repository.name, "--path", "t/d1/", "-o", "json"))["token"]
    fs, directory = fsspec.filesystem("braid", client=braid.Client(token=token)), f"{root}/t/d1"
    (tmp_path / "up").mkdir()
    (tmp_path / "up/x").write_bytes(b"x")
    assert not fs.isdir(directory)
    fs.put(str(tmp_path / "up"), directory, recursive=True)
    assert fs.isdir(directory) and fs.glob(f"{directory}/*") == [f"{directory}/x"]
    fs.get(directory, str(tmp_path / "down"), recursive=True)
    assert (tmp_path / "down/x").read_bytes() == b"x"
    with pytest.raises(PermissionError):
        fs.exists(f"{root}/t/other")
    fs.rm(directory, recursive=True)
    assert paths(main) == ["t/other"]
