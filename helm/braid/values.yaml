# -- [Which pods run](../../docs/reference/helm-chart.md#what-runs). `compact`: two that are each node and gateway. `cluster`: separate nodes, gateways, workers and coordinators. `single`: one that keeps everything on one volume, to try Braid. By default a release keeps its mode, and a new one is `compact` on PostgreSQL and `cluster` on TiKV. On PostgreSQL, `helm template` and Argo CD need the value
mode: ""

image:
  # -- Where the image is. There is no public one: build it with `make image` and push it to your registry
  repository: localhost/braid
  # -- Tag; by default the version of the chart's Braid
  tag: ""
  # -- Digest, such as `sha256:…`; comes before the tag
  digest: ""
  # -- When nodes pull it
  pullPolicy: IfNotPresent
  # -- Names of secrets for the registry
  pullSecrets: []

masterKey:
  # -- Secret with the master key, which encrypts stored access keys: 64 hexadecimal digits from `openssl rand -hex 32`. Required in a cluster
  secretName: ""
  # -- The key of the secret that holds it
  key: master.key

kv:
  postgres:
    # -- Servers of [PostgreSQL](../../docs/operations/postgresql.md), `HOST` or `HOST:PORT` each. Braid uses the first that is no standby. A cluster needs these or `kv.pd`
    hosts: []
    # -- The database
    database: braid
    # -- The user, who needs the privilege `CREATE` on the database, or owns an empty schema
    user: braid
    # -- The schema, if it is not `braid`. Several installations can share a database
    schema: ""
    # -- Secret with the user's password. New connections use a changed one without a restart
    passwordSecretName: ""
    # -- The key of the secret that holds it
    passwordKey: password
    # -- libpq's `sslmode`
    sslMode: verify-full
    # -- Secret with `ca.crt`, the CA of the server's certificate; by default the public CAs of the image
    caSecretName: ""
    # -- Secret with `tls.crt` and `tls.key`, if PostgreSQL asks for a client certificate
    certificateSecretName: ""
    # -- Most connections of a pod for reads. It opens one more for commits, and one for each large transaction
    connections: 8
  # -- Members of TiKV's PD, `HOST:PORT` each, instead of `kv.postgres`. The remaining values of `kv` are for TiKV
  pd: []
  # -- Keyspace of the TiKV cluster, if it has keyspaces
  keyspace: ""
  # -- Beginning of all keys, so that several installations can share a TiKV cluster
  prefix: ""
  # -- Whether a new or restored store spreads its hot keys over several regions. Servers refuse an existing store that is not spread
  spread: false
  # -- Whether calls to a TiKV store share `BatchCommands` streams, which saves CPU time
  batchCommands: false
  # -- Hours for which TiKV keeps old versions; `off` if another program collects them
  retention: 24
  tls:
    # -- Secret with `ca.crt`, and `tls.crt` and `tls.key` if TiKV asks for a client certificate. Without it, connections to TiKV are not encrypted
    secretName: ""
    # -- Whether the secret has a client certificate
    clientCertificate: true
    # -- Name in the certificates of TiKV and PD, if it is not that of their addresses
    serverName: ""

storage:
  # -- Where data and committed trees are: `s3://BUCKET/PREFIX` or `az://CONTAINER@ACCOUNT/PREFIX`. Required in a cluster
  uri: ""
  # -- Region of the bucket; on AWS it is found without
  region: ""
  # -- Endpoint of the storage, if it is not AWS's or Azure's
  endpoint: ""
  # -- The same endpoint as clients reach it, if that differs
  publicUrl: ""
  # -- Give clients presigned URLs of the bucket. If false, [all data passes through the gateways](../../docs/operations/private-bucket.md)
  presign: true
  # -- Secret with the access key of the storage. Leave it out where pods have a role: see `serviceAccount.annotations` of each part
  credentialsSecretName: ""
  azure:
    # -- [Credentials for Azure](../../docs/operations/azure.md#credentials): `key` or `sas` from `storage.credentialsSecretName`, `workload-identity` or `managed-identity`
    credentials: ""
    # -- URL that issues the tokens of a managed identity
    identityEndpoint: ""
    # -- Declare that nothing replicates the containers; without it, no erasure is complete
    unreplicated: false
  express:
    # -- Directory bucket for a copy of committed trees: `s3://NAME--ZONE--x-s3/PREFIX`. Workers then run in its zone
    trees: ""
    # -- Directory bucket for the data of new uploads, which is lost if its zone is lost
    data: ""
    # -- When a commit is answered: `durable`, or `express` as soon as it is in `trees`
    durability: durable
    # -- Label of Kubernetes' nodes with the id of their zone; empty lets workers run anywhere
    zoneLabel: topology.k8s.aws/zone-id

