#!/usr/bin/env bash
# Runs the tests of rights, sign-in and TLS with the command line, lakeFS's SDK, boto3 and npm's oidc-provider. Needs Python, and
# Node.js for OIDC. Installs only into CACHE. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

use_binary BRAID braid
use_python access "$here/requirements.txt"
if has_tool npm; then use_oidc_provider; fi
run_pytest "$here" "$@"
