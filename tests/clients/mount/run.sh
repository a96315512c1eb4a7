#!/usr/bin/env bash
# Reads `braid mount` with find, tar, rsync and sha256sum. Needs Linux with /dev/fuse, Python, rsync and fuse3. Installs only into
# CACHE. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cache=${CACHE:-$HOME/.cache/braid-clients/mount}

# shellcheck source=/dev/null
. "$here/../prepare.sh"
PYTHONDONTWRITEBYTECODE=1 exec "$cache/venv/bin/python" -m pytest -q -rs -p no:cacheprovider "$here" "$@"
