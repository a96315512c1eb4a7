#!/usr/bin/env bash
# Builds the manual into target/site. Fails on a broken link or anchor, and on a page that neither docs/README.md nor
# docs/internals/README.md lists.
# Also fails if the unreleased section of the changelog lacks a heading.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/harness/suite.sh

python3 tests/repository/docs/test_changelog.py --quiet
tests/repository/docs/changelog.py
use_python docs

# An incremental build would not check the links of unchanged pages.
rm -rf target/site
"$venv/bin/sphinx-build" --quiet --fail-on-warning --nitpicky --conf-dir tests/repository/docs . target/site
rm -r target/site/.doctrees
echo "The manual is at target/site/index.html"
