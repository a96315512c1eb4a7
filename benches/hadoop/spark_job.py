"""spark_job.py TASKS PARTITIONS SIDE=ROOT…: writes a table on each side, after a small one as warm-up.

Prints `begin SIDE`, Spark's log of the write, and `end MILLISECONDS`. SETTINGS holds Hadoop's, as NAME=VALUE….
"""

import os
import sys
import time
from pathlib import Path

from pyspark.sql import SparkSession
from pyspark.sql.functions import col

ROWS_A_FILE = 100
CLASSIC = {
    "spark.sql.sources.commitProtocolClass": (
        "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol"
    ),
    "spark.sql.parquet.output.committer.class": "org.apache.parquet.hadoop.ParquetOutputCommitter",
    "fs.s3a.committer.name": "file",
}
MAGIC = {
    "spark.sql.sources.commitProtocolClass": "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol",
    "spark.sql.parquet.output.committer.class": "org.apache.spark.internal.io.cloud.BindingParquetOutputCommitter",
    "fs.s3a.committer.name": "magic",
}


def start() -> SparkSession:
    log = Path(__file__).with_name("log4j2.properties").resolve().as_uri()
    settings = {
        "spark.driver.extraClassPath": os.environ["SPARK_JARS"],
        "spark.driver.extraJavaOptions": f"-Dlog4j2.configurationFile={log}",
        "spark.ui.enabled": "false",
    }
    for pair in os.environ["SETTINGS"].split():
        name, value = pair.split("=", 1)
        settings[f"spark.hadoop.{name}"] = value
    # Tasks mostly wait for S3.
    return SparkSession.builder.master("local[8]").config(map=settings).getOrCreate()


def write(spark: SparkSession, table: str, tasks: int, partitions: int) -> None:
    rows = spark.range(tasks * partitions * ROWS_A_FILE, numPartitions=tasks)
    rows.withColumn("day", col("id") % partitions).write.partitionBy("day").parquet(table)


def main() -> None:
    tasks, partitions = int(sys.argv[1]), int(sys.argv[2])
    context = start()
    for pair in sys.argv[3:]:
        side, root = pair.split("=", 1)
        spark = context.newSession()
        for name, value in (MAGIC if side == "s3a_magic" else CLASSIC).items():
            spark.conf.set(name, value)
        write(spark, f"{root}/{side}-warm", 2, 2)
        print(f"begin {side}", flush=True)
        started = time.monotonic()
        write(spark, f"{root}/{side}", tasks, partitions)
        print(f"end {(time.monotonic() - started) * 1000:.0f}", flush=True)
        if (found := len(spark.read.parquet(f"{root}/{side}").inputFiles())) != tasks * partitions:
            sys.exit(f"{side} has {found} of {tasks * partitions} files")
    context.stop()


if __name__ == "__main__":
    main()
