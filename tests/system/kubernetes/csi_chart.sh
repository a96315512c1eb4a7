#!/usr/bin/env bash
# The chart of the CSI driver without a cluster. Run by chart.sh; needs Helm.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/harness/suite.sh

has_tool helm || exit 0
use_python chart
"$venv/bin/python" tests/system/kubernetes/csi_rendered.py
