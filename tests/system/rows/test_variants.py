"""VARIANT columns as DuckDB writes and reads them, whole and shredded."""

import json
import random

import duckdb
import pytest
from engines import PATH, TABLE, DuckDb, catalog
from reviews import counts

SHREDDINGS = ["BOOLEAN", "BIGINT", "VARCHAR[]", "STRUCT(a BIGINT, b STRUCT(a VARCHAR, c BIGINT[]))", None]
TYPED = [
    "1.50::DECIMAL(4, 2)",
    "12345678901.5::DECIMAL(18, 1)",
    "1.5::DECIMAL(38, 1)",
    "1.5::FLOAT",
    "'1969-12-31'::DATE",
    "'10:30:00.5'::TIME",
    "'2026-01-31 10:30:00.000001'::TIMESTAMP",
    "'2026-01-31 10:30:00.000000001'::TIMESTAMP_NS",
    "'2026-01-31 10:30:00+00'::TIMESTAMPTZ",
    "'00010203-0405-0607-0809-0a0b0c0d0e0f'::UUID",
    "'\\xff'::BLOB",
]


def document(dice, depth=0):
    kind = dice.randrange(8 if depth < 3 else 5)
    if kind == 5:
        return [document(dice, depth + 1) for _ in range(dice.randrange(4))]
    if kind > 5:
        return {name: document(dice, depth + 1) for name in dice.sample(["a", "b", "c", "é"], dice.randrange(4))}
    # DuckDB 1.5 writes a string of exactly 64 bytes as an empty one.
    text = 'tea "' * dice.randrange(16)
    number = dice.randrange(-(2 ** dice.randrange(1, 63)), 100)
    return [None if depth else 0, dice.random() < 0.5, number, dice.randrange(99) + 0.25, text][kind]


@pytest.fixture
def write(tmp_path):
    def write(query, shredding):
        """Returns a file with the columns `id` and `v`. Without a type, DuckDB chooses what it shreds."""
        file, option = tmp_path / "t.parquet", f", SHREDDING {{v: '{shredding}'}}" if shredding else ""
        duckdb.execute(f"COPY ({query}) TO '{file}' (FIELD_IDS {{id: 1, v: 2}}{option})")
        return file.read_bytes()

    return write


def select(documents):
    rows = ", ".join(f"({id}, '{json.dumps(value)}')" for id, value in enumerate(documents))
    return f"SELECT id::BIGINT AS id, text::JSON::VARIANT AS v FROM (VALUES {rows}) t(id, text)"


@pytest.mark.parametrize("shredding", SHREDDINGS)
def test_any_shredding_has_the_same_values_and_shows_them_as_json(review, write, shredding):
    dice = random.Random(shredding or "")
    documents = [document(dice) for _ in range(200)]
    review.main.write("t.parquet", write(select(documents), shredding))
    diff = review.diff("t.parquet", examples=200)
    assert diff.columns[1].after.kind == "variant" and counts(diff) == (200, 0, 0)
    shown = [(row.after["v"], value) for row, value in zip(diff.examples, documents, strict=True)]
    whole = [(json.loads(text), value) for text, value in shown if not text.endswith("…")]
    assert len(whole) > 190
    assert [(found, value) for found, value in whole if found != value] == []

    review.commit()
    review.main.write("t.parquet", write(select(documents), "DATE"))
    assert review.diff("t.parquet").is_same


@pytest.mark.parametrize("value", TYPED)
def test_a_typed_value_equals_its_encoding(review, write, value):
    query = f"SELECT 1 AS id, ({value})::VARIANT AS v"
    review.replace("t.parquet", write(query, "BOOLEAN"), write(query, value.partition("::")[2]))
    assert review.diff("t.parquet").is_same


def delta(review, version, data):
    features = ["variantType-preview", "variantShredding", "typeWidening-preview"]
    types = {"id": "long", "v": "variant"}
    fields = [{"name": name, "type": kind, "nullable": True, "metadata": {}} for name, kind in types.items()]
    definition = {
        "id": "t",
        "format": {"provider": "parquet", "options": {}},
        "partitionColumns": [],
        "configuration": {},
    }
    actions = [
        {
            "protocol": {
                "minReaderVersion": 3,
                "minWriterVersion": 7,
                "readerFeatures": features,
                "writerFeatures": features,
            }
        },
        {"metaData": definition | {"schemaString": json.dumps({"type": "struct", "fields": fields})}},
        {"remove": {"path": f"{version - 1}.parquet", "dataChange": True}},
        {
            "add": {
                "path": f"{version}.parquet",
                "partitionValues": {},
                "size": len(data),
                "modificationTime": 1,
                "dataChange": True,
            }
        },
    ]
    review.main.write(f"t/{version}.parquet", data)
    review.main.write(f"t/_delta_log/{version:020}.json", "\n".join(map(json.dumps, actions)))


def test_a_delta_table_with_shredding(review, write):
    delta(review, 0, write(select([{"a": 1, "b": "tea"}, {"a": None}]), "BOOLEAN"))
    review.commit()
    delta(review, 1, write(select([{"b": "tea", "a": 1}, {}]), "STRUCT(a BIGINT)"))
    diff = review.diff("t/", key="id")
    assert counts(diff) == (0, 0, 1)
    assert (diff.examples[0].before["v"], diff.examples[0].after["v"]) == ('{"a": null}', "{}")


def test_an_iceberg_table_with_shredding(review, lake):
    catalog(lake).create_namespace("db")
    duck = DuckDb().attach(lake)
    duck.sql(f"CREATE TABLE lake.{TABLE} (id BIGINT, v VARIANT) WITH ('format-version' = 3)")
    duck.sql(f"INSERT INTO lake.{TABLE} {select([{'a': 1, 'b': 'tea'}, {'a': 2}, [7]])}")
    review.commit()
    duck.sql(f"DELETE FROM lake.{TABLE} WHERE id < 2")
    duck.sql(f"INSERT INTO lake.{TABLE} {select([{'b': 'tea', 'a': 1}, {'a': 'x', 'c': [3]}])}")
    diff = review.diff(PATH, key="id")
    assert counts(diff) == (0, 0, 1) and diff.examples[0].after["v"] == '{"a": "x", "c": [3]}'
