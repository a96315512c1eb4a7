"""Diffs on a server with a memory budget of 1 GiB."""

import random

import pyarrow as pa
import pytest
from lakes import start
from reviews import Review, counts, parquet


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
