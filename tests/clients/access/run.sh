#!/usr/bin/env bash
# Runs the tests of rights, sign-in and TLS with the command line, lakeFS's SDK, boto3 and npm's oidc-provider. Needs Python, and
# Node.js for OIDC. Installs only into CACHE. The program under test is BRAID, or is built.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cache=${CACHE:-$HOME/.cache/braid-clients/access}

# shellcheck source=/dev/null
. "$here/../prepare.sh"
if command -v npm >/dev/null; then
  version=9.16.1
  export OIDC_PROVIDER=$cache/oidc-provider-$version/provider.mjs
  [ -e "$OIDC_PROVIDER" ] || npm install --silent --ignore-scripts --prefix "${OIDC_PROVIDER%/*}" oidc-provider@$version
  cp "$here/provider.mjs" "$OIDC_PROVIDER"
fi
exec "$cache/venv/bin/python" -m pytest -q -rs -p no:cacheprovider "$here" "$@"
