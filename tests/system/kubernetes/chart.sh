#!/usr/bin/env bash
# The Helm chart without a cluster: all examples render, wrong values are refused by name, nothing secret is in it.
#
# Needs Python and Helm, and Go for Gateway API's definitions; does nothing without Helm. Installs into CACHE and Go's module cache.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/harness/suite.sh
. tests/system/kubernetes/gateway-api.sh

has_tool helm || exit 0

# The schemas of Kubernetes' own objects, for the oldest version that the chart takes and the newest that there is.
oldest=$(sed -n 's/^kubeVersion: ">=\(1\.[0-9]*\).*/\1/p' helm/braid/Chart.yaml)
newest=1.37
use_python chart

work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
passed=0 failed=0

# check NAME COMMAND… : notes whether the command succeeds, and shows what it says if not.
check() {
  local name=$1; shift
  if "$@" >"$work/said" 2>&1; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    printf '%s\n' "FAILED $name" "$(sed 's/^/    /' "$work/said")"
  fi
}

render() { helm template braid helm/braid --namespace lake "$@"; }
render_to() { render "${@:2}" >"$1"; }

# refused TEXT [OPTION…] : what is right with the smallest values is refused with these options, by a message with the text.
refused() {
  local text=$1 said; shift
  if said=$(render --values helm/braid/ci/smallest.yaml "$@" 2>&1 >/dev/null); then
    echo "was not refused"; return 1
  fi
  grep -qF -- "$text" <<<"$said" || { echo "should say '$text': $said"; return 1; }
}