tls:
  # -- Whether gRPC is encrypted. Clients send access keys by TLS only, or to their own machine: turn it off only if something in front of the nodes does it
  enabled: true
  # -- Also encrypt the HTTP and monitoring ports, and the workers' port for data. The certificate must [name them](../../docs/reference/helm-chart.md#tls)
  allPorts: false
  # -- Secret with `tls.crt` and `tls.key`, and `ca.crt` if clients do not know the CA, or for the PodMonitor with `tls.allPorts`
  secretName: ""
  certManager:
    # -- Issuer of cert-manager that makes the certificate, instead of `tls.secretName`
    issuer: ""
    # -- `Issuer` or `ClusterIssuer`
    kind: Issuer
    # -- More names for the certificate, such as the one that clients outside of the cluster use
    dnsNames: []
    # -- Also name `localhost`, `127.0.0.1` and `::1`, so that `kubectl port-forward` works. Turn it off if the issuer refuses them
    localhost: true
    # -- How long a certificate is valid. Servers read a renewed one without a restart
    duration: 8760h
    # -- How long before that it is renewed
    renewBefore: 1440h

auth:
  firstKey:
    # -- Secret with `BRAID_ACCESS_KEY_ID` and `BRAID_SECRET_ACCESS_KEY`. They become the key of the user `admin` if no key was ever created
    secretName: ""
  clientCertificates:
    # -- Secret with `ca.crt`, the CA of the certificates with which clients sign in. Gateways accept them only with `tls.allPorts`
    secretName: ""
    # -- Whether the secret also has `ca.crl`, a certificate revocation list
    crl: false
  oidc:
    # -- OpenID Connect issuers, each a URL with options, such as `https://idp.example/realm?name=corp&client-id=braid`
    issuers: []
    # -- Secret with the files that the options name, mounted at `/etc/braid/oidc`
    secretName: ""
    # -- Give nodes and gateways `token` and `ca.crt` in `/etc/braid/kubernetes`, for Kubernetes' own issuer
    serviceAccountToken: false

# -- Begin a [new installation](../../docs/reference/servers.md#the-first-start) in an empty key-value store, although `storage.uri` holds another or the release has used another store. Remove it afterwards
newInstallation: false

backup:
  # -- Make a [backup](../../docs/operations/backups.md) this often, such as `12h` or `1d`; by default only `braid backup` makes one. Not with `mode: single`
  interval: ""
  # -- Number of scheduled backups to keep
  keep: 7
  # -- Write [incremental backups](../../docs/operations/backups.md) even though the installation was upgraded from 0.4 or earlier
  incremental: false
  # -- Where backups are written: `s3://BUCKET/PREFIX`; by default `_backups/` under `storage.uri`. Nodes, gateways and workers need access to it
  storage: ""

restore:
  # -- Stop the servers and [restore this backup](../../docs/operations/disaster-recovery.md#on-kubernetes) in a job: `s3://BUCKET/PREFIX/NAME`. Remove it afterwards to start them
  backup: ""
  # -- `restore.backup` is a folder of backups, of which the newest finished one is restored
  latest: false
  # -- Restore under a new master key, without the access keys
  withoutSecrets: false
  # -- Replicas that replace lost buckets, each as `s3://OLD-BUCKET=s3://NEW-BUCKET`
  mapStorage: []
  # -- More options of `braid backup restore`, such as `--spread`
  extraArgs: []

gc:
  # -- [Collect the garbage](../../docs/operations/garbage-collection.md) of each repository that has retention rules this often, such as `7d`; by default only `braid gc run` does
  interval: ""

