"""An upload of a folder leaves out what `braid put` leaves out, and names what Git would leave out."""

import os
import random
import re
from contextlib import nullcontext

import pytest
from lakes import contents, files_of, make

import braid

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")

NAMES = ["a", "b", "ab", "A", "a.csv", "b.log", ".env", "1", "é", "a b", "a ", "#a", "!a", "[a]", "a,b", "-", "a\nb"]
PIECES = [
    *[
        "*",
        "*",
        "**",
        "**/",
        "/**",
        "/**/",
        "/",
        "/",
        "?",
        "??",
        "*.csv",
        "*.log",
        ".*",
        " ",
        "\\ ",
        "\\#",
        "\\!",
        "\t",
    ],
    *["[ab]", "[!a]", "[^a-b]", "[a-]", "[]a]", "[+-0]", "[é]", "[[:digit:]]", "[[:upper:]b]", "\\[", "\\*", ","],
    *["{a,b}", "{a,}", "*.{csv,log}", "{a/**,b}", "{**/a,1}", "{a,{b,1}}"],
]
ENCODINGS = ["utf-8", "utf-8", "utf-8-sig", "utf-16"]
FOLDERS = int(os.environ.get("SEEDS", 60))


def paths(branch, directory=""):
    return sorted(found.path.removeprefix(directory) for found in branch.objects(directory) if found.path[-1] != "/")


@pytest.fixture(params=["upload", "put", "put of a pattern"])
def upload(request, main, fs, root):
    return {
        "upload": lambda folder: main.upload(folder),
        "put": lambda folder: fs.put(f"{folder}/", root, recursive=True),
        "put of a pattern": lambda folder: fs.put(f"{folder}/*", root, recursive=True),
    }[request.param]


def random_line(chance):
    pieces = [chance.choice(chance.choice([NAMES, PIECES])) for _ in range(chance.choice([1, 1, 1, 2, 2, 3, 4]))]
    return chance.choice(["", "", "", "!", "/", "!/"]) + "".join(pieces) + chance.choice(["", "", "", "/", "  ", "["])


def fill_randomly(folder, chance, depth=0):
    folder.mkdir(parents=True)
    for name in chance.sample(NAMES, 4):
        if depth < 2 and chance.random() < 0.4:
            fill_randomly(folder / name, chance, depth + 1)
        else:
            (folder / name).touch()
    if depth == 0 or chance.random() < 0.3:
        text = chance.choice(["\n", "\r\n"]).join(random_line(chance) for _ in range(chance.randint(1, 8)))
        (folder / ".braidignore").write_bytes(text.encode(chance.choice(ENCODINGS)))


def test_random_folders_lose_the_same_files_as_with_the_command_line(lake, repository, main, fs, root, tmp_path):
    lake.run("repo", "options", repository.name, "--inline-limit")
    folder = make(tmp_path / "all", {".braidignore": ""})
    for seed in range(FOLDERS):
        fill_randomly(folder / str(seed), random.Random(seed))
    lake.run("put", str(folder), f"braid://{root}/cli/")
    expected, files = paths(main, "cli/"), sum(file.is_file() for file in folder.rglob("*"))
    assert 0.4 * files < len(expected) < 0.9 * files
    main.upload(folder, "upload")
    assert paths(main, "upload/") == expected
    fs.put(folder, f"{root}/put", recursive=True)
    assert [path for path in paths(main, "put/") if not path.endswith("/")] == expected


def test_what_is_ignored_is_neither_uploaded_nor_examined(main, upload, tmp_path):
    ignore_file = "\ufeff.env\r\n*.log\r\nvenv/\r\npipe\r\n"
    kept = {".braidignore": ignore_file, "a.csv": "", "deep/.braidignore": "!kept.log", "deep/kept.log": ""}
    left_out = [".env", "deep/.env", "deep/a.log", "\udcff.log", ".braid-0123456789abcdef.part"]
    folder = make(tmp_path / "up", kept | dict.fromkeys(left_out, "") | {"venv/.braidignore": b"\xff"})
    os.mkfifo(folder / "pipe")
    upload(folder)
    assert paths(main) == sorted(kept)


