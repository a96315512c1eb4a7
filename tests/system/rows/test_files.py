"""Single files: as people save them, with other columns, and damaged."""

import base64
import gzip
import random

import pyarrow as pa
import pytest
from pyarrow.parquet import encryption
from reviews import counts, parquet

import braid

OLD = "id,city,price\n1,Zürich,10\n2,Málaga,20\n3,Besançon,30\n"
NEW = "id,city,price\n1,Zürich,11\n3,Besançon,30\n4,Köln,40\n"
SAVED = {
    "crlf": lambda text: text.replace("\n", "\r\n"),
    "cr": lambda text: text.replace("\n", "\r"),
    "no last line end": str.rstrip,
    "empty lines": lambda text: text + "\n\n",
    "bom": lambda text: text.encode("utf-8-sig"),
    "utf-16": lambda text: text.replace(",", "\t").encode("utf-16"),
    "semicolons": lambda text: text.replace(",", ";"),
    "sep line": lambda text: "sep=;\n" + text.replace(",", ";"),
    "title": lambda text: "Prices in March\n\n" + text,
    "quoted": lambda text: "".join('"' + line.replace(",", '","') + '"\n' for line in text.splitlines()),
    "gzip in two parts": lambda text: gzip.compress(text[:20].encode()) + gzip.compress(text[20:].encode()),
}


@pytest.mark.parametrize("way", SAVED)
def test_a_file_as_people_save_it_gives_the_result_of_the_clean_one(review, way):
    review.replace("t.csv", OLD, NEW)
    clean = review.diff("t.csv", key="id")
    review.main.write("t.csv", SAVED[way](NEW))
    saved = review.diff("t.csv", key="id")
    assert (counts(saved), saved.columns, saved.examples) == ((1, 1, 1), clean.columns, clean.examples)

    review.main.write("t.csv", SAVED[way](OLD))
    resaved = review.diff("t.csv")
    assert resaved.is_same and resaved.other_differences


@pytest.mark.parametrize(
    ("path", "data"),
    [
        ("t.csv", OLD.encode()),
        ("t.csv.gz", gzip.compress(OLD.encode(), mtime=0)),
        ("t.jsonl", b'{"id": 1, "a": [1.0, "x"]}\n{"id": 2, "a": null}\n'),
        ("t.parquet", parquet({"id": [1, 2], "a": [["x"], None]})),
    ],
    ids=["csv", "gzip", "jsonl", "parquet"],
)
def test_other_bytes_never_read_as_unchanged_without_a_reason(review, path, data):
    dice = random.Random(path)
    review.replace(path, data, data)
    for _ in range(40):
        damaged = bytearray(data)
        damaged[dice.randrange(len(data))] ^= 1 << dice.randrange(8)
        review.main.write(path, dice.choice([damaged, damaged, data[: dice.randrange(len(data))]]))
        try:
            diff = review.diff(path)
        except braid.InvalidArgumentError as error:
            assert path in str(error)
        else:
            assert not diff.is_same or diff.other_differences


def test_columns_are_added_removed_retyped_and_reordered(review):
    before = {"id": pa.array([1, 2], pa.int32()), "old": ["a", "b"], "price": [1.5, None]}
    review.replace("t.parquet", parquet(before), parquet({"price": [1.5, 2.5], "id": [1, 2], "new": [True, None]}))
    diff = review.diff("t.parquet", key="id")
    price, key, new, old = diff.columns
    assert (diff.added, diff.removed, diff.changed) == (0, 0, 1) and diff.reordered
    assert "'old' (removed) were not compared with those of 'new' (added)" in str(diff.not_compared)
    assert (price.before.nulls, price.after.nulls, price.before.max, price.after.max) == (1, 0, "1.5", "2.5")
    assert key.is_key and key.before.kind != key.after.kind
    assert (new.before, new.after.name, old.before.name, old.after) == (None, "new", "old", None)
    row = braid.RowChange({"id": "2", "old": "b", "price": None}, {"id": "2", "new": None, "price": "2.5"}, ("price",))
    assert diff.examples == (row,)


