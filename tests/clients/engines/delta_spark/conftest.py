"""One session of Spark for all tests."""

import os

import pytest
from sparks import spark_session


@pytest.fixture(scope="session")
def spark(server):
    os.environ["HADOOP_TOKEN"] = server.run("token", "hadoop", "--gateway", server.url, "--lifetime", "2h").strip()
    settings = {
        # These come after Spark's own jars, whose libraries are newer.
        "spark.jars": os.environ["SPARK_JARS"].replace(":", ","),
        "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.databricks.delta.snapshotPartitions": "1",
    }
    with spark_session(server.cluster.folder, settings) as session:
        yield session
