#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: runs Iceberg's tests for catalogs, pyiceberg, DuckDB and deltalake against servers that it starts.
# Needs Python 3.10 or newer, a JDK 17 and Maven. The program under test is BRAID, or is built.
#   -k NAME                 chooses tests, such as `-k model`
#   METHOD=NAME             runs only this one of Iceberg's tests
#   SEEDS=2 FIRST_SEED=0    runs of the model for each format
#   STEPS=40                steps of each run
#   TIKV_TEST_SERVER=FILE   adds the test of two gateways
#   KEEP=1                  keeps the logs. They are also kept after a failure.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../hadoop/jars.sh"
cache=${CACHE:-$envs/iceberg}

# shellcheck source=/dev/null
. "$here/../prepare.sh"
path=$(jars "$here/pom.xml")
ICEBERG_CLASSES=$(compile iceberg "$path" "$here"/java/*.java)
export ICEBERG_CLASSES
exec "$cache/venv/bin/python" -m pytest -q -p no:cacheprovider --tb=short "$here" --ignore "$here/spark" "$@"
