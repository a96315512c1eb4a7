# Routes of Gateway API for gRPC and HTTP, with TLS from the Gateway to the pods.
masterKey: {secretName: braid-master-key}
kv: {pd: [basic-pd.tikv:2379]}
storage: {uri: s3://lake/braid}
tls: {allPorts: true, certManager: {issuer: lake}}
auth: {firstKey: {secretName: braid-first-key}}
gateway: {s3Domain: s3.lake.example}
routes:
  parentRefs: [{name: public, namespace: gateways, sectionName: https}]
  caConfigMapName: braid-ca
  grpc: {host: grpc.lake.example}
  http: {host: lake.example, routeS3Domain: true}
monitoring: {port: 9090}
networkPolicy:
  loadBalancers: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: gateways}}}]
