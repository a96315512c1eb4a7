"""Folders of CSV and JSON parts, and text that is compressed with Zstandard."""

import duckdb
import pytest
from reviews import counts, parquet

import braid

OLD = "SELECT i AS id, 'item ' || i AS item, (i % 3)::VARCHAR AS day FROM range(30) t(i)"
NEW = "SELECT i AS id, if(i = 7, 'new', 'item ' || i) AS item, (i % 3)::VARCHAR AS day FROM range(2, 33) t(i)"


def export(review, folder, query, options):
    duckdb.execute(f"COPY ({query}) TO '{folder}' ({options})")
    for file in folder.glob("**/*.*"):
        review.main.write(f"t/{file.relative_to(folder)}", file.read_bytes())


@pytest.mark.parametrize(
    "options",
    [
        "FORMAT csv, PARTITION_BY day",
        "FORMAT csv, PARTITION_BY day, COMPRESSION gzip, FILE_EXTENSION 'csv.gz'",
        "FORMAT csv, PARTITION_BY day, COMPRESSION zstd, FILE_EXTENSION 'csv.zst'",
        "FORMAT json, PER_THREAD_OUTPUT",
        "FORMAT json, PER_THREAD_OUTPUT, COMPRESSION zstd, FILE_EXTENSION 'jsonl.zst'",
    ],
)
def test_a_folder_of_parts_is_one_table(review, tmp_path, options):
    export(review, tmp_path / "old", OLD, options)
    review.commit()
    export(review, tmp_path / "new", NEW, options)
    diff = review.diff("t/", key="id")
    assert counts(diff) == (3, 2, 1) and diff.after.format == "folder"
    assert diff.examples[0].after == {"id": "7", "item": "new", "day": "1"}


@pytest.mark.parametrize("name", ["t.csv.zst", "t.jsonl.zst"])
def test_a_single_file_with_zstandard(review, tmp_path, name):
    files = []
    for query in (OLD, NEW):
        duckdb.execute(
            f"COPY ({query}) TO '{tmp_path / name}' (FORMAT {'csv' if 'csv' in name else 'json'}, COMPRESSION zstd)"
        )
        files.append((tmp_path / name).read_bytes())
    review.replace(name, *files)
    assert counts(review.diff(name, key="id")) == (3, 2, 1)


def test_another_compression_is_named(review):
    review.replace("t.csv.bz2", "BZh", "BZh9")
    with pytest.raises(braid.InvalidArgumentError, match="only gzip and Zstandard"):
        review.diff("t.csv.bz2")


def test_an_appended_part_is_read_alone_and_other_files_are_named(review):
    review.main.write("t/part-0.json", '{"id": 1}\n')
    review.commit()
    review.main.write("t/part-1.json", '{"id": 2}\n')
    review.main.write("t/_SUCCESS", "")
    diff = review.diff("t/")
    assert (counts(diff), diff.skipped_files) == ((1, 0, 0), 1)
    for name in ("t/schema.json", "t/_metadata_notes.csv"):
        review.main.write(name, "{}")
        assert name in str(review.diff("t/").not_compared)


def test_options_apply_to_all_parts(review):
    review.main.write("t/000000_0", "tea^green\nrice^white\n")
    review.commit()
    review.main.write("t/000001_0", "salt^white\n")
    assert review.diff("t/").not_compared
    diff = review.diff("t/", format="csv", delimiter="^", header=False)
    assert counts(diff) == (1, 0, 0) and diff.examples[0].after == {"column1": "salt", "column2": "white"}


@pytest.mark.parametrize("name", ["t/a.parquet", "t/000000_0"])
def test_text_beside_parquet_is_not_data(review, name):
    review.main.write("t/notes.csv", "note\nhello\n")
    review.commit()
    review.main.write(name, parquet({"id": [1]}))
    assert counts(review.diff("t/")) == (1, 0, 0)
    with pytest.raises(braid.InvalidArgumentError, match="options for text"):
        review.diff("t/", delimiter=";")


def test_a_conversion_to_parquet_changes_only_the_spelling(review, tmp_path):
    export(review, tmp_path / "old", OLD, "FORMAT csv, PARTITION_BY day")
    review.commit()
    review.main.delete_directory("t/")
    export(review, tmp_path / "new", OLD, "FORMAT parquet, PARTITION_BY day")
    diff = review.diff("t/")
    assert (counts(diff), diff.respelled_pairs) == ((30, 30, 0), 30)
