#!/usr/bin/env bash
# torch.sh [PYTEST OPTION…]: tests the data set in PyTorch's loader, with the program in BRAID.
# Installs a PyTorch for the CPU into CACHE by micromamba, which takes 1 GB.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"
cache=${CACHE:-$envs/python-torch}
export BRAID=${BRAID:-${CARGO_TARGET_DIR:-$checkout/target}/debug/braid}

if [ ! -e "$cache/ready" ]; then
  command -v micromamba >/dev/null || { echo "there is no micromamba: install it" >&2; exit 1; }
  rm -rf "$cache"
  micromamba create --yes --quiet --prefix "$cache" --override-channels --channel conda-forge \
    python=3.11 pytorch-cpu 'libblas=*=*openblas' pip
  "$cache/bin/pip" install --quiet --disable-pip-version-check --root-user-action ignore awscrt grpcio protobuf pytest
  touch "$cache/ready"
fi
exec "$cache/bin/python" -m pytest -q -p no:cacheprovider --tb=short "$here/test_torch.py" "$@"
