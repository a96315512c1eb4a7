#!/usr/bin/env bash
# Runs lakeFS's own clients against a started server: tests/clients/run.sh [PYTEST OPTION…]
# Needs Python with venv and pip, and the `braid` binary: BRAID, or it is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../harness/suite.sh"

use_binary BRAID braid

# Each version of the generated client in an environment of its own.
for sdk in ${LAKEFS_SDKS:-1.86.0 1.88.0}; do
    use_python lakefs-sdk "$here/lakefs/requirements.txt" "lakefs-sdk==$sdk"
    echo "== lakefs 0.16.0 with lakefs-sdk $sdk"
    run_pytest "$here/lakefs" "$@"
done

# What makes requests from the description wants other versions of libraries than the clients do.
use_python schemathesis "$here/lakefs/requirements-schemathesis.txt"
echo "== schemathesis"
run_pytest "$here/lakefs/test_description.py" "$@"
