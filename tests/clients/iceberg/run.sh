#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: runs Iceberg's tests for catalogs, pyiceberg, DuckDB and deltalake against servers that it starts.
# Needs Python 3.10 or newer, a JDK 17 and Maven. The program under test is BRAID, or is built.
#   -k NAME                 chooses tests, such as `-k model`
#   METHOD=NAME             runs only this one of Iceberg's tests
#   SEEDS=2 FIRST_SEED=0    runs of the model for each format
#   STEPS=60                steps of each run
#   TIKV_TEST_SERVER=FILE   TiKV's protocol server, which is otherwise built
#   KEEP=1                  keeps the logs. They are also kept after a failure.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../hadoop/jars.sh"

use_binary BRAID braid
use_binary TIKV_TEST_SERVER tikv-test-server
use_python iceberg "$here/requirements.txt"
path=$(jars "$here/pom.xml")
ICEBERG_CLASSES=$(compile iceberg "$path" "$here"/java/*.java)
export ICEBERG_CLASSES
run_pytest "$here" --ignore "$here/spark" "$@"
