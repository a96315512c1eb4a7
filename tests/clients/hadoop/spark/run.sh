#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: runs Spark 3.5 and Delta Lake, as they are published, over WebHDFS against a server that it starts.
# Needs and takes the same as ../run.sh.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../jars.sh"

use_binary BRAID braid
use_python hadoop-spark "$here/requirements.txt"
SPARK_JARS=$(jars "$here/pom.xml" delta)
if [ "${SERVER:-}" = hdfs ]; then HADOOP_CLASSES=$(test_classes); fi
export SPARK_JARS HADOOP_CLASSES
run_pytest --confcutdir "$hadoop" "$here" "$@"
