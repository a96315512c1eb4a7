#!/usr/bin/env bash
# Compares proto/ with the last release. The rules are in proto/buf.yaml.
set -euo pipefail
cd "$(dirname "$0")/../../.."
source tests/repository/lint/common.sh

has buf || exit 0
release=$(read_last_release)
has_release "$release" || exit 0
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

git archive "$release:proto" | tar -x -C "$work"
buf breaking proto --against "$work" || { echo "proto/ breaks clients of ${release:0:7}." >&2; exit 1; }
