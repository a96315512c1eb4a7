#!/usr/bin/env bash
# Reads `braid mount` with find, tar, rsync and sha256sum. Needs Linux with /dev/fuse, Python, rsync and fuse3. Installs only into
# CACHE. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

[ -w /dev/fuse ] || { skip_tests "/dev/fuse is missing"; exit 0; }
require_tools fusermount3 rsync
use_binary BRAID braid
use_python mount "$here/requirements.txt"
run_pytest "$here" "$@"
