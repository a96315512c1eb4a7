"""Every public argument takes what a notebook has at hand, or is refused by its name before any request."""

import ctypes
import inspect
import io
import re
from dataclasses import is_dataclass
from datetime import UTC, datetime
from pathlib import Path, PureWindowsPath

import numpy
import pandas
import pytest
from lakes import contents, fill, plant

import braid
from braid._rpc import Rpc
from braid.filesystem import BraidFileSystem


class Wrong:
    """No argument takes one of these."""


MADE_BY_PROGRAMS = (braid.Client, braid.Dataset, braid.IndexedDataset, BraidFileSystem)


def public_arguments():
    """Yields the class, the method and the argument, for all that the package defines."""
    exported = [kind for name in braid.__all__ if inspect.isclass(kind := getattr(braid, name))]
    for kind in dict.fromkeys([*exported, *MADE_BY_PROGRAMS]):
        own = {name for base in kind.__mro__ if base.__module__.startswith("braid.") for name in vars(base)}
        for method in sorted(own):
            function = getattr(kind, method)
            if method == "__init__" and kind in MADE_BY_PROGRAMS or is_public_method(method, function):
                yield from ((kind, method, argument) for argument in list(parameters_of(kind, method))[1:])


def is_public_method(name, function):
    """Leaves out what Python generates for a record, and the hooks that only Python calls."""
    is_ours = inspect.isfunction(function) and "/braid/" in inspect.unwrap(function).__code__.co_filename
    return is_ours and name not in ("__init__", "__setstate__") and (name.endswith("__") or not name.startswith("_"))


def parameters_of(kind, method):
    found = inspect.signature(getattr(kind, method)).parameters
    return {name: each for name, each in found.items() if each.kind not in (each.VAR_KEYWORD, each.VAR_POSITIONAL)}


class RequestedError(BaseException):
    pass


def test_every_argument_of_every_public_method_refuses_a_wrong_type(client, repository, main, fs, root, monkeypatch):
    fill(main, ["a"])
    fill(repository.create_branch("side"), ["b"])
    datasets = braid.Dataset(main), braid.IndexedDataset(main)
    pull = repository.create_pull_request("side", title="Side")
    instances = {type(each): each for each in (client, repository, main, main.pin(), pull, fs, *datasets)}
    right = {
        "batches": 0,
        "checkpoint": datasets[0].checkpoint(0),
        "ends": None,
        "needs_approval": True,
        "plan": repository.plan_erasure("a"),
        "ref": main,
        "starts": None,
        "time": datetime.now(UTC),
    }
    # Without these, the argument has no meaning.
    needs = {"content_type": {"mode": "w"}, "metadata": {"mode": "w"}}
    needs |= dict.fromkeys(["encoding", "errors", "newline"], {"mode": "r"})

    def refuse_request(*_):
        raise RequestedError

    monkeypatch.setattr(Rpc, "_channel", refuse_request)
    faults, tried = [], 0
    for kind, method, argument in public_arguments():
        _, *parameters = parameters_of(kind, method).values()
        text = f"{root}/a" if kind is BraidFileSystem else "a"
        defaults = right | {"paths": [text]}
        given = {each.name: defaults.get(each.name, text) for each in parameters if each.default is each.empty}
        given |= needs.get(argument, {}) if method == "open" else {}
        call = kind if method == "__init__" else getattr(instances[kind], method)
        tried += 1
        try:
            call(**given | {argument: Wrong()})
            faults.append(f"{kind.__name__}.{method} accepts {argument}")
        except (Exception, RequestedError) as error:
            is_named = re.match(rf"{argument} must be .+, but is of type Wrong", str(error))
            if not (is_named and isinstance(error, braid.ArgumentTypeError)):
                faults.append(f"{kind.__name__}.{method}({argument}) raises {error!r}")
    assert faults == []
    assert tried > 300


def test_records_have_no_arguments_that_the_walk_would_miss():
    assert {kind for kind, _, _ in public_arguments() if is_dataclass(kind)} == {braid.PullRequest}


def test_a_path_works_wherever_a_string_does(repository, main, fs, root, tmp_path):
    a, data = Path("data/a.csv"), Path("data")
    main.write(a, "1", metadata={"from": Path("raw/a.csv")})
    with main.open(PureWindowsPath(r"data\b.csv"), "w") as file:
        file.write("2")
    main.copy(a, data / "c.csv")
    main.move(data / "c.csv", data / "d.csv")
    main.delete(data / "d.csv")
    first = main.commit("First", paths=data, expect_changes=main.changes_digest(each for each in [data]))
    assert (main.read(a), main.exists(a), main.stat(a).metadata) == (b"1", True, {"from": "raw/a.csv"})
    assert [found.path for found in main.ls(Path("."))] == ["data/"]
    assert list(main.log(paths=a)) == [first]
    assert main.download(data, tmp_path / "down").files == main.upload(tmp_path / "down", Path("up")).files == 2
    assert fs.cat(Path(root) / a) == b"1"
    fs.put(tmp_path / "down/a.csv", Path(root, "put.csv"))
    main.delete_directory(data)
    assert contents(main) == {"put.csv": b"1", "up/a.csv": b"1", "up/b.csv": b"2"}


@pytest.mark.parametrize("local", [Path("/abs/x"), Path("../x"), Path("a/../x"), PureWindowsPath(r"C:\x")], ids=str)
def test_a_local_path_is_refused_for_one_in_the_repository(main, local):
    for call, argument in [
        (lambda: main.write(local, b""), "path"),
        (lambda: main.upload(__file__, local), "path"),
        (lambda: main.copy("a", local), "destination"),
        (lambda: main.objects(local), "prefix"),
    ]:
        with pytest.raises(braid.InvalidArgumentError, match=f"^{argument} must be a path in the repository"):
            call()
    plant(main, local.as_posix())
    assert [found.path for found in main.objects()] == [local.as_posix()]


