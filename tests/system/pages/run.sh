#!/usr/bin/env bash
# Uses the web pages in Chromium, or with BROWSER=firefox in Firefox. Needs Node.js, nginx, jar, unzip, and CHROMIUM or `chromium`, or
# FIREFOX or `firefox-esr`. Installs only into CACHE. The program under test is BRAID, or is built. With PICTURES=DIR, it saves each page
# there in both themes and at both widths. Arguments name test files.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

packages=(axe-core@4.14.2 hyparquet-writer@0.17.0 fflate@0.8.4)

require_tools nginx node npm python3 jar unzip
# Desktops set BROWSER too, to other values.
if [ "${BROWSER:-}" = firefox ]; then
  FIREFOX=${FIREFOX:-$(command -v firefox-esr || command -v firefox)} || { echo "Firefox is missing: install it, or set FIREFOX." >&2; exit 1; }
  # Later releases begin each session with a command that Firefox 153 lacks, emulation.setMediaFeaturesOverride.
  packages=(playwright-core@1.64.1 "${packages[@]}")
else
  CHROMIUM=${CHROMIUM:-$(command -v chromium)} || { echo "Chromium is missing: install it, or set CHROMIUM." >&2; exit 1; }
  CHROMIUM_SHELL=${CHROMIUM_SHELL-$(command -v chromium-headless-shell || true)}
  packages=(playwright-core@1.66.1 "${packages[@]}")
fi
export BROWSER CHROMIUM CHROMIUM_SHELL FIREFOX WITH_SERVERS=$checkout/tests/harness/with-servers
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
