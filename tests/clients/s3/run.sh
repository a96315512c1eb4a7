#!/usr/bin/env bash
# Runs the S3 API's tests with clients as they are published: boto3, awscli, s3cmd, s3fs, pyarrow and DuckDB from PyPI,
# and rclone. Needs Python 3.10 or newer, and rclone or apt; installs nothing but into CACHE. The program under test is
# BRAID, or is built. MIB and FILES make a smaller run; LARGE_MIB=5120 moves five GiB by each API, for which the temporary
# folder must have room.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

unpack_rclone() {
    cd "$1"
    apt-get download -qq rclone
    dpkg -x rclone_*.deb .
}

use_binary BRAID braid
use_python s3 "$here/requirements.txt"
PATH=$venv/bin:$PATH
if ! command -v rclone >/dev/null && apt-cache show rclone >/dev/null 2>&1; then
    PATH+=:$(install_once rclone apt unpack_rclone)/usr/bin
fi
has_tool rclone || true
run_pytest "$here" "$@"