def test_values_of_related_types_are_taken(repository, main):
    main.write(b"a", bytearray(b"1"), metadata=[("k", b"v")], if_generation=numpy.int64(0))
    main.write("numbers", numpy.arange(3, dtype="u1"))
    main.write("named", memoryview(numpy.array([(1, 2j)], dtype=[("Object", "u1"), ("P", "c8")])))
    main.commit("First", allow_empty=1, paths={"a", "numbers", "named"}, metadata=None)
    assert (main.read("numbers"), main.stat("a").metadata, main.stat("named").size) == (b"\0\1\2", {"k": "v"}, 9)
    assert len(list(main.objects(None))) == len(list(main.ls(None))) == 3
    assert len(braid.Dataset(main, shuffle=numpy.True_, seed="run 1", window=1e3, transform=None)) == 3
    assert braid.IndexedDataset(main)[numpy.int64(0)].path == "a"


@pytest.mark.parametrize(
    "value",
    [
        numpy.array(["cat", "dog"], object),
        numpy.array([(1, "cat")], dtype=[("id", "i4"), ("label", "O")]),
        memoryview(numpy.array(["cat"], object)),
        pandas.DataFrame({"id": [7], "label": ["cat"]}),
        pandas.Series(["cat"]),
        (ctypes.c_char_p * 1)(b"cat"),
        (ctypes.c_wchar_p * 1)("cat"),
        (ctypes.c_void_p * 1)(1),
        ctypes.pointer(ctypes.c_int(1)),
        3,
    ],
    ids=lambda value: type(value).__name__,
)
def test_no_route_stores_addresses_in_memory(main, fs, root, value):
    with pytest.raises(braid.ArgumentTypeError, match="data must be bytes or a string"):
        main.write("a", value)
    with pytest.raises(braid.ArgumentTypeError, match="value must be bytes or a string"):
        fs.pipe({f"{root}/first": b"", f"{root}/a": value})
    for file in (main.open("a", "wb"), fs.open(f"{root}/a", "wb"), fs.open(f"{root}/a", "ab")):
        with pytest.raises(braid.ArgumentTypeError, match="data must be bytes"), file:
            file.write(value)
    assert contents(main) == {}


@pytest.mark.parametrize(
    "value, way_out",
    [
        (numpy.float64(0.93), r"str\(\)"),
        (numpy.uint8(3), r"str\(\)"),
        (numpy.arange(3.0), "numpy.save"),
        (numpy.zeros((2, 2), "u1"), "numpy.save"),
        (io.BytesIO(b"1"), "getvalue.*open"),
    ],
)
def test_the_memory_of_numbers_is_no_content_of_an_object(main, fs, root, value, way_out):
    for write in (lambda: main.write("a", value), lambda: fs.pipe(f"{root}/a", value)):
        with pytest.raises(braid.ArgumentTypeError, match=way_out):
            write()
    assert contents(main) == {}


def test_an_open_file_takes_the_memory_of_numbers_as_a_local_one_does(main):
    with main.open("a", "wb") as file:
        file.write(numpy.arange(3.0))
    assert main.read("a") == numpy.arange(3.0).tobytes()


def test_an_upload_of_an_open_file_names_the_way_out(main):
    with pytest.raises(braid.ArgumentTypeError, match="getvalue.*open"):
        main.upload(io.BytesIO(b"1"), "a")


def test_wrong_values_inside_an_argument_are_refused_at_the_call(repository, main, fs, root):
    for call, said in [
        (lambda: main.commit("Run", metadata={"accuracy": 0.93}), r"metadata\['accuracy'\] must be a string.*str\(\)"),
        (lambda: main.open("a", "w", metadata={1: "a"}), "each key of metadata"),
        (lambda: fs.open(f"{root}/a", "wb", metadata={"epoch": 3}), r"metadata\['epoch'\]"),
        (lambda: fs.open(f"{root}/a", "wb", content_type=3), "content_type must be"),
        (lambda: main.log(paths=["a", 3]), "each item of paths"),
        (lambda: main.open("\udcff", "w"), "path is not UTF-8"),
        (lambda: main.open("a", "w", encoding="utf-9"), "encoding cannot be 'utf-9'"),
        (lambda: main.write("a", Path("a")), r"upload\(\) sends"),
        (lambda: main.move("a", "b", overwrite="false"), "overwrite must be True or False"),
        (lambda: main.delete("a", if_generation=-1), "if_generation must be at least 0"),
        (lambda: main.merge("side", take={"a": "ours"}), r"take\['a'\] must be 'source' or 'destination'"),
        (lambda: braid.Dataset("main"), "ref must be a Ref.*'braid://REPOSITORY"),
        (lambda: braid.Dataset("braid://lake"), "ref must be a Ref"),
    ]:
        with pytest.raises(braid.InvalidArgumentError, match=said):
            call()
    with pytest.raises(TypeError) as raised:
        repository.set_secret("PIN", 4711)
    assert "4711" not in str(raised.value)


@pytest.mark.parametrize("kind", [braid.Dataset, braid.IndexedDataset])
def test_a_data_set_takes_an_address(main, root, kind):
    fill(main, ["train/a", "train/deep/b", "train_old/c"])
    assert sorted(sample.path for sample in kind(f"braid://{root}/train")) == ["train/a", "train/deep/b"]
    assert [sample.path for sample in kind(f"braid://{root}/train/", "deep/")] == ["train/deep/b"]
    assert len(kind(f"braid://{root}")) == 3
