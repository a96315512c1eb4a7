"""Diffs on a server with a memory budget of 1 GiB."""

import copy
import random

import pyarrow as pa
import pytest
from engines import PATH, create, rows
from lakes import start
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat
from pyiceberg.table.update.snapshot import _FastAppendFiles
from pyiceberg.typedef import Record
from reviews import Review, counts, parquet

import braid


@pytest.fixture
def review(cluster):
    cluster.s3()
    review = Review(start(cluster, "--memory-budget", "1GiB"))
    yield review
    review.client.close()


def test_large_values_need_small_pages_and_the_refusal_says_so(review):
    dice = random.Random(1)
    images = [dice.randbytes(100_000) for _ in range(1000)]
    tables = [pa.table({"id": range(1000), "image": values}) for values in (images, [b"new", *images[1:]])]
    review.replace("small.parquet", *(parquet(table, write_batch_size=8) for table in tables))
    assert counts(review.diff("small.parquet", key="id")) == (0, 0, 1)

    review.replace("large.parquet", *(parquet(table) for table in tables))
    said = str(review.diff("large.parquet", key="id").not_compared)
    assert "--memory-budget" in said and "small pages" in said and "try again" not in said


def create_large_table(review, monkeypatch, files):
    """Creates a table that names so many files, of which none exists, and one real file."""
    table = create(review.lake)
    with table.transaction() as transaction, transaction.update_snapshot().fast_append() as append:
        for number in range(5000):
            fields = {"content": DataFileContent.DATA, "file_format": FileFormat.PARQUET, "partition": Record()}
            path = f"{table.location()}/data/{number}.parquet"
            file = DataFile.from_args(file_path=path, record_count=1, file_size_in_bytes=500, **fields)
            file.spec_id = table.spec().spec_id
            append.append_data_file(file)
    # Copies of one manifest stand for different ones, which pyiceberg would take minutes to write.
    (first,) = table.current_snapshot().manifests(table.io)
    with table.io.new_input(first.manifest_path).open() as file:
        data = file.read()
    manifests = [copy.deepcopy(first) for _ in range(files // 5000)]
    for number, manifest in enumerate(manifests):
        manifest[0] = f"{table.location()}/metadata/copy-{number}.avro"
        with table.io.new_output(manifest.manifest_path).create() as file:
            file.write(data)
    monkeypatch.setattr(_FastAppendFiles, "_existing_manifests", lambda _: manifests)
    table.append(rows(1))


def test_more_files_than_the_budget_holds_are_refused_for_good(review, monkeypatch):
    create_large_table(review, monkeypatch, 130_000)
    with pytest.raises(braid.BraidError, match="files that the server has memory for"):
        review.diff(PATH)
