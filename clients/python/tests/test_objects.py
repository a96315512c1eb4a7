"""Reading and changing objects."""

import gc
import io
import urllib.request
import zipfile
from concurrent.futures import ThreadPoolExecutor

import pytest
from lakes import contents, counting, data, fill

import braid

MIB = 1 << 20


@pytest.mark.parametrize("path", ["a.txt", "ü ber/a+b%20c?#&.txt", "a\\b/..c.txt"])
def test_what_is_written_is_read_and_described(main, path):
    main.write(path, "grün", metadata={"label": "cat"})
    found = main.stat(path)
    assert (found.path, found.size, found.content_type, found.metadata) == (path, 5, "text/plain", {"label": "cat"})
    assert main.read(path) == found.read() == "grün".encode()
    assert main.exists(path) and not main.exists("other")


def test_the_command_line_and_the_package_read_each_other(lake, repository, main, tmp_path):
    (tmp_path / "b").write_text("from the command line")
    lake.run("put", str(tmp_path / "b"), f"braid://{repository.name}/main/b")
    main.write("a", b"from Python")
    main.write("empty", b"")
    assert lake.run("cat", f"braid://{repository.name}/main/a") == "from Python"
    assert (main.read("b"), main.read("empty")) == (b"from the command line", b"")


def test_files_seek_and_work_as_text(main):
    content = data(9 * MIB)
    main.write("large", content)
    with main.open("large") as file:
        assert file.seek(-10, io.SEEK_END) == len(content) - 10
        assert (file.read(100), file.read()) == (content[-10:], b"")
        file.seek(MIB)
        assert file.read(5 * MIB) == content[MIB : 6 * MIB]
    with main.open("lines", "w", encoding="utf-16") as file:
        file.write("one\ntwö\n")
    with main.open("lines", "r", encoding="utf-16") as file:
        assert list(file) == ["one\n", "twö\n"]
    with main.open("a.zip", "wb") as file, zipfile.ZipFile(file, "w") as archive:
        archive.writestr("inner", "text")
    assert zipfile.ZipFile(main.open("a.zip")).read("inner") == b"text"


@pytest.mark.parametrize("mode, content", [("wb", b"half"), ("w", "half")])
def test_an_unfinished_file_is_not_staged(main, mode, content):
    with pytest.raises(KeyError), main.open("failed", mode) as file:
        file.write(content)
        raise KeyError
    with pytest.warns(RuntimeWarning, match="forgotten' was never closed"):
        main.open("forgotten", mode).write(content)
        gc.collect()
    assert contents(main) == {}


def test_of_two_exclusive_files_one_wins(main):
    first, second = main.open("a", "xb"), main.open("a", "xb")
    first.write(b"first")
    first.close()
    with pytest.raises(FileExistsError):
        second.close()
    with pytest.raises(FileExistsError):
        main.open("a", "x")
    assert main.read("a") == b"first"


def test_options_that_do_not_fit_the_mode_are_refused(repository, main):
    main.write("a", b"")
    for mode, options in [("ab", {}), ("rb", {"encoding": "ascii"}), ("r", {"metadata": {}}), ("wb", {"newline": ""})]:
        with pytest.raises(braid.InvalidArgumentError, match=f"mode '{mode}'"):
            main.open("a", mode, **options)
    with pytest.raises(braid.InvalidArgumentError, match="a branch also takes"):
        repository.ref("main").open("a", "wb")


def test_a_change_can_depend_on_a_generation(main):
    main.write("a", b"1")
    old = main.stat("a")
    main.write("a", b"2", if_generation=old.generation)
    with pytest.raises(braid.PreconditionFailedError):
        main.write("a", b"3", if_generation=old.generation)
    with pytest.raises(braid.PreconditionFailedError):
        main.delete("a", if_generation=old.generation)
    with pytest.raises(braid.ConflictError, match="was replaced"):
        old.read()
    assert main.read("a") == b"2"