overload:
  # -- Requests that each node or gateway [works on at once](../../docs/operations/overload.md); as many more may wait
  maxRequests: 4096
  # -- Requests a second of each user, to each node or gateway; 0 for no limit
  userRate: 0
  # -- Requests a second for each repository, to each node or gateway; 0 for no limit
  repositoryRate: 0

# -- More variables for all servers, such as `BRAID_S3_CONCURRENCY: "512"`: docs/reference/configuration.md lists them. `mode: single` takes [only some](../../docs/reference/helm-chart.md#one-pod)
settings: {}

hooks:
  # -- Secret with the [variables of hooks](../../docs/reference/helm-chart.md#hooks-variables-and-files). Its key `TOKEN` becomes `LAKEFSACTION_TOKEN`
  secretName: ""

# -- More variables for Braid's containers in all pods, as `env` of a container. They can have any name and come from secrets
extraEnv: []
# -- More volumes for all pods, such as a CA file, as `volumes` of a pod
extraVolumes: []
# -- Where Braid's containers mount them, as `volumeMounts` of a container
extraVolumeMounts: []
# -- More containers for all pods. In jobs and the test they become sidecars, which end with Braid's container
extraContainers: []
# -- More init containers for all pods
extraInitContainers: []
# -- More objects, each a map or a text of YAML. Their texts are templates, such as `{{ .Release.Name }}`
extraManifests: []

# -- Labels of all objects and pods. They are not added to selectors or volume claims
commonLabels: {}
# -- Annotations of all objects; those of pods are in `podAnnotations`
commonAnnotations: {}
# -- Labels of all pods
podLabels: {}
# -- Annotations of all pods
podAnnotations: {}
# -- Labels of the Kubernetes nodes on which all pods run
nodeSelector: {}
# -- Taints of Kubernetes nodes that all pods tolerate
tolerations: []
# -- Affinity of all pods. A `podAntiAffinity` replaces the chart's, which prefers a machine for each server of a kind
affinity: {}
# -- Spread of all pods, in place of the chart's, which prefers an even spread of servers over zones
topologySpreadConstraints: []
# -- Priority class of all pods
priorityClassName: ""
# -- Fields of the security context of all pods. They are added to the chart's, which has 65532 as `runAsUser`, `runAsGroup` and `fsGroup`. A `null` removes a field, and `{}` removes those three
podSecurityContext: null
# -- Fields of the security context of Braid's containers. They are added to the chart's, which meets the standard `restricted`
securityContext: {}
# -- Let OpenShift choose the user and the groups, and let pods reach its DNS: `true`, `false`, or `auto` if the cluster has the API `security.openshift.io/v1`
openshift: auto

metadata:
  # -- Number of metadata nodes, which serve gRPC; 0 stops them
  replicas: 2
  # -- Resources of each
  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 4Gi}}
  ingress:
    # -- Route a host to the gRPC port of the nodes, which the command line and Python use
    enabled: false
    # -- Ingress class
    className: ""
    # -- Host name, which must differ from that of the gateways
    host: ""
    # -- Secret with the certificate of the host
    tlsSecretName: ""
    # -- Annotations of the ingress. They override the chart's own, which make the AWS Load Balancer Controller and ingress-nginx use gRPC
    annotations: {}
  autoscaling:
    # -- Let a HorizontalPodAutoscaler set the number
    enabled: false
    # -- Smallest number
    min: 2
    # -- Largest number
    max: 10
    # -- Use of requested processor time to aim at, in percent
    cpu: 70
  service:
    # -- Type of the service
    type: ClusterIP
    # -- Port of the service
    port: 8001
    # -- Annotations of the service, such as those for a load balancer
    annotations: {}
  serviceAccount:
    # -- Make a service account; otherwise `name` must exist
    create: true
    # -- Its name, if not that of the deployment
    name: ""
    # -- Annotations, such as `eks.amazonaws.com/role-arn` for a cloud role
    annotations: {}
  # As at the top, for these pods only.
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext: {}
  securityContext: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraContainers: []
  extraInitContainers: []

