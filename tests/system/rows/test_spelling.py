"""Files in which a spreadsheet has changed the spelling of most cells, and a person one value."""

import csv
import io
import json
from datetime import date, timedelta

import pyarrow as pa
import pyarrow.parquet
import pytest
from reviews import counts, parquet

ROWS, EDITED = 60, 47
# For each way to save a file: its delimiter, and how it writes a price, a truth value and a day.
WAYS = {
    "clean": (",", "{:.2f}".format, lambda truth: str(truth).lower(), date.isoformat),
    "american": (",", "{:,}".format, lambda truth: str(truth).upper(), lambda day: f"{day.month}/{day.day}/{day.year}"),
    "british": (",", "{:.5E}".format, str, "{:%d/%m/%Y}".format),
    "german": (";", lambda price: str(price).replace(".", ","), str, "{:%d.%m.%Y}".format),
    "month names": (",", str, str, "{:%d-%b-%Y 00:00}".format),
}


def saved(way, edit=0):
    delimiter, price, truth, day = WAYS[way]
    writer = csv.writer(file := io.StringIO(), delimiter=delimiter)
    writer.writerow(["id", "price", "active", "day"])
    for id in range(1, ROWS + 1):
        amount = id * 100 + 0.5 + (edit if id == EDITED else 0)
        writer.writerow([id, price(amount), truth(id % 2 == 0), day(date(2026, 1, 1) + timedelta(id))])
    return file.getvalue()


@pytest.mark.parametrize("way", list(WAYS)[1:])
def test_the_edit_comes_first_and_the_spelling_is_counted_apart(review, way):
    review.replace("t.csv", saved("clean"), saved(way, edit=1))
    diff = review.diff("t.csv", key="id")
    assert (counts(diff), diff.respelled, diff.notes) == ((0, 0, ROWS), ROWS - 1, ())
    assert [column.changed_cells for column in diff.columns] == [0, ROWS, ROWS, ROWS]
    assert [column.respelled_cells for column in diff.columns] == [0, ROWS - 1, ROWS, ROWS]
    assert (diff.examples[0].after["id"], diff.examples[0].respelled) == (str(EDITED), ("active", "day"))

    keyless = review.diff("t.csv", examples=1)
    assert (counts(keyless), keyless.respelled_pairs) == ((ROWS, ROWS, 0), ROWS - 1)
    assert [(row.before or row.after)["id"] for row in keyless.examples] == [str(EDITED)] * 2


def test_the_command_line_tells_spelling_and_still_ends_with_4(review):
    review.replace("t.csv", saved("clean"), saved("american"))
    code, output = review.run("t.csv", "--rows", "--key=id")
    assert code == 4 and "60 (60 in spelling)" in output and "100.50 -> 100.5 (spelling)" in output
    assert output.endswith("60 changed; 60 changed only in spelling\n")
    assert "60 of the removed added again in another spelling" in review.run("t.csv", "--rows")[1]
    found = json.loads(review.run("t.csv", "--rows", "--key=id", "--output=json")[1])
    assert (found["respelled"], found["respelled_pairs"], found["columns"][1]["respelled_cells"]) == (60, 0, 60)
    assert found["examples"][0]["respelled"] == found["examples"][0]["changed"] == [1, 2, 3]


@pytest.mark.parametrize(
    ("before", "after", "note"),
    [
        ("00501", "501", "leading zeros"),
        ("1234567890123456789", "1.23457E+18", "rounded"),
        ("2026-03-04", "3/4/2026", "day and month"),
        ("2026-01-25 10:30:45", "1/25/2026 10:30", "time of day"),
    ],
)
def test_a_loss_is_named_and_does_not_hide_the_edit(review, before, after, note):
    def text(value, last):
        return "id,value,text\n" + "".join(f"{id},{value},a\n" for id in range(30)) + f"30,{value},{last}\n"

    review.replace("t.csv", text(before, "a"), text(after, "b"))
    diff = review.diff("t.csv", key="id")
    assert (diff.respelled, diff.columns[1].changed_cells, diff.columns[1].respelled_cells) == (0, 31, 0)
    assert diff.examples[0].after["text"] == "b"
    assert any(note in sentence and "31 cells of 'value'" in sentence for sentence in diff.notes)


def test_partitioning_a_folder_changes_only_the_spelling(review, tmp_path):
    table = pa.table({"id": range(6), "year": [2025, 2026] * 3, "day": [date(2026, 3, 4)] * 6})
    review.main.write("t/all.parquet", parquet(table))
    review.commit()
    review.main.delete_directory("t/")
    pyarrow.parquet.write_to_dataset(table, tmp_path, partition_cols=["year", "day"])
    for file in tmp_path.glob("**/*.parquet"):
        review.main.write(f"t/{file.relative_to(tmp_path)}", file.read_bytes())
    diff = review.diff("t/", key="id")
    assert (counts(diff), diff.respelled) == ((0, 0, 6), 6)
