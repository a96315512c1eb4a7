"""Spark with Parquet and Delta Lake. Its only setting for the server is HADOOP_TOKEN."""

import json
import os
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import pytest
from pyspark.sql import SparkSession
from pyspark.sql.functions import col, lit

WRITERS = 4
DELTA = {
    "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
    "spark.databricks.delta.snapshotPartitions": "2",
    "spark.databricks.delta.retentionDurationCheck.enabled": "false",
    "spark.sql.sources.parallelPartitionDiscovery.parallelism": "2",
    "spark.sql.streaming.pollingDelay": "500ms",
}


@pytest.fixture(scope="session")
def context(shared_cluster, server):
    # Spark must not open ports to others.
    os.environ.update(server.variables, SPARK_LOCAL_IP="127.0.0.1")
    settings = DELTA | {
        # These come after Spark's own jars, whose libraries are newer.
        "spark.jars": os.environ["SPARK_JARS"].replace(":", ","),
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m",
        "spark.sql.shuffle.partitions": "2",
        "spark.sql.warehouse.dir": str(shared_cluster.folder / "warehouse"),
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
    }
    session = SparkSession.builder.master("local[2]").config(map=settings).getOrCreate()
    yield session
    session.stop()


@pytest.fixture
def spark(context):
    """A session whose settings end with the test."""
    return context.newSession()


@pytest.fixture(params=["1", "2"], ids=["v1", "v2"])
def committer(request, spark):
    spark.conf.set("mapreduce.fileoutputcommitter.algorithm.version", request.param)
    return spark


@pytest.fixture
def table(server, folder):
    return server.uri + folder


def days(spark, first, last):
    """Numbers from `first` to `last`, in four partitions, from two tasks."""
    return spark.range(first, last, numPartitions=2).withColumn("day", col("id") % 4)


def counts(spark, table):
    return dict(spark.read.parquet(table).groupBy("day").count().collect())


def path(spark, uri):
    return spark._jvm.org.apache.hadoop.fs.Path(uri)


def names(spark, directory):
    """Lists a directory, with what Spark hides."""
    directory = path(spark, directory)
    statuses = directory.getFileSystem(spark._jsc.hadoopConfiguration()).listStatus(directory)
    return sorted(status.getPath().getName() for status in statuses)


FINISHED = ["_SUCCESS", *(f"day={day}" for day in range(4))]


def test_a_table_is_written_appended_to_and_overwritten(committer, table):
    spark = committer
    days(spark, 0, 1000).write.partitionBy("day").parquet(table)
    assert counts(spark, table) == dict.fromkeys(range(4), 250)
    days(spark, 1000, 2000).write.mode("append").partitionBy("day").parquet(table)
    assert sorted(row.id for row in spark.read.parquet(table).collect()) == list(range(2000))
    assert names(spark, table) == FINISHED
    days(spark, 0, 8).write.mode("overwrite").partitionBy("day").parquet(table)
    assert counts(spark, table) == dict.fromkeys(range(4), 2)
    assert names(spark, table) == FINISHED


def test_dynamic_overwrite_replaces_only_partitions_with_new_data(committer, table):
    spark = committer
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    days(spark, 0, 1000).where("day < 3").write.partitionBy("day").parquet(table)
    days(spark, 0, 40).where("day >= 2").write.mode("overwrite").partitionBy("day").parquet(table)
    assert counts(spark, table) == {0: 250, 1: 250, 2: 10, 3: 10}
    assert [name for name in names(spark, table) if name != "_SUCCESS"] == FINISHED[1:]


def test_a_failed_job_leaves_the_table_as_it_was(spark, table):
    days(spark, 0, 1000).write.partitionBy("day").parquet(table)
    failing = days(spark, 0, 1000).where("assert_true(id < 999, 'the last row') is null")
    with pytest.raises(Exception, match="the last row"):
        failing.coalesce(1).write.mode("append").partitionBy("day").parquet(table)
    assert counts(spark, table) == dict.fromkeys(range(4), 250)
    assert names(spark, table) == FINISHED