gateway:
  # -- Serve lakeFS's REST API and the S3 API
  enabled: true
  # -- Number of gateways with `mode: cluster`; 0 stops them. With `mode: compact`, the values of `metadata` describe the pods
  replicas: 2
  # -- URL at which clients reach the gateways, without a path. Required with `storage.presign: false`
  publicUrl: ""
  # -- Domain of the S3 API, so that `REPOSITORY.DOMAIN` is a bucket
  s3Domain: ""
  # -- Resources of each
  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 4Gi}}
  ingress:
    # -- Route a host to the gateways. Their port is encrypted only with `tls.allPorts`
    enabled: false
    # -- Ingress class
    className: ""
    # -- Host name
    host: ""
    # -- Also route `gateway.s3Domain` and its subdomains. The certificate must name `DOMAIN` and `*.DOMAIN`
    routeS3Domain: false
    # -- Secret with the certificate of the host
    tlsSecretName: ""
    # -- Annotations of the ingress. They override the chart's own, which let ingress-nginx stream uploads of any size
    annotations: {}
  autoscaling:
    # -- Let a HorizontalPodAutoscaler set the number
    enabled: false
    # -- Smallest number
    min: 2
    # -- Largest number
    max: 10
    # -- Use of requested processor time to aim at, in percent
    cpu: 70
  service:
    # -- Type of the service
    type: ClusterIP
    # -- Port of the service
    port: 8000
    # -- Annotations of the service, such as those for a load balancer
    annotations: {}
  serviceAccount:
    # -- Make a service account; otherwise `name` must exist
    create: true
    # -- Its name, if not that of the deployment
    name: ""
    # -- Annotations, such as `eks.amazonaws.com/role-arn` for a cloud role
    annotations: {}
  # As at the top, for these pods only.
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext: {}
  securityContext: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraContainers: []
  extraInitContainers: []

worker:
  # -- Number of workers, which keep committed trees and compute large ones for all nodes. By default 2 with `mode: cluster`, and none with `mode: compact`. A lower number deletes the other workers' volumes
  replicas: null
  cache:
    # -- Memory for trees; keep it at half of the memory limit or less
    memory: 1Gi
    # -- Size of the volume for more trees
    disk: 20Gi
    # -- Percent of the volume for the data of objects, which clients in the cluster then read from port 8004; 0 for none
    dataPercent: 0
    # -- Storage class of the volume: a local disk is best, as nothing on it is missed
    storageClass: ""
  # -- Resources of each
  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 3Gi}}
  serviceAccount:
    # -- Make a service account; otherwise `name` must exist
    create: true
    # -- Its name, if not that of the stateful set
    name: ""
    # -- Annotations, such as `eks.amazonaws.com/role-arn` for a cloud role
    annotations: {}
  # As at the top, for these pods only.
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext: {}
  securityContext: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraContainers: []
  extraInitContainers: []

coordinator:
  # -- Run coordinators, which tell nodes of workers that come and go. Otherwise nodes are given a list, and replaced when it changes. With them, and on Kubernetes 1.35 or newer, nodes prefer workers in their own zone
  enabled: true
  # -- Number of coordinators: 3 bear the loss of one, 5 of two; 1 will do if changes may wait while it is down
  replicas: 3
  # -- Size of the volume of each
  disk: 5Gi
  # -- Storage class of the volumes
  storageClass: ""
  # -- Resources of each
  resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 512Mi}}
  serviceAccount:
    # -- Make a service account; otherwise `name` must exist
    create: true
    # -- Its name, if not that of the stateful set
    name: ""
    # -- Annotations
    annotations: {}
  # As at the top, for these pods only.
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext: {}
  securityContext: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraContainers: []
  extraInitContainers: []

single:
  # -- Size of the volume of `mode: single`
  disk: 10Gi
  # -- Storage class of the volume
  storageClass: ""
  # -- How clients reach the HTTP port, from which they get data. The default fits `kubectl port-forward`
  publicUrl: http://127.0.0.1:8000
  # -- Resources of the pod
  resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 2Gi}}
  service:
    # -- Port of the service for gRPC
    grpcPort: 8001
    # -- Port of the service for HTTP
    httpPort: 8000
    # -- Annotations of the service
    annotations: {}
  # As at the top, for these pods only.
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext: {}
  securityContext: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraContainers: []
  extraInitContainers: []

