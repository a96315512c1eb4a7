#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: tests the Python package against servers that it starts. Needs Linux and Python 3.10 to 3.13.
# The program under test is BRAID, or is built. The test of the data cache also needs TiKV's protocol server:
# TIKV_TEST_SERVER, or it is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"

require_tools openssl
use_binary BRAID braid
use_binary TIKV_TEST_SERVER tikv-test-server
use_python python "$here/requirements.txt"
export MYPY_CACHE_DIR=$venv/mypy HF_HOME=$venv/huggingface
run_pytest "$here" --ignore "$here/test_torch.py" "$@"