def test_a_large_object_goes_in_parts(lake, main):
    content = data(MIB) * 64 + b"end"
    with counting(lake.store_requests, "UploadPart") as made, main.open("large", "wb", metadata={"a": "b"}) as file:
        file.write(content)
    assert made == {"UploadPart": 5}
    assert main.read("large") == content
    assert main.stat("large").metadata == {"a": "b"}


@pytest.mark.quiet
def test_inline_objects_take_no_request_to_the_store(lake, repository, main):
    lake.run("repo", "options", repository.name, "--inline-limit")
    with counting(lake.store_requests, "PutObject", "GetObject") as made:
        main.write("small", b"inline")
        assert main.read("small") == b"inline"
    assert made == {"PutObject": 0, "GetObject": 0}


def test_lists_searches_and_urls(main):
    main.write("d/cat", b"12", metadata={"label": "cat"})
    main.write("d/e/lion", b"123", metadata={"label": "cat"})
    main.write("dog", b"1")
    assert list(main.ls("d")) == [main.stat("d/cat"), braid.Directory("d/e/")]
    with pytest.warns(RuntimeWarning, match="also matches"):
        assert [found.path for found in main.objects("d")] == ["d/cat", "d/e/lion", "dog"]
    assert [found.path for found in main.find("label:cat", order="largest")] == ["d/e/lion", "d/cat"]
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    assert [direct.open(each.url).read() for each in [*main.urls("d/"), main.url("dog")]] == [b"12", b"123", b"1"]


def test_long_lists_are_whole(main):
    paths = [f"d/{number:04}" for number in range(2500)]
    fill(main, paths)
    assert [found.path for found in main.objects()] == [found.path for found in main.find("size=1")] == paths


@pytest.mark.parametrize("in_transaction", [False, True])
def test_copies_moves_and_deletions(main, in_transaction):
    for path in ["a/1", "a/2", "ab", "b/old", "c/1", "cd", "e"]:
        main.write(path, path)
    first = main.commit("First")

    def change():
        with pytest.raises(braid.AlreadyExistsError):
            main.move("a/", "b/")
        main.move("a/", "b/", overwrite=True)
        main.move("b/2", "two")
        main.delete_directory("c")
        main.delete("e")
        main.copy("e", "restored", ref=first)

    if in_transaction:
        with main.transaction():
            change()
    else:
        change()
    assert contents(main) == {"ab": b"ab", "b/1": b"a/1", "cd": b"cd", "restored": b"e", "two": b"a/2"}


def test_a_transaction_is_one_call_at_its_end(lake, main):
    with counting(lake.calls, "ApplyFiles") as made, main.transaction() as shared, ThreadPoolExecutor() as threads:
        main.write("a", b"1")
        with main.open("b", "w") as file:
            file.write("2")
        threads.submit(shared.write, "c", b"3").result()
        with pytest.raises(braid.InvalidArgumentError, match="another thread has a transaction"):
            threads.submit(main.write, "d", b"4").result()
        assert contents(main) == {}
    assert made == {"ApplyFiles": 1}
    assert contents(main) == {"a": b"1", "b": b"2", "c": b"3"}
    with pytest.raises(braid.InvalidArgumentError, match="has ended"):
        shared.write("late", b"")


def test_a_transaction_that_fails_changes_nothing(main):
    main.write("a", b"1")
    with pytest.raises(KeyError), main.transaction():
        main.delete("a")
        raise KeyError
    with pytest.raises(braid.PreconditionFailedError), main.transaction():
        main.write("b", b"2")
        main.write("a", b"2", if_generation=0)
    with pytest.raises(braid.InvalidArgumentError, match="'open' was not stored"), main.transaction():
        main.write("b", b"2")
        file = main.open("open", "wb")
    with pytest.raises(braid.InvalidArgumentError, match="has ended"):
        file.close()
    with pytest.raises(braid.InvalidArgumentError, match="a commit cannot be part"), main.transaction():
        main.write("b", b"2")
        main.commit("Too early")
    with pytest.raises(braid.InvalidArgumentError, match="10,000 operations"), main.transaction():
        for number in range(10_001):
            main.copy("a", f"copy{number}")
    assert contents(main) == {"a": b"1"}
