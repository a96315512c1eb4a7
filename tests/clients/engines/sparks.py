"""Spark in this process, with settings for tiny tables."""

import platform
from contextlib import contextmanager
from importlib.resources import files
from pathlib import Path
from zipfile import ZipFile

from pyspark.sql import SparkSession

JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m -XX:+UseSerialGC"
SETTINGS = {
    "spark.driver.memory": "2g",
    "spark.sql.adaptive.enabled": "false",
    "spark.sql.codegen.wholeStage": "false",
    "spark.sql.shuffle.partitions": "1",
    "spark.sql.sources.parallelPartitionDiscovery.parallelism": "1",
    "spark.ui.enabled": "false",
    "spark.ui.showConsoleProgress": "false",
}


def unpack_snappy(folder):
    """Returns the folder of Snappy's library for glibc. By itself it takes that for musl, if musl is installed."""
    (jar,) = (files("pyspark") / "jars").glob("snappy-java-*.jar")
    with ZipFile(jar) as archive:
        library = archive.extract(f"org/xerial/snappy/native/Linux/{platform.machine()}/libsnappyjava.so", folder)
    return Path(library).parent


@contextmanager
def spark_session(folder, settings):
    own = {
        "spark.driver.extraJavaOptions": f"{JAVA_OPTIONS} -Dorg.xerial.snappy.lib.path={unpack_snappy(folder)}",
        "spark.sql.warehouse.dir": str(folder / "warehouse"),
    }
    session = SparkSession.builder.master("local[1]").config(map=SETTINGS | own | settings).getOrCreate()
    try:
        yield session
    finally:
        session.stop()
