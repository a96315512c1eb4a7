#!/usr/bin/env bash
# Uses the web pages in Chromium. Needs Node.js, and CHROMIUM or `chromium`. Installs only into CACHE. The program under test is
# BRAID, or is built. With PICTURES=DIR, it saves each page there in both themes and at both widths. Arguments name test files.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cache=${CACHE:-$HOME/.cache/braid-clients/pages}
packages=(playwright-core@1.66.1 axe-core@4.14.1 hyparquet-writer@0.17.0 fflate@0.8.4 oidc-provider@9.16.1)

if [ -z "${BRAID:-}" ]; then
  cargo build --manifest-path "$here/../../Cargo.toml" -p braid
  BRAID=${CARGO_TARGET_DIR:-$here/../../target}/debug/braid
fi
CHROMIUM=${CHROMIUM:-$(command -v chromium)} || { echo "Chromium is missing: install it, or set CHROMIUM." >&2; exit 1; }
export BRAID CHROMIUM

prefix=$cache/$(cksum <<<"${packages[*]}" | cut -d ' ' -f 1)
[ -e "$prefix/provider.mjs" ] || npm install --silent --ignore-scripts --prefix "$prefix" "${packages[@]}"
# Node.js finds packages only from the folder of a module.
rm -f "$prefix"/*.test.mjs
cp "$here"/*.mjs "$here/../clients/access/provider.mjs" "$prefix"
cd "$prefix"
[ $# -gt 0 ] || set -- ./*.test.mjs
exec node --test --test-concurrency=1 --test-reporter=spec "$@"
