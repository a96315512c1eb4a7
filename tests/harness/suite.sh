# shellcheck shell=bash
# Finds tools and binaries, and installs requirements. The entry script of each suite and benchmark sources this file.
#
# Variables:
#   BRAID_CLIENT_ENVS, or CACHE  the folder for all that is installed; by default ~/.cache/braid-clients
#   REQUIRE_TOOLS=1              fails where tests would otherwise be skipped for lack of a tool
shopt -s inherit_errexit

checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
envs=$(realpath -m "${BRAID_CLIENT_ENVS:-${CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/braid-clients}}")

export PYTHONPATH=$checkout/tests AWS_EC2_METADATA_DISABLED=true
# Modules are compiled when they are first imported, and their bytecode is kept outside the checkout.
export PYTHONPYCACHEPREFIX=$envs/bytecode
unset PYTHONDONTWRITEBYTECODE

# skip_tests REASON: says why tests are skipped, or fails with REQUIRE_TOOLS=1.
skip_tests() {
  if [ "${REQUIRE_TOOLS:-}" = 1 ]; then
    echo "$1, and REQUIRE_TOOLS is set." >&2
    exit 1
  fi
  echo "skipped: $1." >&2
}

# has_tool TOOL: succeeds if the tool is installed. If it is not, the caller skips the tests that need it.
has_tool() {
  command -v "$1" >/dev/null && return
  skip_tests "$1 is missing"
  return 1
}

# require_tools TOOL…: fails unless all are installed.
require_tools() {
  local tool
  for tool in "$@"; do
    command -v "$tool" >/dev/null && continue
    echo "$tool is missing: install it, or put it on the PATH." >&2
    exit 1
  done
}

# use_binary VARIABLE [--release] NAME: exports the absolute path of a binary, which is built unless the variable is set.
use_binary() {
  local given found
  given=${!1:-$("$checkout/tools/binary" "${@:2}")}
  found=$(type -P "$given") || { echo "$1 must name a binary, but is '$given'." >&2; exit 1; }
  export "$1=$(realpath --no-symlinks "$found")"
}

# install_once NAME INPUTS FUNCTION [ARGUMENT…]: prints a folder that `FUNCTION FOLDER ARGUMENT…` has filled.
# Other inputs get another folder, so nothing changes under a running suite. A second caller waits for the first, and an
# installation that failed or was interrupted starts again.
install_once() (
  folder=$envs/$1-$(sha256sum <<<"$2" | cut -c 1-12)
  mkdir -p "$envs"
  exec 9>"$folder.lock"
  flock 9
  if [ ! -e "$folder/.installed" ]; then
    echo "Installing $1 into $folder" >&2
    rm -rf "$folder"
    mkdir "$folder"
    "$3" "$folder" "${@:4}" >&2
    touch "$folder/.installed"
  fi
  echo "$folder"
)

install_uv() {
  python3 -m venv "$1"
  "$1/bin/pip" install --quiet --disable-pip-version-check uv
}

# pip_install FOLDER ARGUMENT…: installs packages for the Python in that folder. It uses uv, which unpacks each package
# once for all environments, and compiles no bytecode. A mirror is named by UV_DEFAULT_INDEX.
pip_install() {
  local uv
  uv=$(install_once uv "" install_uv)/bin/uv
  "$uv" pip install --quiet --cache-dir "$envs/downloads" --python "$1/bin/python" "${@:2}"
}

install_venv() {
  python3 -m venv --without-pip "$1"
  pip_install "$@"
}

# use_python NAME REQUIREMENTS_FILE [PACKAGE…]: sets `venv` to a virtual environment with these packages.
use_python() {
  local inputs
  require_tools python3
  inputs=$(python3 -c 'import sys; print(sys.version, sys.base_prefix)' && cat "$2" && echo "${*:3}")
  venv=$(install_once "$1" "$inputs" install_venv -r "${@:2}")
}

# run_pytest ARGUMENT…: runs pytest in `venv`, with the fixtures of the harness.
run_pytest() {
  "$venv/bin/python" -m pytest -q -ra --tb=short -p no:cacheprovider -p harness.fixtures "$@"
}

# npm_install FOLDER PACKAGE…
npm_install() { npm install --loglevel error --no-audit --no-fund --ignore-scripts --prefix "$@"; }

# conda_install FOLDER PACKAGE…
conda_install() {
  require_tools micromamba
  rmdir "$1"
  flock "$envs/conda.lock" micromamba create --yes --quiet --no-pyc --override-channels --channel conda-forge --prefix "$@"
}

# These runs of Java end before its optimising compiler pays for itself.
short_jvm=-XX:TieredStopAtLevel=1

# maven ARGUMENT…: runs one Maven at a time, because its local repository is not safe for concurrent downloads.
maven() { MAVEN_OPTS="$short_jvm ${MAVEN_OPTS:-}" flock "$envs/maven.lock" mvn --quiet --batch-mode "$@" >&2; }

install_oidc_provider() {
  npm_install "$@"
  cp "$checkout/tests/harness/provider.mjs" "$1"
}

# Exports OIDC_PROVIDER, the script of the issuer that oidc.py starts.
use_oidc_provider() {
  local package=oidc-provider@9.16.1 folder
  folder=$(install_once oidc "$package $(cat "$checkout/tests/harness/provider.mjs")" install_oidc_provider $package)
  export OIDC_PROVIDER=$folder/provider.mjs
}
