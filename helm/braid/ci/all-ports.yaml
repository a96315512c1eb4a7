# TLS on every port, and a monitoring port that the ingress does not publish.
masterKey: {secretName: braid-master-key}
kv: {pd: [basic-pd.tikv:2379]}
storage: {uri: s3://lake/braid}
tls: {allPorts: true, certManager: {issuer: lake}}
gateway:
  ingress: {enabled: true, className: nginx, host: lake.example, tlsSecretName: lake-tls}
worker: {cache: {dataPercent: 75}}
monitoring: {port: 9090, podMonitor: {enabled: true}}
networkPolicy:
  monitoring: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
test: {accessKeySecretName: braid-test-key}
