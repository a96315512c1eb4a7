# shellcheck shell=bash
# What the scripts that run the package from its sources share.

# shellcheck source=tests/harness/suite.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../../tests/harness/suite.sh"
PYTHONPATH=$checkout/clients/python/src:$PYTHONPATH
export HF_HUB_OFFLINE=1
