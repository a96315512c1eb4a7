#!/usr/bin/env bash
# `make test-kubernetes`: builds the images, and runs the tests in live/ on a real Kubernetes. Its arguments go to pytest.
#
# As root, it starts a cluster of its own and removes it afterwards. These variables choose another:
#
#   CLUSTER=FOLDER      one that `own-cluster/cluster up FOLDER` has started
#   LOAD=COMMAND        that of KUBECONFIG. The command gives it the image whose name follows, as 'kind load docker-image' does.
#                       That cluster must not be in use: its machines are drained, and get privileged pods and Gateway API's definitions.
#
# With LOAD, ENGINE is docker, podman or buildah, REPOSITORY the beginning of the images' names, and KUBELET_DIR the kubelet's folder.
# TRAEFIK and BUSYBOX can name static binaries of Traefik 3.7 and busybox.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../../.."
. tests/harness/suite.sh
. tests/system/kubernetes/gateway-api.sh
. tests/system/kubernetes/own-cluster/install.sh

cluster=$here/own-cluster/cluster

install_csi_sanity() { GOBIN=$1 CGO_ENABLED=0 go install -ldflags '-s -w' "github.com/kubernetes-csi/csi-test/v5/cmd/csi-sanity@$2"; }

install_programs() {
  # PostgreSQL knows its folder, which is that in the image.
  local packages=(--relocate-prefix /opt/stores postgresql=18.6 minio-server=2025.01.20.14.49.07 attr=2.5.2)
  stores=$(install_once pod-stores "${packages[*]}" conda_install "${packages[@]}")
  csi_sanity=$(install_once csi-sanity v5.7.0 install_csi_sanity v5.7.0)/csi-sanity
  TRAEFIK=${TRAEFIK:-$(install_once traefik 3.7.1 conda_install traefik=3.7.1)/bin/traefik}
  # The version that this Traefik is built with.
  GATEWAY_API=$(gateway_api 1.5.1)
  export GATEWAY_API
  use_busybox
  use_python kubernetes
}

# Runs this script again, on the network of a cluster of its own. Nothing can be installed from there.
run_on_own_cluster() {
  if [ -z "${CLUSTER:-}" ]; then
    CLUSTER=$(mktemp --dry-run --tmpdir braid-cluster.XXXXXXXX)
    trap '"$cluster" down "$CLUSTER"' EXIT
    "$cluster" up "$CLUSTER" $$
  fi
  LOAD="$cluster load $CLUSTER" ENGINE="$cluster engine $CLUSTER" KUBELET_DIR=/run/node/kubelet "$cluster" exec "$CLUSTER" "$here/run.sh" "$@"
}

# shellcheck disable=SC2086 # ENGINE and LOAD are words.
build_images() (
  ENGINE=${ENGINE:-$(command -v docker || command -v podman || echo buildah)}
  context=$(mktemp -d)
  trap 'rm -r "$context"' EXIT
  umask 022
  mkdir -p "$context"/{applets,stores/bin}
  cp "$BUSYBOX" "$context/busybox"
  cp "$TRAEFIK" "$context/traefik"
  cp "$csi_sanity" "$context"
  strip -o "$context/tikv-test-server" "$TIKV_TEST_SERVER"
  for applet in $("$BUSYBOX" --list | grep -vx busybox); do ln -s /usr/bin/busybox "$context/applets/$applet"; done
  cp "$stores"/bin/{postgres,initdb,psql,pg_isready,minio,getfattr} "$context/stores/bin"
  cp -a "$stores"/{lib,share} "$context/stores"
  {
    make --silent image PROGRAM="$BRAID" IMAGE="$IMAGE" ENGINE="$ENGINE" &&
      $ENGINE build --build-arg "IMAGE=$IMAGE" --tag "$TEST_IMAGE" --file "$here/Containerfile" "$context"
  } >"$context.log" 2>&1 || { cat "$context.log"; exit 1; }
  rm "$context.log"
  $LOAD "$IMAGE"
  $LOAD "$TEST_IMAGE"
)

for tool in helm go micromamba openssl; do has_tool $tool || exit 0; done
if [ -z "${LOAD:-}" ]; then
  reason=$("$cluster" check 2>&1) || { skip_tests "$reason. KUBECONFIG and LOAD can name another cluster"; exit 0; }
  install_programs
  run_on_own_cluster "$@"
  exit
fi

: "${KUBECONFIG:?the configuration file of a cluster for tests}"
require_tools kubectl
install_programs
# A cluster that is used again keeps its images for as long as the programs are the same.
TAG=$({ stat -L --format '%n %s %Y' "$BRAID" "$TIKV_TEST_SERVER" && cat Containerfile "$here"/{Containerfile,run.sh}; } | sha256sum | cut -c 1-12)
export TAG REPOSITORY=${REPOSITORY:-localhost/braid} KUBELET_DIR=${KUBELET_DIR:-/var/lib/kubelet}
export IMAGE=$REPOSITORY:$TAG TEST_IMAGE=$REPOSITORY-test:$TAG
[[ $(kubectl get nodes -o jsonpath='{..images}') = *"$TEST_IMAGE"* ]] || build_images
run_pytest "$here/live" --durations 10 "$@"