jobs:
  # -- Resources of the upgrade check and of the test, if not 50m of CPU and 64Mi, with a memory limit of 512Mi and 1Gi. A restore has those of a node
  resources: {}
  # As at the top, for these pods only.
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podSecurityContext: {}
  securityContext: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  extraContainers: []
  extraInitContainers: []

routes:
  # -- Gateways of [Gateway API](../../docs/operations/kubernetes.md#clients-outside-the-cluster) that the routes attach to, as `parentRefs` of a route
  parentRefs: []
  # -- ConfigMap with `ca.crt`, the CA of the pods' certificate. Required if a route leads to an encrypted port
  caConfigMapName: ""
  grpc:
    # -- Host name for the command line and Python; without it, there is no route for gRPC
    host: ""
    # -- `GRPCRoute`, or `HTTPRoute` for a controller that applies a BackendTLSPolicy only to that kind
    kind: GRPCRoute
  http:
    # -- Host name for the web UI and the HTTP APIs; without it, there is no route for them
    host: ""
    # -- Also route `gateway.s3Domain` and its subdomains
    routeS3Domain: false
  # -- How long a request by an HTTPRoute may take, such as `1h`; `0s` for no limit, and empty for the controller's default
  timeout: 1h
  # -- Annotations of the routes
  annotations: {}

networkPolicy:
  # -- Limit who reaches the pods, and whom they reach
  enabled: true
  # -- Who may call nodes and gateways, as `from` of a NetworkPolicy: by default, pods of the same namespace. An empty list admits no client
  clients: [{podSelector: {}}]
  # -- Who else may call nodes and gateways: the subnets of a load balancer as `ipBlock`, or the namespace of a controller's proxies
  loadBalancers: []
  # -- Who may read metrics
  monitoring: []
  # -- Where PostgreSQL is, or TiKV and PD are, as `to` of a NetworkPolicy; by default anywhere
  kv: []
  # -- Ports of TiKV's stores; those of PD and PostgreSQL are known
  kvPorts: [20160]
  # -- Where the storage is; by default anywhere, as the addresses of S3 change
  storage: []
  # -- Where the issuers of `auth.oidc.issuers` are; by default anywhere, on the ports of their URLs
  issuers: []
  # -- More rules for what pods may reach
  egress: []

monitoring:
  # -- Port for `/metrics` and `/readyz`, such as 9090, which no service or ingress publishes. With 0 they are on the HTTP port
  port: 0
  podMonitor:
    # -- Have Prometheus Operator read the metrics of all pods. `networkPolicy.monitoring` must let its Prometheus in
    enabled: false
    # -- How often they are read
    interval: 30s
    # -- Labels by which your Prometheus chooses it, such as `release: prometheus`
    labels: {}
  alerts:
    # -- Make a PrometheusRule with the alerts of docs/operations/alerts.md
    enabled: false
    # -- Labels by which your Prometheus chooses it
    labels: {}
    # -- Where people read the folder `docs`, such as `https://git.example/braid/docs`: alerts link to it
    docsUrl: ""
  dashboard:
    # -- Make a ConfigMap with the dashboard, for the sidecar of Grafana's chart
    enabled: false
    # -- Labels by which the sidecar finds it
    labels: {grafana_dashboard: "1"}

podDisruptionBudget:
  # -- Let Kubernetes take away one pod of each kind at a time only
  enabled: true

upgradeCheck:
  # -- Before an upgrade or a rollback changes anything, check that the version to come can use what is stored, and that its store is not another, empty one
  enabled: true

test:
  # -- Secret with an access key (`BRAID_ACCESS_KEY_ID`, `BRAID_SECRET_ACCESS_KEY`), with which `helm test` runs `braid demo`. Each run leaves a repository. The secret of the certificate must have `ca.crt`
  accessKeySecretName: ""

# -- Added to the release's name in all names, and the pods' label `app.kubernetes.io/name`. Two instances in one parent chart need different ones. Set it before the first installation
nameOverride: ""
# -- Beginning of all names; by default that of the release
fullnameOverride: ""

# -- For a parent chart's `condition`. The chart itself refuses `false`
enabled: true

global:
  # -- Registry that replaces the one in `image.repository`
  imageRegistry: ""
  # -- More secrets for the registry, each a name or `{name: NAME}`
  imagePullSecrets: []
