#!/usr/bin/env bash
# Installs the chart over the TiKV mock, and works with Braid while its pods are replaced, evicted, deleted and scaled.
# live/test_tikv.py runs it beside the other tests, with the cluster, the images and the variables that run.sh has prepared.
set -euo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
here=$root/tests/system/kubernetes
cd "$root"

: "${KUBECONFIG:?}" "${BRAID:?}" "${REPOSITORY:?}" "${TAG:?}" "${IMAGE:?}" "${TEST_IMAGE:?}" "${GATEWAY_API:?}"
NAMESPACE="braid-test"
work=$(mktemp -d)

say() { printf '%4d s  %s\n' "$SECONDS" "$*"; }
die() { echo "FAILED: $*" >&2; exit 1; }

kubectl() { command kubectl --namespace "$NAMESPACE" "$@"; }
helm() { command helm --namespace "$NAMESPACE" "$@"; }

ended() {
  local status=$?
  if [ $status != 0 ]; then
    kubectl get pods -o wide || true
    kubectl get events --sort-by=.lastTimestamp | tail -20 || true
    kubectl logs router --tail 20 2>/dev/null || true
  fi
  [ -n "${KEEP:-}" ] && { echo "kept: $work"; exit $status; }
  command kubectl delete namespace "$NAMESPACE" --wait=false >/dev/null || true
  command kubectl delete clusterrole,clusterrolebinding,gatewayclass braid-test-router >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap ended EXIT

# manifest FILE : with this run's names in it.
manifest() {
  sed "s,\$IMAGE,$IMAGE,; s,\$TEST_IMAGE,$TEST_IMAGE,; s,\$NAMESPACE,$NAMESPACE,; s,\$REPOSITORY,$REPOSITORY,; s,\$TAG,$TAG," "$here/$1"
}

# The names for which the chart would ask cert-manager, as OpenSSL takes them.
requested_names() {
  helm template braid helm/braid --values "$work/values.yaml" --show-only templates/certificate.yaml \
    --set tls.secretName=,tls.certManager.issuer=test,tls.allPorts=true | tr -d "\"'" |
    sed -n 's/^    - /DNS:/p; /^  ipAddresses: /{s/.*\[\(.*\)\]/IP:\1/; s/, /,IP:/g; p}' | paste -sd,
}

# One authority and one certificate for all: of the pods, of the router, of TiKV, and of those who may call it.
make_secrets() {
  local names
  names="$(requested_names),DNS:tikv,DNS:grpc.$NAMESPACE.svc,DNS:web.$NAMESPACE.svc"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=test-authority \
    -addext keyUsage=critical,keyCertSign -keyout "$work/ca.key" -out "$work/ca.crt" 2>/dev/null
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=test -keyout "$work/tls.key" 2>/dev/null |
    openssl x509 -req -CA "$work/ca.crt" -CAkey "$work/ca.key" -days 2 -out "$work/tls.crt" \
      -extfile <(echo "subjectAltName=$names") 2>/dev/null
  kubectl create secret generic test-tls --from-file="$work/ca.crt" --from-file="$work/tls.crt" --from-file="$work/tls.key"
  kubectl create configmap test-ca --from-file="$work/ca.crt"
  printf '%s\n' "BRAID_ACCESS_KEY_ID=$(openssl rand -hex 10)" "BRAID_SECRET_ACCESS_KEY=$(openssl rand -hex 20)" >"$work/admin.env"
  kubectl create secret generic test-key --from-env-file="$work/admin.env"
  kubectl create secret generic test-master-key --from-literal=master.key="$(openssl rand -hex 32)"
  kubectl create secret generic other-master-key --from-literal=master.key="$(openssl rand -hex 32)"
}

# secret_of NAME VARIABLE… : makes a secret of `export VARIABLE=VALUE` lines on standard input.
secret_of() {
  local name=$1 variable arguments=() printed; shift
  printed=$(cat)
  for variable; do
    arguments+=("--from-literal=$variable=$(sed -n "s/^ *export $variable=//p" <<<"$printed")")
  done
  kubectl create secret generic "$name" "${arguments[@]}"
}

rolled_out() {
  for part in deployment/braid-{metadata,gateway} statefulset/braid-{worker,coordinator}; do
    kubectl rollout status "$part" --timeout 180s
  done
}

# Those that are ending are left out.
pods_of() {
  kubectl get pods -l "app.kubernetes.io/component=$1" \
    -o go-template='{{range .items}}{{if not .metadata.deletionTimestamp}}pod/{{.metadata.name}}{{"\n"}}{{end}}{{end}}' | sort
}

upgrade() { helm upgrade braid "$root/helm/braid" --values "$work/values.yaml" "$@" --wait --timeout 5m >"$work/upgrade.log" 2>&1; }

# forwarded SERVICE PORTS VARIABLES COMMAND… : runs `braid COMMAND…` here, while these ports of the service are forwarded.
forwarded() (
  : >"$work/forward.log"
  # shellcheck disable=SC2086 # words
  env kubectl --namespace "$NAMESPACE" port-forward "service/$1" $2 >"$work/forward.log" 2>&1 &
  trap 'kill $!' EXIT
  until grep -q "^Forwarding from .*:${2##* } " "$work/forward.log"; do kill -0 $! || exit 1; sleep 0.2; done
  cd /
  # shellcheck disable=SC2086 # words
  env $3 "$BRAID" "${@:4}"
)

# eventually WHAT COMMAND… : waits for three minutes until the command succeeds.
eventually() {
  local end=$((SECONDS + 180))
  until "${@:2}" >"$work/said" 2>&1; do
    [ $SECONDS -lt $end ] || { cat "$work/said"; die "$1"; }
    sleep 2
  done
}

# works_by_routes VARIABLE=VALUE… : a client with these variables runs the demo through the router.
works_by_routes() {
  local braid=(client /usr/bin/busybox env "$@" "BRAID_ENDPOINT=https://grpc.$NAMESPACE.svc:8443" braid)
  eventually "the route for HTTP does not answer" "${braid[@]}" health --tls --http "web.$NAMESPACE.svc:8443"
  eventually "the route for gRPC does not answer" "${braid[@]}" whoami
  "${braid[@]}" demo --endpoint "https://grpc.$NAMESPACE.svc:8443" | grep 'All of it worked'
}

manifest values.yaml >"$work/values.yaml"
manifest routes.yaml >"$work/routes.yaml"

{
  command kubectl delete namespace "$NAMESPACE" --ignore-not-found
  command kubectl create namespace "$NAMESPACE"
  kubectl apply -f "$here/requests.yaml"
  command kubectl label namespace "$NAMESPACE" pod-security.kubernetes.io/enforce=restricted
  make_secrets
  manifest store.yaml | kubectl apply -f -
} >"$work/ground.log"
kubectl wait --for=condition=Ready pod/store --timeout 180s >>"$work/ground.log"
kubectl logs store | secret_of test-storage AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY >>"$work/ground.log"

say "installing the chart while TiKV is away"
helm install braid "$root/helm/braid" --values "$work/values.yaml" >"$work/install.log"
kubectl wait --for=jsonpath='{.status.phase}'=Running pod -l app.kubernetes.io/component=metadata --timeout 180s >/dev/null
sleep 15
state=$(kubectl get pods -l app.kubernetes.io/component=metadata \
  -o jsonpath='{range .items[*]}{.status.containerStatuses[0].ready}/{.status.containerStatuses[0].restartCount} {end}')
[ "$state" = "false/0 false/0 " ] || die "without TiKV, nodes are to run and not to be ready: $state"

say "starting TiKV"
manifest tikv.yaml | kubectl apply -f - >>"$work/ground.log"
rolled_out >"$work/rollout.log"

say "the first key works through a forwarded port, and a user without a role may do nothing"
from_here() { forwarded braid-metadata 8001 "$1 BRAID_CA_FILE=$work/ca.crt" --endpoint "https://$2:8001" "${@:3}"; }
admin=$(cat "$work/admin.env")
from_here "$admin" localhost user create ada >/dev/null
ada=$(from_here "$admin" 127.0.0.1 user key create ada | sed -n 's/^ *export //p')
from_here "$ada" localhost whoami >/dev/null
if from_here "$ada" localhost repo create refused >/dev/null 2>&1; then die "a user without a role has created a repository"; fi

say "helm test: the main job"
helm test braid --logs --timeout 3m >"$work/test.log" 2>&1 || { cat "$work/test.log"; die "helm test"; }
grep 'All of it worked' "$work/test.log"

say "clients begin to work"
kubectl create configmap load --from-file="$here/load.sh" >/dev/null
manifest client.yaml | kubectl apply -f - >/dev/null
kubectl wait --for=condition=Ready pod/client --timeout 180s >/dev/null
client() { kubectl exec client -- "$@"; }
client /usr/bin/busybox sh /load/load.sh >"$work/load.log" 2>&1 &
loading=$!

say "upgrade: a changed setting replaces all pods"
before=$(pods_of metadata)
upgrade --set-string settings.BRAID_S3_CONCURRENCY=200 || { cat "$work/upgrade.log"; die "upgrade"; }
rolled_out >"$work/rollout.log"
[ "$before" != "$(pods_of metadata)" ] || die "the pods are still those of before"

say "rollback"
helm rollback braid --wait --timeout 5m >/dev/null
rolled_out >"$work/rollout.log"

say "an upgrade to another master key is refused before a pod changes"
before=$(pods_of metadata)
if upgrade --set masterKey.secretName=other-master-key; then die "it was not refused"; fi
[ "$before" = "$(pods_of metadata)" ] || die "pods were replaced"

say "an upgrade to an empty store is refused before a pod changes"
if upgrade --set kv.prefix=mistyped; then die "it was not refused"; fi
[ "$before" = "$(pods_of metadata)" ] || die "pods were replaced"

say "the master key is rotated"
old=$(kubectl get secret test-master-key -o jsonpath='{.data.master\.key}' | base64 -d) new=$(openssl rand -hex 32) step=0
for keys in "$old $new" "$new $old" "$new"; do
  step=$((step + 1))
  [ $step != 3 ] || kubectl exec deployment/braid-metadata -- braid key reseal
  kubectl create secret generic "test-master-key-$step" --from-literal=master.key="$keys" >/dev/null
  manifest values.yaml | sed "s/test-master-key/&-$step/" >"$work/values.yaml"
  upgrade || { cat "$work/upgrade.log"; die "step $step of the rotation"; }
  rolled_out >"$work/rollout.log"
done

say "a node, a gateway and a worker are deleted, and two of three coordinators"
for part in metadata gateway worker; do kubectl delete "$(pods_of $part | head -1)" >/dev/null; done
kubectl delete pod braid-coordinator-0 braid-coordinator-1 >/dev/null
rolled_out >"$work/rollout.log"

say "the machine of the nodes is drained"
machine=$(kubectl get pods -l app.kubernetes.io/component=metadata -o jsonpath='{.items[0].spec.nodeName}')
kubectl drain "$machine" --pod-selector=app.kubernetes.io/instance=braid,app.kubernetes.io/component=metadata \
  --delete-emptydir-data --timeout 180s >"$work/drain.log" 2>&1 &
draining=$!
kubectl wait --for=jsonpath='{.spec.unschedulable}'=true "node/$machine" --timeout 180s >/dev/null
# Where there is no other machine, the pods that come instead need this one.
kubectl uncordon "$machine" >/dev/null
wait $draining || { cat "$work/drain.log"; die "drain"; }
rolled_out >"$work/rollout.log"

for count in 4 2; do
  say "scaled to $count nodes, gateways and workers"
  upgrade --set "metadata.replicas=$count,gateway.replicas=$count,worker.replicas=$count" || { cat "$work/upgrade.log"; die "scale"; }
  rolled_out >"$work/rollout.log"
done

say "clients end"
client /usr/bin/busybox touch /tmp/stop
wait $loading || true
cat "$work/load.log"
[ "$(grep -c '^client .* 0 failed' "$work/load.log")" = 3 ] || die "clients met errors"
restarts=$(kubectl get pods -l app.kubernetes.io/name=braid -o jsonpath='{.items[*].status.containerStatuses[*].restartCount}')
[ -z "${restarts//[0 ]/}" ] || die "containers were restarted: $restarts"

say "TLS on every port, and a monitoring port"
upgrade --set tls.allPorts=true,monitoring.port=9090 || { cat "$work/upgrade.log"; die "upgrade to TLS on every port"; }
rolled_out >"$work/rollout.log"
helm test braid --logs --timeout 3m >"$work/test.log" 2>&1 || { cat "$work/test.log"; die "helm test with TLS on every port"; }
health() { kubectl exec deployment/braid-gateway -- braid health "$@" >/dev/null 2>&1; }
health --tls --ready --http 127.0.0.1:9090 || die "/readyz is not on the monitoring port"
if health --tls --ready --http 127.0.0.1:8000; then die "/readyz is still on the HTTP port"; fi
# In a server's own pod, `braid health` always uses TLS if that server does.
health_from_client() { client braid health --http "braid-gateway.$NAMESPACE.svc:8000" "$@" >/dev/null 2>&1; }
health_from_client --tls || die "the HTTP port does not answer with TLS"
if health_from_client; then die "the HTTP port answers without TLS"; fi
knows_workers() {
  kubectl get --raw "/api/v1/namespaces/$NAMESPACE/pods/https:$(pods_of metadata | sed -n '1s,pod/,,p'):9090/proxy/metrics" >"$work/metrics" &&
    grep -q '^braid_coordinators_heard 1' "$work/metrics" && grep -q '^braid_workers{state="used"} 2' "$work/metrics"
}
eventually "with TLS on every port, a node does not know both workers" knows_workers

say "routes of Gateway API, with TLS to the pods"
{
  kubectl apply --server-side -f "$GATEWAY_API"
  kubectl wait --for=condition=Established -f "$GATEWAY_API" --timeout 180s
  manifest router.yaml | kubectl apply -f -
  kubectl wait --for=condition=Ready pod/router --timeout 180s
} >>"$work/ground.log"
# Traefik 3.7 applies no BackendTLSPolicy to a GRPCRoute. That kind is tried below, with the one pod.
upgrade --values "$work/routes.yaml" --set tls.allPorts=true,monitoring.port=9090,routes.grpc.kind=HTTPRoute ||
  { cat "$work/upgrade.log"; die "upgrade to routes"; }
works_by_routes

say "the cluster accepts the examples for Gateway API and an ALB"
for example in gateway-api alb; do
  helm template example helm/braid --values "helm/braid/ci/$example.yaml" --set tls.certManager.issuer=,tls.secretName=test-tls |
    kubectl apply --dry-run=server --validate=strict -f - >/dev/null
done

say "TiKV is lost with all it held; a dump brings the repository back"
client braid dump load >/dev/null 2>&1
commits=$(client braid log braid://load/client-1 -o json | wc -l)
namespace=$(client braid repo show load -o json | sed -n 's/.*"storage_namespace": *"\([^"]*\)".*/\1/p')
kubectl delete pod tikv >/dev/null
manifest tikv.yaml | kubectl apply -f - >/dev/null
kubectl wait --for=condition=Ready pod/tikv --timeout 180s >/dev/null
upgrade --reuse-values --set newInstallation=true || { cat "$work/upgrade.log"; die "a new installation on the used prefix"; }
rolled_out >"$work/rollout.log"
# The empty store has got the first key again.
client braid restore load --storage-namespace "$namespace" --take-over >"$work/restore.log" 2>&1
[ "$(client braid log braid://load/client-1 -o json | wc -l)" = "$commits" ] || die "commits are missing"

say "one pod, reached from this machine; its data outlives it"
helm uninstall braid >/dev/null
helm install try "$root/helm/braid" --set "mode=single,image.repository=$REPOSITORY,image.tag=$TAG" --wait --timeout 2m >/dev/null
printed=$(kubectl logs try-0 | sed -n 's/^ *export //p')
forwarded try "8001 8000" "$printed" demo --endpoint http://127.0.0.1:8001 | grep 'All of it worked'
kubectl delete pod try-0 >/dev/null
kubectl rollout status statefulset/try --timeout 180s >/dev/null
forwarded try "8001 8000" "$printed" log braid://demo/main >/dev/null

say "the one pod behind a GRPCRoute and an HTTPRoute"
helm upgrade try "$root/helm/braid" --reuse-values --values "$work/routes.yaml" --wait --timeout 2m >/dev/null
kubectl rollout status statefulset/try --timeout 120s >/dev/null
# shellcheck disable=SC2086 # words
works_by_routes $printed
say "all of it worked"
