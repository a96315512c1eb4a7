#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: runs Spark 3.5 and Iceberg, as they are published, against the catalog of a server that it starts.
# Needs the same as ../run.sh.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../hadoop/jars.sh"

use_binary BRAID braid
use_python hadoop-spark "$hadoop/spark/requirements.txt"
SPARK_JARS=$(jars "$here/pom.xml")
export SPARK_JARS
run_pytest --confcutdir "$here/.." "$here" "$@"
