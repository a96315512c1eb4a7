#!/usr/bin/env bash
# run.sh [PYTEST OPTION…]: runs published clients through nginx, which has another name and port than the server behind it.
# Needs Python 3.10 or newer and nginx. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/harness/suite.sh
. "$here/../../harness/suite.sh"

PATH+=:/usr/sbin
require_tools nginx
use_binary BRAID braid
use_python proxy "$here/requirements.txt"
run_pytest "$here" "$@"
