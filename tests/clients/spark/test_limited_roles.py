"""A writer of one folder, by S3A."""

from harness import Key
from pyspark.sql import SparkSession
from servers import Lake


def test_a_job_of_a_limited_writer_writes_and_reads_its_folder(lake: Lake, spark: SparkSession) -> None:
    lake.braid("repo", "create", "teams")
    lake.braid("user", "create", "ml", "--role", "none")
    lake.braid("grant", "writer", "--user", "ml", "--repo", "teams", "--path", "teams/ml/")
    key = Key.printed_in(lake.braid("user", "key", "create", "ml"))
    settings = spark.sparkContext._jsc.hadoopConfiguration()
    settings.set("fs.s3a.bucket.teams.access.key", key.id)
    settings.set("fs.s3a.bucket.teams.secret.key", key.secret)
    for folder in ["s3a://teams/main/teams/ml/out", "s3a://teams/main/teams/ml"]:
        spark.range(3).coalesce(1).write.mode("overwrite").parquet(folder)
        assert spark.read.parquet(folder).count() == 3
