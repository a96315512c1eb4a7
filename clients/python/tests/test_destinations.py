"""The names that calls create, and where their sources land."""

from contextlib import nullcontext

import pytest
from lakes import contents, files_in, make, plant, stage

import braid

LONG = "n" * 256


@pytest.mark.parametrize("name", ["a//b", "./b", "a/../b", "a\0/b", f"{LONG}/b"], ids=lambda name: repr(name[:8]))
@pytest.mark.parametrize("in_transaction", [False, True])
def test_no_route_creates_a_name_that_cannot_be_downloaded(client, main, fs, root, tmp_path, name, in_transaction):
    stage(main, ["d/file", "file"])
    elsewhere = client.create_repository(f"{root.partition('/')[0]}-other")
    elsewhere.branch("main").write("file", b"x")
    before, to = contents(main), f"{root}/{name}"
    make(tmp_path, {"file": ""})
    routes = [
        lambda: main.write(name, b""),
        lambda: main.open(name, "wb"),
        lambda: main.upload(tmp_path, name),
        lambda: main.upload(tmp_path / "file", name),
        lambda: main.upload(tmp_path / "file", f"{name}/"),
        lambda: main.copy("file", name),
        lambda: main.move("file", name),
        lambda: main.move("d", name),
        lambda: fs.pipe(to, b""),
        lambda: fs.touch(to),
        lambda: fs.open(to, "ab"),
        lambda: fs.makedirs(to),
        lambda: fs.put(tmp_path / "file", to),
        lambda: fs.put(tmp_path, to, recursive=True),
        lambda: fs.cp(f"{root}/file", to),
        lambda: fs.cp(f"{root}/d", to, recursive=True),
        lambda: fs.cp(f"{elsewhere.name}/main/file", to),
        lambda: fs.mv(f"{root}/file", to),
        lambda: fs.mv(f"{root}/d", to),
        *([] if in_transaction else [lambda: main.import_objects("s3://lake/none/", name)]),
    ]
    with main.transaction() if in_transaction else nullcontext(), fs.transaction if in_transaction else nullcontext():
        for route in routes:
            with pytest.raises(braid.InvalidArgumentError, match="could not be downloaded"):
                route()
    assert contents(main) == before


@pytest.mark.parametrize(
    "name, way_out",
    [
        ("sales//a.csv", "mean 'sales/a.csv'"),
        ("./sales/", "mean 'sales/'"),
        (".", "'' for the root"),
        (LONG, "another"),
    ],
    ids=lambda text: text[:12],
)
def test_a_refusal_shows_the_path_that_was_probably_meant(main, tmp_path, name, way_out):
    with pytest.raises(braid.InvalidArgumentError, match=way_out):
        main.upload(tmp_path, name)


def test_the_marker_of_a_directory_takes_no_data(main):
    with pytest.raises(braid.InvalidArgumentError, match="add the name of the file"):
        main.write("d/", b"x")
    with pytest.raises(braid.InvalidArgumentError, match="add the name of the file"), main.open("d/", "wb") as file:
        file.write(b"x")
    assert contents(main) == {}


@pytest.mark.parametrize("name", ["a//b", "../b", f"{LONG}/b"], ids=lambda name: name[:8])
def test_an_object_with_such_a_name_stays_readable_movable_and_deletable(main, fs, root, name):
    plant(main, f"one/{name}")
    main.move("one", "two")
    with main.transaction():
        main.move("two", "three")
    fs.mv(f"{root}/three", f"{root}/four")
    with fs.transaction:
        fs.mv(f"{root}/four", f"{root}/five")
    fs.cp_file(f"{root}/five/{name}", f"{root}/six/{name}")
    assert contents(main) == {f"five/{name}": b"x", f"six/{name}": b"x"}
    main.move(f"five/{name}", "mended")
    main.delete(f"six/{name}")
    assert contents(main) == {"mended": b"x"}


def test_a_directory_with_a_long_name_in_it_is_copied_to_another_repository(client, main, fs, root):
    plant(main, f"d/{LONG}")
    other = client.create_repository(f"{root.partition('/')[0]}-other")
    fs.cp(f"{root}/d", f"{other.name}/main/e", recursive=True)
    assert contents(other.branch("main")) == {f"e/{LONG}": b"x"}


@pytest.mark.parametrize("days", [["day=1"], ["day=1", "day=2"]], ids=len)
@pytest.mark.parametrize("maxdepth", [None, 2])
def test_where_a_folder_lands_does_not_depend_on_what_is_in_it(main, fs, root, tmp_path, maxdepth, days):
    files = {f"{day}/part.csv": day.encode() for day in days}
    make(tmp_path / "out", files)
    fs.put(f"{tmp_path}/out", f"{root}/out", recursive=True, maxdepth=maxdepth)
    fs.cp(f"{root}/out", f"{root}/copied", recursive=True, maxdepth=maxdepth)
    fs.get(f"{root}/out", tmp_path / "down", recursive=True, maxdepth=maxdepth)
    assert contents(main) == {f"{top}/{path}": data for top in ("out", "copied") for path, data in files.items()}
    assert files_in(tmp_path / "down") == files


@pytest.mark.filterwarnings("error::RuntimeWarning")
@pytest.mark.parametrize("pattern", ["out/*", "out/*/part.csv"])
def test_a_pattern_whose_only_folder_fsspec_drops_gives_a_warning(main, fs, root, tmp_path, pattern):
    copies = [
        lambda: fs.put(f"{tmp_path}/{pattern}", f"{root}/up", recursive=True),
        lambda: fs.cp(f"{root}/{pattern}", f"{root}/copied", recursive=True),
        lambda: fs.get(f"{root}/{pattern}", tmp_path / "down", recursive=True),
    ]
    make(tmp_path, {"out/day=1/part.csv": ""})
    main.write("out/day=1/part.csv", b"")
    for copy in copies:
        with pytest.raises(RuntimeWarning, match="share a folder.*name '.*/out/' in place of the pattern"):
            copy()
    make(tmp_path, {"out/day=2/part.csv": ""})
    main.write("out/day=2/part.csv", b"")
    for copy in copies:
        copy()
    assert main.exists("up/day=1/part.csv") and main.exists("copied/day=1/part.csv")


def test_a_list_of_sources_does_not_put_two_files_in_one_place(main, fs, root, tmp_path):
    files = {"day=1/part.csv": b"x", "day=2/part.csv": b"x"}
    make(tmp_path, files)
    stage(main, list(files))
    local, remote = ([f"{top}/day={day}" for day in (1, 2)] for top in (tmp_path, root))
    for copy, sources, to in [(fs.put, local, root), (fs.cp, remote, root), (fs.get, remote, tmp_path)]:
        with pytest.raises(braid.InvalidArgumentError, match="would both become"):
            copy(sources, f"{to}/flat/", recursive=True)
    assert contents(main) == files_in(tmp_path) == files
