#!/usr/bin/env bash
# Uses the web pages in Chromium. Needs Node.js, nginx, and CHROMIUM or `chromium`. Installs only into CACHE. The program under test is
# BRAID, or is built. With PICTURES=DIR, it saves each page there in both themes and at both widths. Arguments name test files.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

packages=(playwright-core@1.66.1 axe-core@4.14.2 hyparquet-writer@0.17.0 fflate@0.8.4)

require_tools nginx node npm python3
CHROMIUM=${CHROMIUM:-$(command -v chromium)} || { echo "Chromium is missing: install it, or set CHROMIUM." >&2; exit 1; }
export CHROMIUM WITH_SERVERS=$checkout/tests/harness/with-servers
use_binary BRAID braid
use_oidc_provider
prefix=$(install_once pages "${packages[*]}" npm_install "${packages[@]}")

# Node.js finds packages only from the folder of a module.
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
ln -s "$prefix/node_modules" "$work"
cp "$here"/*.mjs "$work"
[ -z "${PICTURES:-}" ] || PICTURES=$(realpath -m "$PICTURES")
cd "$work"
[ $# -gt 0 ] || set -- ./*.test.mjs
node --test --test-concurrency=1 --test-reporter=spec "$@"
