#!/usr/bin/env bash
# Runs ESLint on JavaScript. TypeScript checks the types of the scripts of the web pages. Other source is refused.
set -euo pipefail
cd "$(dirname "$0")/../../.."
source tests/repository/lint/common.sh
source tests/harness/suite.sh

find_scripts javascript
[ ${#scripts[@]} -gt 0 ] || exit 0
if printf '%s\n' "${scripts[@]}" | grep -v -e '^tests/.*js$' -e '^services/pages/assets/.*js$' >&2; then
  echo "No type checker checks these files. Set one up, and run it in tests/repository/lint/javascript.sh." >&2
  exit 1
fi

has npm "install Node.js" || exit 0
packages=(eslint@10.17.0 @eslint/js@10.0.1 globals@17.16.0 typescript@7.1.2)
install_eslint() {
  npm_install "$1" "${packages[@]}"
  cp tests/repository/lint/eslint.config.mjs "$1"
}
prefix=$(install_once eslint "${packages[*]} $(cat tests/repository/lint/eslint.config.mjs)" install_eslint)
"$prefix/node_modules/.bin/eslint" --config "$prefix/eslint.config.mjs" --max-warnings 0 -- "${scripts[@]}"
mapfile -t sources < <(printf '%s\n' "${scripts[@]}" | grep '^services/')
[ ${#sources[@]} -eq 0 ] ||
  "$prefix/node_modules/.bin/tsc" --allowJs --checkJs --strict --noEmit --moduleDetection force --target es2023 "${sources[@]}"
