#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: runs Hadoop's contract suites, `hadoop fs`, fsspec and `hdfs` over WebHDFS, against servers that it starts.
# Needs Python 3.10 or newer, a JDK 17, Maven and OpenSSL 3. The program under test is BRAID, or is built, as is TIKV_TEST_SERVER.
#   -k NAME      chooses tests, such as `-k 'contract and Seek'` or `-k rename`
#   METHOD=NAME  runs only this test of the chosen contract suites
#   SERVER=hdfs  runs the tests against a real HDFS, which checks the tests themselves
#   KEEP=1       keeps the logs. They are also kept after a failure.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/jars.sh"

require_tools openssl
use_binary BRAID braid
use_binary TIKV_TEST_SERVER tikv-test-server
use_python hadoop "$here/requirements.txt"
HADOOP_CLASSES=$(test_classes)
export HADOOP_CLASSES
run_pytest "$here" --ignore "$here/spark" "$@"
