#!/usr/bin/env bash
# Runs the tests of the TiKV mock's users on the cluster at PD=HOST:PORT[?SETTINGS], once for each value in BATCH_COMMANDS.
set -euo pipefail
cd "$(dirname "$0")/../../.."

separator='?'
[[ $PD != *\?* ]] || separator='&'
BRAID_TEST_RUN=$(date +%s)
export BRAID_TEST_RUN

for switch in ${BATCH_COMMANDS:-off on}; do
  export BRAID_TEST_PD="$PD${separator}batch-commands=$switch"
  echo "Testing tikv://$BRAID_TEST_PD"
  tools/cargo test --workspace --lib -- --include-ignored tikv::tests::conformance:: tikv::tests::transfers::
  # These take no other setting.
  BRAID_TEST_PD="${PD%%\?*}?batch-commands=$switch" tools/test --crate tikv -- tests::splits:: tests::misplaced_keys:: follows_the_clock
  BRAID_TEST_KV=tikv tests/harness/catalog-tests
  tools/cargo test --workspace --test all -- process::backups:: process::cluster:: process::demo_on_nodes:: process::workers::
  tools/cargo test --workspace --lib -- --ignored keys_of_this_run_are_removed
done
