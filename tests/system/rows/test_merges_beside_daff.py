"""Seeded merges of rows beside daff. `docs/internals/row-diffs.md` explains each kind of difference."""

import copy
import csv
import io
import os
import random
import subprocess
from collections import Counter

import daff

PATH = "labels.csv"
BASE = [["id", "a", "b"], *([str(row), f"a{row}", f"b{row}"] for row in range(6))]
EDITS = ["cell"] * 8 + ["delete"] * 3 + ["add"] * 4 + ["add column", "delete column", "swap columns", "sort"]
VALUES = ["cat", "dog", "a,b", 'x "y"', "é", ""]


def edit(dice, table):
    header, row = table[0], dice.randrange(1, len(table))
    column = dice.choice([place for place, name in enumerate(header) if name != "id"])
    new_key, new_name = str(dice.randrange(100, 106)), dice.choice("mn")
    match dice.choice(EDITS):
        case "cell":
            table[row][column] = dice.choice(VALUES)
        case "delete":
            del table[row]
        case "add" if new_key not in to_rows(table):
            table.insert(row + 1, [new_key if name == "id" else dice.choice(VALUES[:2]) for name in header])
        case "add column" if new_name not in header:
            for cells in table:
                cells.insert(column, new_name if cells is header else dice.choice(["", "", *VALUES[:2]]))
        case "delete column" if len(header) > 2:
            for cells in table:
                del cells[column]
        case "swap columns":
            for cells in table:
                cells[0], cells[column] = cells[column], cells[0]
        case "sort":
            table[1:] = dice.sample(table[1:], len(table) - 1)


def make_sides(seed):
    dice, sides = random.Random(seed), [copy.deepcopy(BASE), copy.deepcopy(BASE)]
    for side in sides:
        while side == BASE or dice.random() < 0.4 and len(side) > 3:
            edit(dice, side)
    return sides


def to_rows(table):
    """Returns the filled cells by key. daff repeats a row or a column that both sides added, and this unites them."""
    rows = {}
    for cells in table[1:]:
        filled = {(name, cell) for name, cell in zip(table[0], cells, strict=True) if cell}
        rows.setdefault(cells[table[0].index("id")], set()).update(filled)
    return rows


def find_clashes(sides):
    """Returns the keys and the columns that both sides have touched."""
    before, touched = to_rows(BASE), []
    for side in sides:
        after = to_rows(side)
        cells = {key: before.get(key, set()) ^ after.get(key, set()) for key in before | after}
        names = {name for changed in cells.values() for name, _ in changed}
        touched.append({key for key, changed in cells.items() if changed} | names - {"id"})
    return touched[0] & touched[1]


def merge_with_daff(sides):
    """Returns the merged table, or None after a conflict."""
    flags = daff.CompareFlags()
    flags.addPrimaryKey("id")
    tables = [daff.PythonTableView(copy.deepcopy(table)) for table in (BASE, *sides)]
    if daff.Merger(*tables, flags).apply():
        return None
    # daff sometimes puts rows above the header.
    return sorted(tables[1].getData(), key=lambda cells: "id" not in cells)


def to_text(table):
    text = io.StringIO()
    csv.writer(text, lineterminator="\n").writerows(table)
    return text.getvalue()


def merge_with_braid(review, seed, sides):
    """Returns the merged table or None, and what the command said."""
    lake, names = review.lake, [f"destination-{seed}", f"source-{seed}"]
    for name, side in zip(names, sides, strict=True):
        review.repository.create_branch(name, "main").write(PATH, to_text(side))
        lake.commit(name)
    command = [lake.cluster.braid, "merge", lake.address(names[1]), names[0], "--key", f"{PATH}=id"]
    variables = lake.cluster.variables | lake.key.variables() | {"BRAID_ENDPOINT": lake.node.endpoint}
    ended = subprocess.run(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if ended.returncode != 0:
        return None, ended.stdout
    merged = review.repository.branch(names[0]).read(PATH).decode()
    return list(csv.reader(io.StringIO(merged))), ended.stdout


def test_braid_gives_the_rows_of_daff_or_names_a_conflict(review):
    review.main.write(PATH, to_text(BASE))
    review.commit()
    first, count = int(os.environ.get("FIRST_SEED", "0")), int(os.environ.get("SEEDS", "60"))
    outcomes = Counter()
    for seed in range(first, first + count):
        sides = make_sides(seed)
        if sides[0] == sides[1]:
            continue
        theirs = merge_with_daff(sides)
        ours, said = merge_with_braid(review, seed, sides)
        if ours is None:
            assert PATH in said and "conflict" in said.lower(), (seed, said)
            assert any(name in said for name in find_clashes(sides)), (seed, sides, said)
        elif theirs is not None:
            assert len(set(ours[0])) == len(ours[0]) and len(to_rows(ours)) == len(ours) - 1, (seed, ours)
            assert (set(ours[0]), to_rows(ours)) == (set(theirs[0]), to_rows(theirs)), (seed, sides)
        outcomes[ours is not None, theirs is not None] += 1
    assert outcomes[True, True] > count / 2, outcomes