def test_a_file_that_is_named_itself_is_uploaded(main, fs, root, tmp_path):
    folder = make(tmp_path / "up", {".braidignore": "*", "a": "", "b": ""})
    main.upload(folder / "a")
    fs.put([folder / "b", folder], f"{root}/", recursive=True)
    assert paths(main) == ["a", "b"]
    for send in (lambda: main.upload(folder), lambda: fs.put(f"{folder}/*", root)):
        with pytest.raises(braid.NotFoundError, match=".braidignore leaves out all"):
            send()


@pytest.mark.parametrize(
    ("spoil", "said"),
    [
        (lambda file: file.write_bytes(b"caf\xe9"), "cannot be read"),
        (lambda file: file.write_bytes(".env".encode("utf-16-le")), "NUL"),
        (lambda file: file.symlink_to("missing"), "not a file"),
        (os.mkfifo, "not a file"),
        *[
            (lambda file, line=line: file.write_text(f"a\n{line}"), "line 2 of")
            for line in ["[b-a]", "{a", "a}", "a\\"]
        ],
    ],
)
def test_a_faulty_ignore_file_stops_the_upload_before_it_begins(main, upload, tmp_path, spoil, said):
    folder = make(tmp_path / "up", {"a": "", "deep/.env": ""})
    spoil(folder / "deep/.braidignore")
    with pytest.raises(braid.InvalidArgumentError, match=said):
        upload(folder)
    assert contents(main) == {}


def test_what_gitignore_names_is_uploaded_after_a_warning(main, upload, tmp_path):
    files = {".gitignore": "{\n.env\n.venv/\n*.log\n!kept.log", "deep/.gitignore": "/x", "deep/.braidignore": "no.log"}
    files |= dict.fromkeys([".env", ".venv/a", ".venv/b/c", "1.log", "2.log", "3.log", "deep/x", "kept.log", "x"], "")
    folder = make(tmp_path / "up", files | {"deep/no.log": ""})
    with pytest.raises(RuntimeWarning) as raised:
        upload(folder)
    assert contents(main) == {}
    assert str(raised.value) == (
        "the upload includes 7 files that .gitignore names: '.env', '.venv/', '1.log', '2.log', '3.log' and 1 more. "
        f"To leave them out, put them in '{folder}/.braidignore'; an empty one ends this warning"
    )
    with pytest.warns(RuntimeWarning) as caught:
        upload(folder)
    assert (files_of(caught), paths(main)) == ([__file__], sorted(files))
    upload(make(folder, {".braidignore": ""}))


@pytest.mark.parametrize(
    ("above", "source"),
    [
        ({".braidignore": ".env"}, ".braidignore"),
        ({"c/.braidignore": "{\n/data/.env"}, "c/.braidignore"),
        ({"c/.git/config": "", "c/.gitignore": "data/\n.env"}, "c/.gitignore"),
        ({".git": "", ".gitignore": "c/data/.env"}, ".gitignore"),
        ({".lakefs_ref.yaml": "", "c/.gitignore": ".env"}, "c/.gitignore"),
        ({".git": "", ".braidignore": ".env", "c/.gitignore": "!.env"}, ".braidignore"),
        ({"c/.gitignore": ".env"}, None),
        ({"c/.git": "", ".gitignore": ".env", ".braidignore": ".env"}, None),
        ({"c/.git": "", "c/.gitignore": "data/\n/.env", "c/.braidignore": "data"}, None),
        ({".braidignore": ".env", "c/.braidignore": "!.env"}, None),
        ({".braidignore": ".env", "c/data/.braidignore": ""}, None),
    ],
)
def test_what_a_folder_above_ignores_is_uploaded_after_a_warning(main, upload, tmp_path, above, source):
    folder = make(tmp_path, above | {"c/data/.env": "", "c/data/a": ""}) / "c/data"
    said = re.escape(f"includes 1 file that '{tmp_path}/{source}' names: '.env'.")
    with pytest.warns(RuntimeWarning, match=said) if source else nullcontext():
        upload(folder)
    assert {".env", "a"} <= set(paths(main))


def test_the_folder_of_git_itself_is_named(upload, tmp_path):
    with pytest.warns(RuntimeWarning, match="includes '.git/'"):
        upload(make(tmp_path / "up", {".git/config": "", "a": ""}))
