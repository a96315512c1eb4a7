# shellcheck shell=bash
# The programs of the suite's own cluster, from conda-forge and Debian. Needs tests/harness/suite.sh.

# unpack_packages FOLDER PACKAGE…: these and what the machine lacks for them. Installing them would start system services.
unpack_packages() (
  cd "$1" || exit
  mapfile -t missing < <(apt-get install --simulate --no-install-recommends "${@:2}" | awk '$1 == "Inst" { print $2 }')
  apt-get download -qq "${@:2}" "${missing[@]}"
  for package in ./*.deb; do dpkg --extract "$package" . && rm "$package"; done
)

# debian_packages NAME PACKAGE…: prints a folder into which the packages are unpacked.
debian_packages() { install_once "$1" "${*:2}" unpack_packages "${@:2}"; }

# Exports BUSYBOX, a static busybox. The distribution's is unpacked unless that variable is set.
use_busybox() {
  BUSYBOX=${BUSYBOX:-$(find "$(debian_packages busybox busybox-static)" -type f -path '*/bin/busybox')}
  export BUSYBOX
}

# Sets `kubernetes` to a folder with Kubernetes' programs, `runtime` to one with those that run and build containers, and `base_files`
# to the files of an image with the C library.
# shellcheck disable=SC2034 # The caller uses them.
use_cluster_programs() {
  local packages=(kubernetes-{server,node,client}"=1.34.3" etcd=3.4.16 coredns=1.8.4)
  kubernetes=$(install_once kubernetes "${packages[*]}" conda_install "${packages[@]}")
  runtime=$(debian_packages containers containerd runc containernetworking-plugins nftables buildah)
  base_files=$(debian_packages base-image libc6 libgcc-s1 ca-certificates)
  use_busybox
}
