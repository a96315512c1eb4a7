# A team's labels, placement, user, sidecar and further objects, on PostgreSQL with workers.
mode: compact
masterKey: {secretName: braid-master-key}
kv: {postgres: {hosts: [db.example], passwordSecretName: braid-postgres}}
storage: {uri: s3://lake/braid}
tls: {secretName: braid-tls}
test: {accessKeySecretName: braid-test-key}

commonLabels: {team: data, cost-center: "0042"}
commonAnnotations: {example.com/owner: "data: platform"}
podLabels: {sidecar.istio.io/inject: "false"}
podAnnotations: {example.com/log-format: text}
nodeSelector: {pool: data}
tolerations: [{key: data, operator: Exists}]
priorityClassName: data
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname}]
topologySpreadConstraints: [{maxSkew: 1, topologyKey: example.com/rack, whenUnsatisfiable: DoNotSchedule}]
podSecurityContext: {runAsUser: 1000660000, fsGroup: 1000660000}
extraVolumes: [{name: shared, emptyDir: {}}]
extraVolumeMounts: [{name: shared, mountPath: /shared}]
extraInitContainers:
  - name: prepare
    image: registry.example/prepare:1
    volumeMounts: [{name: shared, mountPath: /shared}]
    securityContext: &restricted {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
extraContainers:
  - {name: agent, image: "registry.example/agent:1", securityContext: *restricted}
extraManifests:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: "{{ .Release.Name }}-clients"}
    data: {endpoint: 'https://{{ include "braid.name" . }}-metadata:{{ .Values.metadata.service.port }}'}

metadata: {service: {port: 443}}
gateway: {service: {port: 80}}
worker:
  replicas: 2
  nodeSelector: {pool: cache}
  tolerations: [{key: cache, operator: Exists}]
jobs:
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: "1", memory: 1Gi}}
