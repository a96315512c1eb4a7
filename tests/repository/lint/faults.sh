#!/usr/bin/env bash
# Puts one fault at a time into a copy of the checkout. The check for it must fail, and name it.
set -euo pipefail
cd "$(dirname "$0")/../../.."
source tests/repository/lint/common.sh

for tool in actionlint buf cargo-deny npm "python$(<.python-version)" ruff shellcheck; do has "$tool" || exit 0; done
release=$(read_last_release)
has_release "$release" || exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git clone --quiet --shared --no-checkout . "$work/copy"
files | tar --create --null --ignore-failed-read --files-from - | tar --extract --directory "$work/copy"
cd "$work/copy"
git add --all

status=0
# expect passes|fails CHECK TEXT: runs the check, looks for the text in what it says, and undoes the fault.
expect() {
  local said result=passes
  said=$(tests/repository/lint/run.sh "$2" 2>&1) || result=fails
  if [ $result = "$1" ] && grep -qF -- "$3" <<<"$said"; then
    echo "ok: $2 $1: $3"
  else
    printf '%s\n' "FAILED: expected that $2 $1 with '$3'. It $result with:" "$said"
    status=1
  fi
  git checkout --quiet -- .
  git clean --quiet --force -d
}

sed -i 's/string version = 1;/string version = 99;/' proto/braid/v1/server.proto
expect fails proto "breaks clients of ${release:0:7}"
rm proto/braid/v1/erasure.proto
expect fails proto "breaks clients of ${release:0:7}"
sed -i 's/^option java_package = "/&other./' proto/braid/v1/server.proto
expect fails proto java_package
echo 'message Added {}' >>proto/braid/v1/server.proto
expect passes proto 'lint: proto'
echo 0123456789012345678901234567890123456789 >>tests/compatibility/releases.txt
expect fails proto 'not in the history'

sed -i 's/^license.workspace = true/license = "GPL-3.0-only"/' crates/core/types/Cargo.toml
expect fails dependencies 'error[rejected]'
sed -i '/"syn@2"/d' deny.toml
expect fails dependencies 'error[duplicate]'
sed -i 's/"openssl-sys"/"ring"/' deny.toml
expect fails dependencies 'error[banned]'
sed -i 's/^\[sources\]/&\nallow-registry = []/' deny.toml
expect fails dependencies 'error[source-not-allowed]'

echo 'new = ["pytest"]' >>tests/pyproject.toml
expect fails python 'python.lock is stale'
echo 'import os' >tests/test_new.py
expect fails python F401
printf '#!/usr/bin/env python3\nCOUNT: int = "one"\n' >deploy/new
expect fails python '[assignment]'
printf 'def untyped(value):\n    return value\n' >deploy/new.py
expect fails python '[no-untyped-def]'
printf 'def untyped(value):\n    return value\n' >tests/new.py
expect passes python 'lint: python'

printf '#!/bin/sh\ncd folder\n' >'new script.sh'
expect fails shell SC2164
printf '#!/usr/bin/env bash\ncd folder\n' >deploy/new
expect fails shell SC2164
printf '#!/bin/sh\ncd folder\n' >deploy/compose/start
expect passes shell 'lint: shell'

echo 'let a;' >new.js
expect fails javascript 'type checker'
echo 'let a;' >tests/new.js
expect fails javascript no-unused-vars

sed -i 's/runs-on:/run-on:/' .github/workflows/checks.yaml
expect fails workflows '"runs-on" section is missing'

exit $status
