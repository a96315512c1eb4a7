#!/usr/bin/env bash
# Runs the tests of required checks and hooks. Needs Python, and Go to compare with lakeFS's server and to use lakectl. Installs only
# into CACHE. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cache=${CACHE:-$HOME/.cache/braid-clients/checks}

# shellcheck source=/dev/null
. "$here/../prepare.sh"
if command -v go >/dev/null; then
  LAKEFS=$("$here/../build.sh" lakefs) LAKECTL=$("$here/../build.sh" lakectl)
  export LAKEFS LAKECTL
fi
export PYTHONPATH=$here/../access PYTHONDONTWRITEBYTECODE=1
exec "$cache/venv/bin/python" -m pytest -q -rs -p no:cacheprovider "$here" "$@"
