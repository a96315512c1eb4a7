#!/usr/bin/env bash
# Compares the API of braid-client with the last release. It compiles, so `make lint` leaves it out.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/lint/common.sh

has cargo-semver-checks "run cargo install --locked cargo-semver-checks@0.51.0" || exit 0
release=$(releases | tail -n 1)
has_release "$release" || exit 0

# The tool does not follow re-exports into other crates, so the two that the client re-exports are named too.
# A minor release may add and deprecate, whatever the version numbers are.
cargo semver-checks --baseline-rev "$release" --release-type minor --default-features \
  --package braid-client --package braid-wire --package braid-types