has_known_fields() { "$venv/bin/kubernetes-validate" --quiet --strict --kubernetes-version "$1" "$work"/*.yaml; }

# names_this_version FILE… : Braid's own version is in each.
names_this_version() {
  local version file
  version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
  for file; do grep -q "\(appVersion: \"\|localhost/braid:\)$version" "$file" || { echo "$file is not for $version"; return 1; }; done
}

has_no_secret() { ! grep -nE '^kind: Secret|[0-9a-f]{64}$' <(grep -v 'braid/settings:' "$1"); }

for values in helm/braid/ci/*.yaml; do
  name=$(basename "$values" .yaml)
  check "$name: lint" helm lint --quiet --strict helm/braid --values "$values"
  check "$name: render" render_to "$work/$name.yaml" --values "$values"
  check "$name: no secret" has_no_secret "$work/$name.yaml"
done
cp deploy/bench/jobs.yaml "$work/bench.yaml"
# The schemas want text where a user has given names that YAML could take for numbers.
check "names of digits: render" render_to "$work/digits.yaml" --values tests/system/kubernetes/digits.yaml
check "restricted pods" "$venv/bin/python" tests/system/kubernetes/restricted.py "$work"/*.yaml

for version in "$oldest" "$newest"; do
  check "fields of Kubernetes $version" has_known_fields "$version"
done

if has_tool go; then
  render --values helm/braid/ci/gateway-api.yaml --set routes.grpc.kind=HTTPRoute,routes.timeout=0s >"$work/http-routes.yaml"
  # BackendTLSPolicy is stable from 1.4.
  for version in 1.4.1 1.7.1; do
    definitions=$(gateway_api $version)
    check "fields of Gateway API $version" "$venv/bin/python" tests/system/kubernetes/custom_resources.py "$definitions" \
      "$work"/{gateway-api,http-routes}.yaml tests/system/kubernetes/router.yaml
  done
fi

while IFS='|' read -r text options; do
  # shellcheck disable=SC2086 # options are words
  check "refused: $options" refused "$text" $options
done <<'CASES'
masterKey.secretName is not set|--set masterKey.secretName=
storage.azure.credentials is not set|--set storage.uri=az://lake@acme
storage.azure needs a storage.uri in Azure|--set storage.azure.credentials=key
must be set for a key or a SAS|--set storage.uri=az://lake@acme,storage.azure.credentials=key
must be set for a managed identity|--set storage.uri=az://lake@acme,storage.azure.credentials=managed-identity
are for S3|--set storage.uri=az://lake@acme,storage.azure.credentials=workload-identity,storage.region=a
firstKey|--set auth.firstKey=null
localhost|--set tls.certManager.localhost=null
sslMode|--set kv.postgres.sslMode=null
timeout|--set routes.timeout=null
kv.pd is not set|--set kv.pd=null
kv.postgres.hosts is not set|--set kv.pd=null,kv.postgres.passwordSecretName=a
kv.pd is for TiKV|--set kv.postgres.hosts={db}
kv.spread is for TiKV|--set kv.pd=null,kv.postgres.hosts={db},kv.spread=true
kv.prefix is for TiKV|--set kv.pd=null,kv.postgres.hosts={db},kv.prefix=a
kv.retention is for TiKV|--set kv.pd=null,kv.postgres.hosts={db},kv.retention=off
kv.tls.secretName is for TiKV|--set kv.pd=null,kv.postgres.hosts={db},kv.tls.secretName=a
kv.postgres.sslMode=disable uses no certificates|--values helm/braid/ci/postgres.yaml --set kv.pd=null,kv.postgres.sslMode=disable
kv.postgres.sslMode=verify-ca needs|--set kv.pd=null,kv.postgres.hosts={db},kv.postgres.sslMode=verify-ca
extraVolumes has the name postgres-ca|--values helm/braid/ci/postgres.yaml --set kv.pd=null,extraVolumes[0].name=postgres-ca
settings.BRAID_KV has a password|--set settings.BRAID_KV=postgres://braid:secret@db/braid
'/kv/postgres/hosts/0'|--set kv.postgres.hosts={postgres://db}
'/kv/postgres/schema'|--set kv.postgres.schema=a&b
'/kv/postgres/sslMode'|--set kv.postgres.sslMode=on
'/kv/postgres/connections'|--set kv.postgres.connections=0
'password' not allowed|--set kv.postgres.password=secret
storage.uri is not set|--set storage.uri=
tls has no certificate|--set tls.secretName=
tls.secretName and tls.certManager.issuer are both set|--set tls.certManager.issuer=lake
settings.BRAID_MASTER_KEY is a secret|--set settings.BRAID_MASTER_KEY=00
settings.AWS_SECRET_ACCESS_KEY is a secret|--set settings.AWS_SECRET_ACCESS_KEY=x
needs the directory bucket in storage.express.trees|--set storage.express.durability=express
gateway.ingress.host is not set|--set gateway.ingress.enabled=true
gateway.ingress.routeS3Domain needs the domain|--set gateway.ingress.routeS3Domain=true
metadata.ingress.host is not set|--set metadata.ingress.enabled=true
metadata.ingress.host is also a host|--values helm/braid/ci/alb.yaml --set tls.secretName=,metadata.ingress.host=lake.example
'/metadata/ingress/host'|--set metadata.ingress.host=https://lake.example
routes.parentRefs is not set|--set routes.http.host=a
routes has no host|--set routes.parentRefs[0].name=a
routes.caConfigMapName is not set|--set routes.parentRefs[0].name=a,routes.grpc.host=a
routes.caConfigMapName is not set|--set routes.parentRefs[0].name=a,routes.http.host=a,tls.allPorts=true
routes.http.host needs gateway.enabled|--set routes.http.host=a,gateway.enabled=false
routes.http.routeS3Domain needs the domain|--set routes.http.host=a,routes.http.routeS3Domain=true
routes.grpc.host is also a host|--set routes.http.host=a,routes.grpc.host=a
routes.grpc.host is also a host|--set routes.http.host=a,routes.grpc.host=grpc.a,gateway.s3Domain=a,routes.http.routeS3Domain=true
'/routes/grpc/host'|--set routes.grpc.host=a:443
'/routes/grpc/kind'|--set routes.grpc.kind=TLSRoute
'/routes/parentRefs/0'|--set routes.parentRefs[0].namespace=a
'/routes/timeout'|--set routes.timeout=1d
settings.BRAID_FIRST_SECRET_ACCESS_KEY is a secret|--set settings.BRAID_FIRST_SECRET_ACCESS_KEY=x
Use auth.firstKey.secretName|--set settings.BRAID_FIRST_ACCESS_KEY_ID=x
requireRoles|--set auth.requireRoles=true
extraEnv has BRAID_FIRST_ACCESS_KEY_ID|--set auth.firstKey.secretName=key,extraEnv[0].name=BRAID_FIRST_ACCESS_KEY_ID
metadata.autoscaling.min is above metadata.autoscaling.max|--set metadata.autoscaling.min=20
worker.cache.memory is above|--set worker.cache.memory=16Gi
worker.cache.memory is above|--set worker.resources.limits.memory=0.5Gi
worker.cache.memory is above|--set worker.resources.limits.memory=1G
worker.cache.memory is above|--set worker.resources.limits.memory=1000000000
monitoring.podMonitor cannot reach the pods|--set monitoring.podMonitor.enabled=true
test.accessKeySecretName needs tls|--set test.accessKeySecretName=key,tls.enabled=false
tls.allPorts needs tls.enabled=true|--set tls.allPorts=true,tls.enabled=false
tls.allPorts needs tls.enabled=true|--set tls.allPorts=true,mode=single,tls.secretName=
single.publicUrl begins with http://|--set tls.allPorts=true,mode=single
storage.presign=false needs gateways|--set storage.presign=false
storage.presign=false needs gateways|--set storage.presign=false,gateway.publicUrl=https://lake.example,gateway.enabled=false
Use tls.allPorts|--set settings.BRAID_HTTP_TLS_CERT=/cert
Use monitoring.port|--set settings.BRAID_MONITORING=0.0.0.0:9090
Use auth.oidc.issuers|--set settings.BRAID_OIDC_ISSUERS=https://idp.example
monitoring.port is in use|--set monitoring.port=8002
auth.clientCertificates.secretName needs tls|--set auth.clientCertificates.secretName=ca,tls.enabled=false
auth.clientCertificates.crl needs the secret|--set auth.clientCertificates.crl=true
auth.oidc.issuers is not set|--set auth.oidc.secretName=oidc
auth.oidc.issuers[0] has no name|--set auth.oidc.issuers={https://idp.example?audience=a}
auth.oidc.issuers[0] has neither audience nor client-id|--set auth.oidc.issuers={https://idp.example?name=a}
in auth.oidc.secretName|--set auth.oidc.issuers={https://idp.example?name=a&audience=a&ca=%2Fetc%2Fbraid%2Foidc%2Fca}
Set auth.oidc.serviceAccountToken=true|--set auth.oidc.issuers={https://idp.example?name=a&audience=a&token-file=/etc/braid/kubernetes/token}
backup needs mode=cluster|--set mode=single,backup.interval=1d
backup needs mode=cluster|--set mode=single,backup.storage=s3://backups
'/backup/interval'|--set backup.interval=30s
'/backup/keep'|--set backup.keep=0
'/backup/storage'|--set backup.storage=/backups
'/gc/interval'|--set gc.interval=0d
'/gc/interval'|--set gc.interval=7
'/overload/maxRequests'|--set overload.maxRequests=0
'/overload/maxRequests'|--set overload.maxRequests=1000001
'/overload/userRate'|--set overload.userRate=-1
'/overload/repositoryRate'|--set overload.repositoryRate=0.5
'/auth/oidc/issuers/0'|--set auth.oidc.issuers={idp.example}
'/monitoring/port'|--set monitoring.port=80
'storge' not allowed|--set storge.uri=s3://lake
'/mode'|--set mode=clustered
'/kv/pd'|--set kv.pd=pd:2379
'/kv/pd/0'|--set kv.pd={http://pd:2379}
'/kv/prefix'|--set kv.prefix=a&b
'/kv/keyspace'|--set kv.keyspace=a/b
'/kv/retention'|--set kv.retention=0
'/storage/uri'|--set storage.uri=lake
'/storage/express/trees'|--set storage.express.trees=s3://ordinary
'/monitoring/podMonitor/interval'|--set monitoring.podMonitor.interval=30
'/worker/cache/disk'|--set worker.cache.disk=10G
'/metadata/replicas'|--set metadata.replicas=-1
gateway.replicas=0 stops no pods|--set gateway.replicas=0,gateway.autoscaling.enabled=true
restore needs mode=cluster|--set mode=single,restore.backup=s3://lake/b
restore.backup is not set|--set restore.latest=true
'/restore/backup'|--set restore.backup=latest
'/restore/mapStorage/0'|--set restore.backup=s3://lake/b,restore.mapStorage={s3://replica}
extraEnv has BRAID_KV|--set extraEnv[0].name=BRAID_KV
extraEnv has BRAID_DATA|--set mode=single,extraEnv[0].name=BRAID_DATA
'/extraEnv/0'|--set extraEnv[0].value=a
extraVolumes has the name tls|--set extraVolumes[0].name=tls
extraVolumeMounts names the volume ca|--set extraVolumeMounts[0].name=ca
which the worker pods lack|--set worker.extraVolumeMounts[0].name=ca,metadata.extraVolumes[0].name=ca
extraEnv has BRAID_CACHE_DIR|--set worker.extraEnv[0].name=BRAID_CACHE_DIR
extraContainers has the name braid|--set extraContainers[0].name=braid
extraInitContainers has the name a|--set extraContainers[0].name=a,jobs.extraInitContainers[0].name=a
commonLabels has app.kubernetes.io/name|--set commonLabels.app\.kubernetes\.io/name=a
worker.podLabels has app.kubernetes.io/component|--set worker.podLabels.app\.kubernetes\.io/component=a
podAnnotations has braid/settings|--set podAnnotations.braid/settings=a
commonAnnotations has helm.sh/hook|--set commonAnnotations.helm\.sh/hook=a
'/commonLabels/team'|--set commonLabels.team=a/b
extraManifests[0] is no object|--set extraManifests[0].kind=Secret
extraManifests[0] is no object of Kubernetes: error|--set extraManifests[0]=text
enabled=false needs a parent chart|--set enabled=false
single.service.grpcPort and single.service.httpPort|--set mode=single,single.service.httpPort=8001
mode is not set|--set kv.pd=null,kv.postgres.hosts={db},worker.replicas=0
gateway.replicas is for the gateways' own pods|--set mode=compact,gateway.replicas=3
gateway.resources is for the gateways' own pods|--set mode=compact,gateway.resources.limits.memory=1Gi
gateway.nodeSelector is for the gateways' own pods|--set mode=compact,gateway.nodeSelector.a=b
gateway.autoscaling is for the gateways' own pods|--set mode=compact,gateway.autoscaling.enabled=true
gateway.serviceAccount is for the gateways' own pods|--set mode=compact,gateway.serviceAccount.name=a
'/settings/BRAID_S3_CONCURRENCY'|--set settings.BRAID_S3_CONCURRENCY=12
CASES

# Helm shows notes only when it installs, so a copy of the chart renders the warnings as comments.
cp -r helm/braid "$work/chart"
echo '{{ include "braid.warnings" . | replace "\n" "\n# " }}' >"$work/chart/templates/warnings.yaml"

# warns TEXT OPTION… : the smallest values with these options give a warning with the text, or none if the text is empty.
warns() {
  local text=$1 said; shift
  said=$(helm template braid "$work/chart" --values helm/braid/ci/smallest.yaml "$@") || return 1
  if [ -n "$text" ]; then grep -F -- "WARNING: $text" <<<"$said"; else ! grep WARNING: <<<"$said"; fi
}

while IFS='|' read -r text options; do
  # shellcheck disable=SC2086 # options are words
  check "warning '$text': $options" warns "$text" $options
done <<'CASES'
settings.BRAID_S3_CONCURENCY is not a variable|--set-string settings.BRAID_S3_CONCURENCY=9
with newInstallation=true, a mistyped|--set newInstallation=true
|--set-string settings.BRAID_S3_CONCURRENCY=9,settings.AWS_PROFILE=a
settings.BRAID_GC_INTERVAL overrides the 7d|--set gc.interval=7d,settings.BRAID_GC_INTERVAL=1d
|--set-string settings.BRAID_BACKUP_INTERVAL=1d,settings.BRAID_BACKUP_KEEP=3
|--values helm/braid/ci/postgres.yaml --set kv.pd=null
kv.postgres.sslMode=require does not ensure|--values helm/braid/ci/postgres.yaml --set kv.pd=null,kv.postgres.sslMode=require
PostgreSQL gets neither a password nor a certificate|--set kv.pd=null,kv.postgres.hosts={db},mode=compact
worker.cache.memory is above half|--set worker.cache.memory=2Gi
|--set worker.cache.memory=1536Mi
|--set worker.cache.memory=16Gi,worker.resources=null
|--set worker.cache.memory=16Gi,worker.replicas=0
without an fsGroup, the worker pods|--set podSecurityContext.fsGroup=null
|--set openshift=true
the network policies admit nothing from outside|--set mode=compact,gateway.service.type=LoadBalancer
gateway.autoscaling needs a CPU request|--set gateway.autoscaling.enabled=true,gateway.resources=null
|--set metadata.autoscaling.enabled=true,metadata.resources.requests=null,metadata.resources.limits.cpu=2
gateway.ingress.tlsSecretName is not set|--set gateway.ingress.enabled=true,gateway.ingress.host=a
the ingress publishes /metrics|--set gateway.ingress.enabled=true,gateway.ingress.host=a
the ingress does not route|--set gateway.ingress.enabled=true,gateway.ingress.host=a,gateway.s3Domain=s3.a
settings.BRAID_STORAGE has no effect with mode=single|--set mode=single,settings.BRAID_STORAGE=s3://other
the network policies may block the hosts|--set settings.BRAID_WEBHOOK_HOSTS=ci.example
|--values helm/braid/ci/hooks.yaml --set mode=single
|--values helm/braid/ci/highly-available.yaml
|--values helm/braid/ci/alb.yaml --set tls.secretName=
|--values helm/braid/ci/gateway-api.yaml --set tls.secretName=
the network policies admit nothing from outside|--set metadata.service.type=LoadBalancer
the network policies admit nothing from outside|--set metadata.ingress.enabled=true,metadata.ingress.host=a
the network policies admit nothing from outside|--set routes.parentRefs[0].name=a,routes.http.host=a
|--set metadata.service.type=LoadBalancer,networkPolicy.clients[0].ipBlock.cidr=10.0.0.0/8
|--set metadata.service.type=LoadBalancer,networkPolicy.enabled=false
the route publishes /metrics|--set routes.parentRefs[0].name=a,routes.http.host=a
the route leaves out the buckets|--set routes.parentRefs[0].name=a,routes.http.host=a,gateway.s3Domain=s3.a
clients get data from single.publicUrl|--set routes.parentRefs[0].name=a,routes.http.host=a,mode=single
CASES

echo '# {{ include "braid.postgresConnections" . | replace "\n" " " }}' >"$work/chart/templates/connections.yaml"

# needs_connections NUMBER OPTION… : the notes of the example for PostgreSQL ask for that many connections.
needs_connections() {
  helm template braid "$work/chart" --values helm/braid/ci/postgres.yaml "${@:2}" | grep -F "must allow $1 connections"
}

check "connections" needs_connections 30
check "connections with gateways and workers" needs_connections 80 --set mode=cluster
check "connections of a scaled cluster" needs_connections 70 \
  --set kv.postgres.connections=3,worker.replicas=3,metadata.autoscaling.enabled=true,gateway.enabled=false

check "what is rendered" "$venv/bin/python" tests/system/kubernetes/rendered.py
check "a team's values" "$venv/bin/python" tests/system/kubernetes/fitting.py
check "modes and upgrades" "$venv/bin/python" tests/system/kubernetes/modes.py
check "the documented steps" "$venv/bin/python" tests/system/kubernetes/documented.py
check "the chart of the CSI driver" tests/system/kubernetes/csi_chart.sh

check "version" names_this_version helm/braid/Chart.yaml deploy/compose/compose.yaml deploy/kustomize/base/braid.yaml
for file in deploy/grafana/braid.json deploy/prometheus/braid-rules.yaml; do
  check "copy of $file" cmp "$file" "helm/braid/files/$(basename "$file")"
done
check "list of variables: make chart writes it anew" diff <(helm/variables) helm/braid/files/variables.txt
check "table of values" helm/table --check
check "base for Kustomize" deploy/kustomize/render --check
if has_tool kubectl; then
  check "Kustomize: render" kubectl kustomize deploy/kustomize/example
fi
if has_tool promtool; then
  check "alerts" promtool test rules deploy/prometheus/braid-rules.test.yaml
fi

echo "$passed passed, $failed failed"
[ $failed = 0 ]
