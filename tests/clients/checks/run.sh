#!/usr/bin/env bash
# Runs the tests of required checks and hooks. Needs Python, and Go to compare with lakeFS's server and to use lakectl. Installs only
# into CACHE. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

use_binary BRAID braid
use_python checks "$here/requirements.txt"
if has_tool go; then
  LAKEFS=$("$here/../build.sh" lakefs)
  LAKECTL=$("$here/../build.sh" lakectl)
  export LAKEFS LAKECTL
fi
PYTHONPATH+=:$here/../access
run_pytest "$here" "$@"