def test_a_file_is_read_in_splits(spark, table):
    """Each task seeks to its split."""
    spark.range(200_000, numPartitions=1).write.csv(table)
    spark.conf.set("spark.sql.files.maxPartitionBytes", 300_000)
    frame = spark.read.schema("id long").csv(table)
    assert frame.rdd.getNumPartitions() > 3
    assert tuple(frame.selectExpr("count(*)", "sum(id)").first()) == (200_000, sum(range(200_000)))


def at_once(work):
    """Calls `work(number)` for all writers together, and returns their futures."""
    start = Barrier(WRITERS)

    def started(number):
        start.wait()
        return work(number)

    with ThreadPoolExecutor(WRITERS) as pool:
        return [pool.submit(started, number) for number in range(WRITERS)]


def test_racing_delta_writers_lose_no_rows(spark, table):
    def append(writer):
        rows = spark.range(100, numPartitions=1).withColumn("writer", lit(writer))
        rows.write.format("delta").mode("append").save(table)

    append(WRITERS)
    for writing in at_once(append):
        writing.result()
    written = spark.read.format("delta").load(table).groupBy("writer").count().collect()
    assert dict(written) == dict.fromkeys(range(WRITERS + 1), 100)
    commits = [name for name in names(spark, f"{table}/_delta_log") if name.endswith((".json", ".tmp"))]
    assert commits == [f"{version:020}.json" for version in range(WRITERS + 1)]
    assert spark.read.format("delta").option("versionAsOf", 2).load(table).count() == 300


def test_one_writer_wins_each_version_of_a_delta_log(spark, table):
    """Writers in one JVM take turns at the log. Those of different jobs meet in the log store, as here."""
    jvm, settings = spark._jvm, spark._jsc.hadoopConfiguration()
    store = jvm.io.delta.storage.HDFSLogStore(settings)
    path(spark, table).getFileSystem(settings).mkdirs(path(spark, table))
    files = [f"{version:020}.json" for version in range(20)]
    for name in files:
        file = path(spark, f"{table}/{name}")

        def write(writer, file=file):
            store.write(file, jvm.java.util.Collections.singletonList(str(writer)).iterator(), False, settings)

        errors = [writing.exception() for writing in at_once(write)]
        assert errors.count(None) == 1, errors
        assert all("java.nio.file.FileAlreadyExistsException" in str(error) for error in errors if error), errors
        lines = store.read(file, settings)
        assert lines.next() == str(errors.index(None))
        lines.close()
    assert names(spark, table) == files


def test_branch_job_commit_merge(braid, spark):
    main, job = (f"{braid.uri}/sales/{branch}/orders" for branch in ("main", "job"))
    braid.run("repo", "create", "sales")
    days(spark, 0, 400).write.partitionBy("day").parquet(main)
    before = json.loads(braid.run("commit", "braid://sales/main", "-m", "First orders", "-o", "json"))["id"]

    braid.run("branch", "create", "braid://sales/job")
    days(spark, 400, 1000).write.mode("append").partitionBy("day").parquet(job)
    braid.run("commit", "braid://sales/job", "-m", "More orders")
    assert counts(spark, main) == dict.fromkeys(range(4), 100)

    braid.run("merge", "braid://sales/job", "main")
    assert counts(spark, main) == dict.fromkeys(range(4), 250)
    assert counts(spark, f"{braid.uri}/sales/{before}/orders") == dict.fromkeys(range(4), 100)
    assert "_temporary" not in braid.run("ls", "--recursive", "braid://sales/main/")


