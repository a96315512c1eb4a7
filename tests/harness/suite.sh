# shellcheck shell=bash
# Finds tools and binaries, and installs requirements. The entries of tests/suites.ini and their scripts source this file.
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
# Debian installs nginx there.
PATH+=:/usr/sbin

# shellcheck source=tests/harness/python.sh
. "$checkout/tests/harness/python.sh"
# shellcheck source=tests/harness/java.sh
. "$checkout/tests/harness/java.sh"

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

# build_release FOLDER COMMIT
build_release() {
  mkdir "$1/source"
  git -C "$checkout" archive "$2" | tar --extract --directory "$1/source"
  # The release's own tools build it, in a cache that goes with its source.
  mv "$(BUILD_CACHE=$1/cache CARGO_TARGET_DIR='' "$1/source/tools/binary" braid)" "$1/braid"
  rm -r "$1/source" "$1/cache"
}

# Exports BEFORE, the binary of the last release. Unless that variable is set, it is built once from Git's history.
use_last_release() {
  local commit
  commit=$(tail -n 1 "$checkout/tests/compatibility/releases.txt")
  BEFORE=${BEFORE:-$(install_once braid "$commit" build_release "$commit")/braid}
  export BEFORE
}

# npm_install FOLDER PACKAGE…
npm_install() { npm install --loglevel error --no-audit --no-fund --ignore-scripts --prefix "$@"; }

# conda_install FOLDER PACKAGE…
conda_install() {
  require_tools micromamba
  rmdir "$1"
  flock "$envs/conda.lock" micromamba create --yes --quiet --no-pyc --override-channels --channel conda-forge --prefix "$@"
}

install_oidc_provider() {
  npm_install "$@"
  cp "$checkout/tests/harness/provider.mjs" "$1"
}

# Exports OIDC_PROVIDER, the script of the issuer that oidc.py starts.
use_oidc_provider() {
  local package=oidc-provider@9.17.0 folder
  folder=$(install_once oidc "$package $(cat "$checkout/tests/harness/provider.mjs")" install_oidc_provider $package)
  export OIDC_PROVIDER=$folder/provider.mjs
}

# use_lakefs COMMAND…: exports the path of `lakefs` in LAKEFS, or of `lakectl` in LAKECTL. Each is built unless its variable is set.
use_lakefs() {
  local name variable path
  for name in "$@"; do
    variable=${name^^}
    path=${!variable:-$("$checkout/tests/clients/build.sh" "$name")}
    export "$variable=$path"
  done
}

unpack_rclone() { (cd "$1" && apt-get download -qq rclone && dpkg -x rclone_*.deb .); }

# Puts the distribution's rclone on the PATH, if there is none.
use_debian_rclone() {
  if ! command -v rclone >/dev/null && apt-cache show rclone >/dev/null 2>&1; then
    PATH+=:$(install_once rclone apt unpack_rclone)/usr/bin
  fi
  has_tool rclone || true
}

# Puts a current rclone on the PATH, if there is none.
use_conda_rclone() {
  if ! command -v rclone >/dev/null && has_tool micromamba; then
    PATH+=:$(install_once rclone conda conda_install rclone)/bin
  fi
}

# Puts MinIO and SeaweedFS on the PATH.
use_real_stores() {
  local packages=(minio-server=2025.01.20.14.49.07 seaweedfs=4.18)
  PATH+=:$(install_once stores "${packages[*]}" conda_install "${packages[@]}")/bin
}

# Exports AZURITE, the program of Microsoft's emulator of Blob Storage.
use_azurite() {
  local package=azurite@3.38.0 folder
  folder=$(install_once azurite $package npm_install $package)
  export AZURITE=$folder/node_modules/.bin/azurite-blob
}

# install_for_nobody NAME INPUTS FUNCTION [ARGUMENT…]: like install_once, for programs that refuse to run as root.
# Root runs them as the user `nobody`. If that user cannot reach the usual folder, they go to /var/cache/braid-clients.
install_for_nobody() (
  umask 022
  mkdir -p "$envs"
  if [ "$(id -u)" = 0 ] && ! setpriv --reuid=65534 --regid=65534 --clear-groups test -x "$envs"; then
    envs=/var/cache/braid-clients
  fi
  install_once "$@"
)

# Exports POSTGRES_BIN, the folder with PostgreSQL's programs. Version 18 is installed unless that variable is set.
use_postgres() {
  local package=postgresql=18.6 folder
  if [ -z "${POSTGRES_BIN:-}" ]; then
    folder=$(install_for_nobody postgres $package conda_install $package)
    POSTGRES_BIN=$folder/bin
  fi
  export POSTGRES_BIN
}

# PgBouncer and its less common libraries are only unpacked, because installing its package would start a system service.
unpack_pgbouncer() (
  cd "$1" || exit
  mapfile -t libraries < <(apt-cache depends pgbouncer | grep -oE 'lib(event|c-?ares)\S*')
  apt-get download -qq pgbouncer "${libraries[@]}"
  for package in ./*.deb; do dpkg --extract "$package" .; done
  printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec "%s" "$@"\n' "$(echo "$1"/usr/lib/*-linux-*)" "$1/usr/sbin/pgbouncer" >pgbouncer
  chmod +x pgbouncer
)

# Exports PGBOUNCER: the program on the PATH, or else the distribution's. It is empty if there is neither.
use_pgbouncer() {
  PGBOUNCER=${PGBOUNCER:-$(command -v pgbouncer || true)}
  if [ -z "$PGBOUNCER" ] && apt-cache show pgbouncer >/dev/null 2>&1; then
    PGBOUNCER=$(install_for_nobody pgbouncer apt unpack_pgbouncer)/pgbouncer
  fi
  [ -n "$PGBOUNCER" ] || skip_tests "pgbouncer is missing"
  export PGBOUNCER
}
