# -- Where the driver reaches Braid by gRPC over TLS, such as `https://braid-metadata.braid.svc:8001`. Required
endpoint: ""

ca:
  # -- Secret in the driver's namespace with the CA of the endpoint's certificate; by default the public CAs of the image
  secretName: ""
  # -- ConfigMap with that CA, instead of `ca.secretName`
  configMapName: ""
  # -- The key of the secret or ConfigMap that holds it. No other key is mounted
  key: ca.crt

image:
  # -- Where the image is. It is that of the servers: build it with `make image` and push it to your registry
  repository: localhost/braid
  # -- Tag; by default the version of the chart's Braid
  tag: ""
  # -- Digest, such as `sha256:…`; comes before the tag
  digest: ""
  # -- When machines pull it
  pullPolicy: IfNotPresent
  # -- Names of secrets for the registry
  pullSecrets: []

# -- The name that pods give in `csi.driver`. Each installation of this chart in a cluster needs its own
driverName: csi.braid
# -- The kubelet's folder on the machines, which is its `--root-dir`
kubeletDir: /var/lib/kubelet
# -- Most volumes on one machine; by default one for each 64 MiB of the memory limit, up to 128. Each needs at least 32 MiB
maxVolumes: null

token:
  # -- Audience of the service account tokens with which pods sign in. It must be an `audience` of Braid's issuer for Kubernetes
  audience: braid
  # -- How long a token is valid, in seconds. Kubernetes allows no less than 600, which leaves only about a minute to renew it
  expirationSeconds: 3600

cache:
  # -- Disk space for cached data, for all volumes of a machine together
  size: 10Gi
  # -- Where it is, as the source of a pod's volume, such as `{hostPath: {path: /mnt/ssd/braid}}`; by default an `emptyDir`
  volume: {}

dataCache:
  # -- Read from the workers' [data cache](../../docs/operations/data-cache.md). On Kubernetes 1.35 or newer, the driver prefers workers in its own zone
  enabled: false

log:
  # -- What is [logged](../../docs/operations/logs-and-traces.md), as in `BRAID_LOG`
  level: info
  # -- `text` or `json`
  format: text

# -- Resources on each machine. The memory limit is required, because it is the budget of all volumes together
resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}
# -- When an upgrade replaces the driver's pods. A replacement [interrupts the machine's volumes](../../docs/guides/kubernetes-volumes.md#restarts-and-upgrades), so by default you delete each pod yourself
updateStrategy: {type: OnDelete}
# -- Priority class of the pods. This one keeps them from being evicted before the pods that they serve
priorityClassName: system-node-critical
# -- Labels of the machines to run on. Pods on other machines get no volumes
nodeSelector: {kubernetes.io/os: linux}
# -- Taints of machines to tolerate; by default all
tolerations: [{operator: Exists}]
# -- More rules for the machines to run on, as `affinity` of a pod
affinity: {}

serviceAccount:
  # -- Make a service account; otherwise `name` must exist. The driver gets no token for it, but an admission policy can allow its privileges by this account
  create: true
  # -- Its name, if not that of the daemon set
  name: ""
  # -- Annotations
  annotations: {}

# -- Labels of all objects and pods
commonLabels: {}
# -- Annotations of all objects
commonAnnotations: {}
# -- Labels of the pods
podLabels: {}
# -- Annotations of the pods
podAnnotations: {}
# -- More variables for the driver, as `env` of a container. They cannot be credentials for Braid
extraEnv: []
# -- More volumes, as `volumes` of a pod
extraVolumes: []
# -- Where the driver has them, as `volumeMounts` of a container
extraVolumeMounts: []
# -- More containers beside the driver, as `containers` of a pod
extraContainers: []
# -- Containers that run before the driver, as `initContainers` of a pod
extraInitContainers: []
# -- More objects, each a map or a text of YAML. Their texts are templates, such as `{{ .Release.Name }}`
extraManifests: []

# -- Name of the daemon set; by default that of the release, with `-csi` unless it has that word
fullnameOverride: ""

# -- For a parent chart's `condition`. The chart itself refuses `false`
enabled: true

global:
  # -- Registry that replaces the one in `image.repository`
  imageRegistry: ""
  # -- More secrets for the registry, each a name or `{name: NAME}`
  imagePullSecrets: []
