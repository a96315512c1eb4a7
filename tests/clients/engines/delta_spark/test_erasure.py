"""Erasing the history of a Delta table that Spark writes."""

from erasing import erasing_meanwhile, receipt_of, remaining
from spark_table import SparkTable


def test_history_is_erased_while_spark_writes_and_hidden_rows_count(spark, lake):
    table = SparkTable(spark, lake)
    lake.run("branch", "delete", "--yes", lake.address("job"))
    table.create("(n bigint) USING delta", {"delta.enableDeletionVectors": "true", "delta.checkpointInterval": "3"})
    table.write("main", "INSERT INTO @table SELECT id FROM range(0, 3, 1, 1)")
    with erasing_meanwhile(lake, "events/"):
        for _ in range(4):
            table.sql("main", "UPDATE @table SET n = n + 10")
    table.write("main", "DELETE FROM @table WHERE n = 41")
    assert remaining(receipt_of(lake, "--table", "events/")).keys() == {"hidden_rows", "table_log"}
    table.write("main", "REORG TABLE @table APPLY (PURGE)")
    assert remaining(receipt_of(lake, "--table", "events/")).keys() == {"table_log"}
    assert sorted(row.n for row in table.sql("main", "SELECT n FROM @table")) == [40, 42]