class DeltaRepository:
    """A repository with one Delta table, whose merges combine changes."""

    def __init__(self, braid, spark, name):
        self.braid, self.spark, self.name = braid, spark, name
        braid.run("repo", "create", name)
        braid.run("repo", "options", name, "--tables", "combine")

    def at(self, ref):
        return f"braid://{self.name}/{ref}"

    def uri(self, ref):
        return f"{self.braid.uri}/{self.name}/{ref}/t"

    def branch(self, name):
        self.braid.run("branch", "create", self.at(name))

    def commit(self, branch, *statements):
        """Runs statements in which `{t}` is the table, and returns the new commit."""
        for statement in statements:
            self.spark.sql(statement.format(t=f"delta.`{self.uri(branch)}`")).collect()
        return json.loads(self.braid.run("commit", self.at(branch), "-m", "Write", "-o", "json"))["id"]

    def merge(self, source, branch="main"):
        self.braid.run("merge", self.at(source), branch)

    def read(self, ref="main"):
        return sorted(row.id for row in self.spark.read.format("delta").load(self.uri(ref)).collect())

    def read_from_checkpoint(self):
        """Reads a copy of `main` whose log has nothing before its last checkpoint."""
        self.branch("cleaned")
        log = [name for name in names(self.spark, f"{self.uri('cleaned')}/_delta_log") if name[0].isdigit()]
        last = max(name for name in log if name.endswith(".checkpoint.parquet"))
        for name in log[: log.index(last)]:
            self.braid.run("rm", self.at(f"cleaned/t/_delta_log/{name}"))
        return self.read("cleaned")


def test_a_delta_stream_sees_each_row_once_while_jobs_and_upkeep_are_merged(braid, spark):
    lake, upkeep = DeltaRepository(braid, spark, "streamed"), ("OPTIMIZE {t}", "VACUUM {t} RETAIN 0 HOURS")
    lake.commit("main", "CREATE TABLE {t} USING delta TBLPROPERTIES (delta.checkpointInterval = 4) AS SELECT 0 AS id")
    for n in range(1, 6):
        lake.branch(f"job-{n}")
        lake.commit(f"job-{n}", f"INSERT INTO {{t}} VALUES ({n})")
    source = spark.readStream.format("delta").load(lake.uri("main"))
    stream = source.writeStream.format("memory").queryName("seen").start()

    def land(n):
        if n % 2 == 0:
            lake.merge("main", f"job-{n}")
        lake.merge(f"job-{n}")
        stream.processAllAvailable()
        assert sorted(row.id for row in spark.table("seen").collect()) == list(range(n + 1))

    try:
        land(1)
        lake.commit("main", *upkeep)
        land(2)
        lake.branch("upkeep")
        lake.commit("upkeep", *upkeep)
        land(3)
        lake.merge("upkeep")
        land(4)
        land(5)
    finally:
        stream.stop()
    assert lake.read_from_checkpoint() == list(range(6))
    assert sum(name.endswith(".parquet") for name in names(spark, lake.uri("main"))) == 4


def test_deletion_vectors_are_reverted_merged_and_checkpointed(braid, spark):
    lake = DeltaRepository(braid, spark, "vectors")
    properties = "delta.enableDeletionVectors = true, delta.checkpointInterval = 5"
    create = f"CREATE TABLE {{t}} USING delta PARTITIONED BY (day) TBLPROPERTIES ({properties})"
    lake.commit("main", f"{create} AS SELECT id, 1 AS day FROM range(0, 4, 1, 1)", "DELETE FROM {t} WHERE id = 0")
    braid.run("revert", lake.at("main"), lake.commit("main", "DELETE FROM {t} WHERE id = 1"))
    assert lake.read() == [1, 2, 3]

    lake.branch("job")
    lake.commit("job", "DELETE FROM {t} WHERE day = 1 AND id = 2")
    lake.commit("main", "INSERT INTO {t} VALUES (10, 2)")
    # This is version 5, so the only checkpoint is Braid's.
    lake.merge("job")
    assert lake.read() == lake.read_from_checkpoint() == [1, 3, 10]
