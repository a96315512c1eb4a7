#!/usr/bin/env bash
# Refuses JavaScript and TypeScript, for which no linter is set up.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/lint/common.sh

find_scripts javascript
[ ${#scripts[@]} -gt 0 ] || exit 0
printf '%s\n' "${scripts[@]}" >&2
echo "No linter checks these files. Set up ESLint and a type checker, and run them in tests/lint/javascript.sh." >&2
exit 1
