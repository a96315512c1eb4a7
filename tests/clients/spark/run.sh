#!/usr/bin/env bash
# Runs table formats and engines against servers that it starts: PySpark with Hadoop's S3A, Delta Lake, Iceberg and DuckDB, all as
# they are published. Needs Python 3.10 or newer, Java 17 and Maven; installs nothing but into CACHE, about 1 GB. The program under
# test is BRAID, or is built. SPARK=4.0 takes another version of Spark than 3.5.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

version() { basename "$(ls "$venv"/lib/python3*/site-packages/pyspark/jars/"$1"-[0-9]*.jar)" .jar | sed "s/^$1-//"; }

fetch_jars() {
    echo "$pom" >"$1/pom.xml"
    maven --file "$1/pom.xml" dependency:copy-dependencies -DoutputDirectory="$1/jars"
}

require_tools java mvn
use_binary BRAID braid
use_python spark "$here/requirements.txt" "pyspark==${SPARK:-3.5}.*"

# Hadoop's S3A in the version that belongs to this Spark, with the AWS SDK that it names.
scala=$(version scala-library | cut -d. -f1,2)
pom=$(sed -e "s/HADOOP/$(version hadoop-client-api)/" -e "s/SCALA/$scala/" -e "s/SPARK/$(version "spark-core_$scala")/" "$here/pom.xml")
JARS=$(install_once spark-jars "$pom" fetch_jars)/jars
# Spark must not open ports to others.
export JARS SPARK_LOCAL_IP=127.0.0.1
PYTHONPATH+=:$here/../s3
run_pytest "$here" "$@"
