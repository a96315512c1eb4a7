# shellcheck shell=bash disable=SC2034
# What the scripts that run the package from its sources share.

package_folder=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
checkout=$(cd "$package_folder/../.." && pwd)
envs=${BRAID_CLIENT_ENVS:-${CARGO_TARGET_DIR:-$checkout/target}/client-envs}

export PYTHONPATH=$package_folder/src:$checkout/benches/cluster PYTHONDONTWRITEBYTECODE=1
export AWS_EC2_METADATA_DISABLED=true HF_HUB_OFFLINE=1
