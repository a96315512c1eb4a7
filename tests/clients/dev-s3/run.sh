#!/usr/bin/env bash
# Has boto3 and awscli, as they are published, use directory buckets of `braid dev-s3`. Needs Python 3.10 or newer; installs
# nothing but into CACHE. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

use_binary BRAID braid
use_python dev-s3 "$here/requirements.txt"
PATH=$venv/bin:$PATH
run_pytest "$here" "$@"
