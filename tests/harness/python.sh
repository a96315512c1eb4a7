# shellcheck shell=bash disable=SC2154
# The part of suite.sh that installs the groups of tests/pyproject.toml and runs Python. It uses the variables of that file.

# locked_packages GROUP: prints the group's requirements in tests/python.lock, and fails if it has none.
locked_packages() { grep -E "^[^#].*  #( .*)? $1( |$)" "$checkout/tests/python.lock" | sed 's/  #.*//'; }

# The suites run on the Python of .python-version, because pyiceberg has no build for a newer one.
python_version=$(<"$checkout/.python-version")

# python_version_of GROUP: prints the version of the group's Python. PySpark 3.5 crashes on newer ones when it pickles a function.
python_version_of() {
  case $1 in
    hudi | pyspark-3.5 | spark-3.5) echo 3.12 ;;
    *) echo "$python_version" ;;
  esac
}

install_uv() {
  "python$python_version" -m venv "$1"
  "$1/bin/pip" install --quiet --disable-pip-version-check "$2"
}

# run_uv ARGUMENT…: runs uv, which unpacks each package once for all environments, and compiles no bytecode.
# It uses the index that pip is configured with, unless a variable of uv names one.
run_uv() (
  package=$(locked_packages uv)
  folder=$(install_once uv "$package" install_uv "$package")
  if [ -z "${UV_DEFAULT_INDEX:-}${UV_INDEX_URL:-}" ]; then
    index=${PIP_INDEX_URL:-$("$folder/bin/pip" config list | sed -nE "s/^(global|install)\.index-url='(.*)'$/\2/p" | tail -n 1)}
    [ -z "$index" ] || export UV_DEFAULT_INDEX=$index
  fi
  "$folder/bin/uv" --quiet --cache-dir "$envs/downloads" "$@"
)

# install_group FOLDER REQUIREMENTS [CONDA_PACKAGE…]
install_group() {
  if [ $# -gt 2 ]; then conda_install "$1" "${@:3}"; else "python$python_version" -m venv --without-pip "$1"; fi
  echo "$2" >"$1/requirements.txt"
  run_uv pip install --python "$1/bin/python" --no-deps --requirements "$1/requirements.txt"
}

# use_python GROUP: sets `venv` to an environment with the locked packages of this group.
use_python() {
  local interpreter requirements version from_conda=()
  require_tools "python$python_version"
  interpreter=$("python$python_version" -c 'import sys; print(sys.version, sys.base_prefix)')
  if ! requirements=$(locked_packages "$1"); then
    echo "tests/python.lock has no group '$1': add it to tests/pyproject.toml, and run tools/lock-python." >&2
    exit 1
  fi
  version=$(python_version_of "$1")
  [ "$version" = "$python_version" ] || from_conda=("python=$version")
  [ "$1" != torch ] || from_conda=("python=$version" pytorch-cpu=2.10.0 'libblas=*=*openblas')
  venv=$(install_once "$1" "$interpreter $requirements ${from_conda[*]}" install_group "$requirements" "${from_conda[@]}")
}

# run_pytest ARGUMENT…: runs pytest in `venv`, with the fixtures of the harness.
run_pytest() {
  "$venv/bin/python" -m pytest -q -ra --tb=short -p no:cacheprovider -p harness.fixtures "$@"
}

# exec_grpc_client ARGUMENT…: becomes the Python of `venv`. gRPC's handlers for fork would stall calls whenever it starts a server.
exec_grpc_client() { GRPC_ENABLE_FORK_SUPPORT=0 GRPC_VERBOSITY=ERROR exec "$venv/bin/python" "$@"; }
