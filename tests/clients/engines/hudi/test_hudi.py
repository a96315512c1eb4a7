"""Hudi's tables in merges, reverts and cherry-picks. Spark writes and reads them by S3A."""

import os

import pytest
from sparks import spark_session
from whole_tables import FOLDER, WholeTable

OPTIONS = {
    "hoodie.table.name": FOLDER,
    "hoodie.datasource.write.recordkey.field": "key",
    "hoodie.datasource.write.partitionpath.field": "day",
    # Spark must not open ports to others.
    "hoodie.embed.timeline.server": "false",
}


class Hudi:
    """All rows are in one file group, which each write replaces by a file of a new name."""

    def __init__(self, lake, spark):
        self.lake, self.spark = lake, spark

    def uri(self, ref):
        return f"s3a://{self.lake.name}/{ref}/{FOLDER}"

    def create(self, branch, rows):
        self.upsert(branch, rows)

    def upsert(self, branch, rows):
        values = ", ".join(f"({key}, '{text}', 'mon')" for key, text in rows.items())
        data = self.spark.sql(f"SELECT * FROM VALUES {values} AS rows (key, text, day)")
        data.write.format("hudi").options(**OPTIONS).mode("append").save(self.uri(branch))

    def maintain(self, branch):
        """Hudi names its files by the time, so they differ already."""

    def read(self, ref):
        rows = self.spark.read.format("hudi").load(self.uri(ref)).select("key", "text").collect()
        assert len(dict(rows)) == len(rows)
        return dict(rows)


@pytest.fixture(scope="module")
def engine(server):
    settings = {
        "spark.driver.extraClassPath": os.environ["SPARK_JARS"],
        "spark.serializer": "org.apache.spark.serializer.KryoSerializer",
        "spark.sql.extensions": "org.apache.spark.sql.hudi.HoodieSparkSessionExtension",
        "spark.hadoop.fs.s3a.endpoint": server.url,
        "spark.hadoop.fs.s3a.path.style.access": "true",
        "spark.hadoop.fs.s3a.access.key": server.key.id,
        "spark.hadoop.fs.s3a.secret.key": server.key.secret,
    }
    with spark_session(server.cluster.folder, settings) as spark:
        yield Hudi(server.create_repository("hudi"), spark)


class TestHudi(WholeTable):
    pass
