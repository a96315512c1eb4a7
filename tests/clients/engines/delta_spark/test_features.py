"""Merges of tables with VARIANT, and of sides that have turned on different features."""

import pytest
from harness import Failure
from spark_table import SparkTable

COLUMN_MAPPING = "ALTER TABLE @table SET TBLPROPERTIES ('delta.columnMapping.mode' = 'name')"
DELETION_VECTORS = "ALTER TABLE @table SET TBLPROPERTIES ('delta.enableDeletionVectors' = 'true')"
CONSTRAINT = "ALTER TABLE @table ADD CONSTRAINT positive CHECK (n > 0)"


@pytest.fixture
def table(spark, lake):
    return SparkTable(spark, lake)


def numbers(table, ref):
    return [row.n for row in table.sql(ref, "SELECT n FROM @table ORDER BY n")]


def diverge(table, left, right):
    """Runs a statement on each of two branches, and merges these both ways. Returns the branches with the results."""
    table.write("main", "CREATE TABLE @table USING delta AS SELECT * FROM VALUES 1, 2 AS rows (n)")
    for branch, statement in ("left", left), ("right", right):
        table.lake.branch(branch)
        table.lake.tag(f"only-{branch}", table.write(branch, statement))
    table.merge("only-right", "left")
    table.merge("only-left", "right")
    return "left", "right"


def test_a_constraint_is_enforced_beside_a_feature_of_the_other_side(table):
    for branch in diverge(table, CONSTRAINT, DELETION_VECTORS):
        assert table.features(branch) >= {"checkConstraints", "deletionVectors"}
        with pytest.raises(Exception, match="CHECK constraint positive"):
            table.sql(branch, "INSERT INTO @table VALUES -1")
        table.sql(branch, "INSERT INTO @table VALUES 3")
        assert numbers(table, branch) == [1, 2, 3]


def test_column_mapping_and_deletion_vectors_are_combined(table):
    for branch in diverge(table, COLUMN_MAPPING, DELETION_VECTORS):
        table.write(branch, "DELETE FROM @table WHERE n = 1", "ALTER TABLE @table RENAME COLUMN n TO renamed")
        assert table.sql(branch, "SELECT renamed FROM @table") == [(2,)]
        assert any(name.endswith(".bin") for name in table.files(branch))


def insert_variant(n):
    return f"""INSERT INTO @table SELECT {n}, parse_json('{{"n": {n}, "tags": ["a", "b"]}}')"""


def variants(table):
    rows = table.sql("main", "SELECT n, variant_get(body, '$.n', 'int') AS inner FROM @table ORDER BY n")
    assert all(row.inner == row.n for row in rows)
    return [row.n for row in rows]


def is_shredded(table, ref):
    return any(name.endswith(".parquet") and b"typed_value" in data for name, data in table.files(ref).items())


def test_shredded_variants_are_combined_reverted_and_compared(table):
    lake = table.lake
    table.create("(n int, body variant) USING delta", {"delta.enableVariantShredding": "false"})
    table.write("main", insert_variant(1), insert_variant(2))
    lake.tag("plain")
    table.write("main", "ALTER TABLE @table SET TBLPROPERTIES ('delta.enableVariantShredding' = 'true')")
    table.write("main", "OPTIMIZE @table")
    assert is_shredded(table, "main") and not is_shredded(table, "plain")
    # Different rows would fail the command.
    lake.run("diff", f"{lake.address('plain')}/events/", "main", "--rows")

    lake.branch("load")
    table.write("load", insert_variant(3))
    table.write("main", insert_variant(4))
    commit = table.merge("load")
    assert variants(table) == [1, 2, 3, 4]
    with pytest.raises(Failure, match=r"(?s)ended with 4.*tags.*1 row added"):
        lake.run("diff", f"{lake.address('main~1')}/events/", "main", "--rows")
    table.revert_merge(commit)
    assert variants(table) == [1, 2, 4]
