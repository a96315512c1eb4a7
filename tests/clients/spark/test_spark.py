"""Spark writes Parquet by each of S3A's committers."""

import subprocess
import sys
from pathlib import Path

import pytest
from pyspark.sql.functions import col

# Hadoop's committer, which renames files. It is the default of Spark 3.5, while that of Spark 4.3 is `magic`.
CLASSIC = {
    "spark.sql.sources.commitProtocolClass": (
        "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol"
    ),
    "spark.sql.parquet.output.committer.class": "org.apache.parquet.hadoop.ParquetOutputCommitter",
    "fs.s3a.committer.name": "file",
}
# How Spark is told to use S3A's own committers.
BINDING = {
    "spark.sql.sources.commitProtocolClass": "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol",
    "spark.sql.parquet.output.committer.class": "org.apache.spark.internal.io.cloud.BindingParquetOutputCommitter",
}
COMMITTERS = {
    "classic": CLASSIC,
    "directory": BINDING | {"fs.s3a.committer.name": "directory"},
    "partitioned": BINDING | {"fs.s3a.committer.name": "partitioned"},
    "magic": BINDING | {"fs.s3a.committer.name": "magic"},
}


@pytest.fixture(params=COMMITTERS)
def committer(request, spark):
    """A session of its own, whose settings end with it."""
    session = spark.newSession()
    for name, value in COMMITTERS[request.param].items():
        session.conf.set(name, value)
    session.committer = request.param
    return session


def days(spark, first, last):
    """Numbers from `first` to `last`, in four partitions."""
    return spark.range(first, last).withColumn("day", col("id") % 4)


def counts(spark, root):
    rows = spark.read.parquet(root).groupBy("day").count().collect()
    return {row["day"]: row["count"] for row in rows}


def test_a_table_is_written_appended_to_and_overwritten(committer, lake):
    spark = committer
    root = f"s3a://lake/main/tables/{spark.committer}"
    days(spark, 0, 1000).write.partitionBy("day").parquet(root)
    assert counts(spark, root) == {day: 250 for day in range(4)}
    days(spark, 1000, 2000).write.mode("append").partitionBy("day").parquet(root)
    assert counts(spark, root) == {day: 500 for day in range(4)}
    lake.braid("commit", "braid://lake/main", "-m", f"Write by {spark.committer}")
    lake.braid("tag", "create", f"braid://lake/{spark.committer}", "main")

    spark.range(10).write.mode("overwrite").parquet(f"{root}/day=1")
    assert counts(spark, root) == {0: 500, 1: 10, 2: 500, 3: 500}
    days(spark, 0, 8).write.mode("overwrite").partitionBy("day").parquet(root)
    assert counts(spark, root) == {day: 2 for day in range(4)}
    tagged = f"s3a://lake/{spark.committer}/tables/{spark.committer}"
    assert counts(spark, tagged) == {day: 500 for day in range(4)}, "the tag has the table as it was"

    left = lake.braid("ls", "--recursive", f"braid://lake/main/tables/{spark.committer}/")
    assert "__magic" not in left and "_temporary" not in left


def test_partitions_are_replaced_where_there_is_new_data(spark, lake):
    """Hadoop's own committer does this by Spark's setting, S3A's by one of its own."""
    for name, settings, mode in [
        ("classic", CLASSIC | {"spark.sql.sources.partitionOverwriteMode": "dynamic"}, "overwrite"),
        ("partitioned", COMMITTERS["partitioned"] | {"fs.s3a.committer.staging.conflict-mode": "replace"}, "append"),
    ]:
        session, root = spark.newSession(), f"s3a://lake/main/replaced/{name}"
        for key, value in settings.items():
            session.conf.set(key, value)
        days(session, 0, 1000).write.partitionBy("day").parquet(root)
        days(session, 0, 40).where("day = 2").write.mode(mode).partitionBy("day").parquet(root)
        assert counts(session, root) == {0: 250, 1: 250, 2: 10, 3: 250}, name


def test_other_formats(spark):
    frame = days(spark, 0, 100)
    for form in ["csv", "json", "orc"]:
        root = f"s3a://lake/main/formats/{form}"
        frame.write.format(form).save(root)
        assert spark.read.format(form).schema(frame.schema).load(root).count() == 100


def test_first_write(lake, store):
    """The same writes to a plain S3 store, each time by a fresh program, by turns."""
    sides = {"store": (store, "s3a://braid.local"), "braid": (lake, "s3a://lake/main")}
    times = {}
    for turn, name in enumerate(["store", "braid", "braid", "store"]):
        server, root = sides[name]
        program = Path(__file__).with_name("first_write.py")
        command = [sys.executable, program, server.endpoint, server.key_id, server.secret, f"{root}/times-{turn}"]
        done = subprocess.run(command, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        for line in done.stdout.splitlines():
            which, seconds = line.split()
            times.setdefault((which, name), []).append(float(seconds))
    for (which, name), seconds in times.items():
        print(f"figure spark_{which}_write_{name} {sum(seconds) / len(seconds):.2f} s")