def test_an_added_row_leaves_the_other_rows_of_a_legacy_file_unchanged(review):
    old = "id,price\n1,£5\n2,£7\n"
    review.replace("t.csv", *(text.encode("cp1252") for text in (old, old + "3,Müller\n")))
    for encoding, shown in [(None, r"M\xfcller"), ("windows-1252", "Müller")]:
        diff = review.diff("t.csv", key="id", encoding=encoding)
        assert (counts(diff), diff.examples[0].after["price"]) == ((1, 0, 0), shown)
        assert ("encoding=" in str(diff.notes)) == (encoding is None)
    assert "--encoding" in review.run("t.csv", "--rows")[1]


def test_options_say_how_text_is_read(review):
    review.replace("t.dat", *(f'made by x\n"a^{city}\nb^x\n'.encode("shift_jis") for city in ("東京", "大阪")))
    options = {"delimiter": "^", "header": False, "quoting": False, "skip_lines": 1, "encoding": "shift_jis"}
    (row,) = review.diff("t.dat", key="column1", **options).examples
    assert row.after == {"column1": '"a', "column2": "大阪"}
    flags = [f"--{name.replace('_', '-')}={str(value).lower()}" for name, value in options.items()]
    assert "column2: 東京 -> 大阪" in review.run("t.dat", "--rows", "--key=column1", *flags)[1]


@pytest.mark.parametrize(
    ("path", "options", "cause"),
    [
        ("t.csv", {"key": "sku"}, "sku"),
        ("t.csv", {"encoding": "klingon"}, "klingon"),
        ("t.csv", {"delimiter": "::"}, "one ASCII character"),
        ("t.csv", {"format": "xlsx"}, "csv, jsonl or parquet"),
        ("t.csv", {"examples": 1001}, "at most 1000"),
        ("t.csv", {"max_seconds": 3601}, "at most 3600"),
        ("t.txt", {}, "give its format"),
        ("t.jsonl", {"header": True}, "options for CSV"),
        ("t.parquet", {"delimiter": ";"}, "options for text"),
    ],
)
def test_a_request_that_cannot_be_followed_is_refused(review, path, options, cause):
    review.replace(path, OLD, NEW)
    with pytest.raises(braid.InvalidArgumentError, match=cause):
        review.diff(path, **options)


def test_a_new_column_shows_its_values_although_no_row_differs(review):
    review.replace("t.csv", "id,old\n1,a\n2,b\n", "id,new\n2,y\n1,x\n")
    diff = review.diff("t.csv")
    assert (diff.added, diff.removed, diff.changed) == (0, 0, 0) and diff.differs and diff.not_compared
    assert diff.examples[0] == braid.RowChange({"id": "1", "old": "a"}, {"id": "1", "new": "x"}, ())
    assert not review.diff("t.csv", examples=0).examples
    _, output = review.run("t.csv", "--rows")
    assert "id: 2, new: y (added), old: b (removed)" in output and "0 rows added" in output


@pytest.mark.parametrize("codec", ["snappy", "gzip", "brotli", "lz4", "zstd"])
def test_each_codec_of_parquet_is_read(review, codec):
    table = {"id": range(100)}
    review.replace("t.parquet", parquet(table, compression="none"), parquet(table, compression=codec))
    diff = review.diff("t.parquet")
    assert diff.is_same and "compression" in str(diff.other_differences)


def test_a_page_with_a_wrong_checksum_is_refused(review):
    data = parquet({"text": ["a", "middle", "z"]}, compression="none", write_page_checksum=True)
    review.replace("t.parquet", data, data.replace(b"middle", b"muddle"))
    with pytest.raises(braid.InvalidArgumentError, match=r"damaged.*checksum"):
        review.diff("t.parquet")


class PlainKeys(encryption.KmsClient):
    def __init__(self, _):
        super().__init__()

    def wrap_key(self, key, _):
        return base64.b64encode(key)


@pytest.mark.parametrize(
    ("is_footer_plain", "cause"), [(True, "its column 'salary' is encrypted"), (False, "it is encrypted")]
)
def test_encryption_is_not_called_damage(review, is_footer_plain, cause):
    how = encryption.EncryptionConfiguration(
        "footer", column_keys={"key": ["salary"]}, plaintext_footer=is_footer_plain
    )
    properties = encryption.CryptoFactory(PlainKeys).file_encryption_properties(encryption.KmsConnectionConfig(), how)
    review.main.write("t.parquet", parquet({"id": [1], "salary": [10]}, encryption_properties=properties))
    with pytest.raises(braid.InvalidArgumentError, match=cause):
        review.diff("t.parquet")
