#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: runs Spark 3.5 and Iceberg, as they are published, against the catalog of a server that it starts.
# Needs the same as ../run.sh.
set -euo pipefail
suite=$(cd "$(dirname "$0")" && pwd)
. "$suite/../../hadoop/jars.sh"

# Spark is the one of Hadoop's tests.
here=$hadoop/spark
cache=${CACHE:-$envs/hadoop-spark}
# shellcheck source=/dev/null
. "$here/../../prepare.sh"
SPARK_JARS=$(jars "$suite/pom.xml")
export SPARK_JARS
exec "$cache/venv/bin/python" -m pytest -q -p no:cacheprovider --tb=short --confcutdir "$suite/.." "$suite" "$@"
