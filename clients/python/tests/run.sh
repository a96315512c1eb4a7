#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: tests the Python package against servers that it starts. Needs Linux and Python 3.10 to 3.13.
# The program under test is BRAID, or is built. The test of the data cache also needs TiKV's protocol server:
# TIKV_TEST_SERVER, or the one that was built beside the program.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"
cache=${CACHE:-$envs/python}

# shellcheck source=/dev/null
. "$checkout/tests/clients/prepare.sh"
export TIKV_TEST_SERVER=${TIKV_TEST_SERVER:-$(dirname "$BRAID")/examples/tikv-test-server}
export MYPY_CACHE_DIR=$cache/mypy HF_HOME=$cache/huggingface
exec "$cache/venv/bin/python" -m pytest -q -rs -p no:cacheprovider --tb=short "$here" --ignore "$here/test_torch.py" "$@"
