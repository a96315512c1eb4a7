#!/usr/bin/env bash
# torch.sh [PYTEST OPTION…]: tests the data set in PyTorch's loader. The binary under test is BRAID, or is built.
# Installs a PyTorch for the CPU into CACHE by micromamba, which takes 1 GB.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/common.sh"

install_torch() {
  conda_install "$1" python=3.11 pytorch-cpu 'libblas=*=*openblas'
  pip_install "$1" awscrt grpcio lightning protobuf pytest tensorboard torchdata
}

use_binary BRAID braid
venv=$(install_once torch "$(declare -f install_torch)" install_torch)
run_pytest "$here/test_torch.py" "$@"
