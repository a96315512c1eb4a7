"""Every way to read an erased object raises the same error."""

import pytest
from lakes import counting, data

import braid
from braid.dataset import Dataset

SECRET = data((1 << 20) + 1)


@pytest.fixture
def erase(lake, repository, main):
    for name, content in {"a": b"a", "b": SECRET, "c": b"c", "d": b"d" * 9000}.items():
        main.write(f"x/{name}", content, metadata={"kind": "sample"})
    main.commit("Files")
    return lambda: lake.run("erase", repository.name, "x/b", "x/d", "--reason", "A request", "--yes")


def error_of(read):
    with pytest.raises(braid.ErasedError, match=r"'x/b' was erased on 2\S+Z \(receipt [0-9a-f]{32}\)") as raised:
        read()
    error = raised.value
    assert not isinstance(error, FileNotFoundError)
    assert (error.code, error.reason, error.subject, error.retryable) == ("data_not_found", "erased", "x/b", False)
    return str(error)


def test_all_readers_say_the_same(erase, main, fs, root):
    erase()
    reads = [
        lambda: main.read("x/b"),
        lambda: main.url("x/b"),
        lambda: main.stat("x/b").read(),
        lambda: fs.open(f"{root}/x/b"),
        lambda: fs.cat([f"{root}/x/a", f"{root}/x/b"]),
        lambda: fs.get_mapper(f"{root}/x").get("b"),
        lambda: fs.copy(f"{root}/x/b", f"{root}/copy"),
        lambda: list(Dataset(main, "x/", shuffle=False)),
        lambda: list(Dataset(main, "x/", query="size > 0", shuffle=False)),
    ]
    assert len({error_of(read) for read in reads}) == 1
    assert fs.size(f"{root}/x/b") == len(SECRET)


def test_a_file_that_was_open_asks_the_server_once(erase, lake, main):
    with main.open("x/b") as file:
        erase()
        with counting(lake.calls, "GetDownloadUrl") as made:
            error_of(file.read)
    assert made == {"GetDownloadUrl": 1}


def test_a_download_of_a_directory_saves_the_rest_and_names_what_is_erased(erase, main, fs, root, tmp_path):
    erase()
    assert "'x/d' was erased" in error_of(lambda: main.download("x/", tmp_path / "one"))
    assert "'x/d' was erased" in error_of(lambda: fs.get(f"{root}/x/", tmp_path / "two", recursive=True))
    for folder in ("one", "two"):
        assert {file.name: file.read_bytes() for file in (tmp_path / folder).iterdir()} == {"a": b"a", "c": b"c"}
