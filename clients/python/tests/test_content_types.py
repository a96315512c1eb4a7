"""A file gets the type that the command line gives it."""

import re
from pathlib import Path

from braid.v1._content_types import BY_EXTENSION

RUST = Path(__file__).parents[3] / "crates/core/types/src/content_type.rs"
ODD_NAMES = [
    *["A.JSON", "photo.JPeG", "a.csv.gz", "a.tar.gz", "part.snappy.parquet", "a.csv.unknown", "a.CSV.GZ"],
    *[".json", "deep/.json", "..json", ".a.json", "a.", "json", "b.json/README", "a.csv "],
    # Python's own table has the first three. The Kelvin sign is a `k` in lower case.
    *["a.sh", "a.bin", "a.svgz", "a.m\u212av"],
]


def types_in(branch, directory):
    return {found.path.removeprefix(directory): found.content_type for found in branch.objects(directory)}


def test_the_table_has_every_extension_of_the_program():
    table = RUST.read_text().partition("fn by_extension")[2].partition("#[cfg(test)]")[0]
    assert set(re.findall('"([^"/]+)"', re.sub('"[^" ]+/[^" ]+"', "", table))) == set(BY_EXTENSION)


def test_every_route_gives_the_type_that_the_command_line_gives(lake, main, fs, root, tmp_path):
    folder, names = tmp_path / "folder", ODD_NAMES + [f"all/a.{extension}" for extension in BY_EXTENSION]
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).touch()
    lake.run("put", str(folder), f"braid://{root}/cli/")
    expected = types_in(main, "cli/")
    assert (len(expected), expected["a.csv.gz"]) == (len(names), "application/gzip")
    main.upload(folder, "folder/")
    assert types_in(main, "folder/") == expected

    def in_transaction(name, path):
        with main.transaction():
            main.write(path, b"")

    def in_transaction_of_fsspec(name, path):
        with fs.transaction:
            fs.pipe(f"{root}/{path}", b"")

    routes = [
        lambda name, path: main.upload(folder / name, path),
        lambda name, path: main.write(path, ""),
        lambda name, path: main.open(path, "w").close(),
        lambda name, path: fs.put(folder / name, f"{root}/{path}"),
        lambda name, path: fs.open(f"{root}/{path}", "wb").close(),
        lambda name, path: fs.open(f"{root}/{path}", "ab").close(),
        in_transaction,
        in_transaction_of_fsspec,
    ]
    some = ["a.csv.gz", "part.snappy.parquet", "a.sh"]
    for number, route in enumerate(routes):
        for name in some:
            route(name, f"{number}/{name}")
        assert types_in(main, f"{number}/") == {name: expected[name] for name in some}, number
