masterKey: {secretName: braid-master-key}
kv: {pd: [pd-0.pd:2379, pd-1.pd:2379, pd-2.pd:2379]}
storage: {uri: s3://lake/braid, region: eu-north-1}
tls: {secretName: braid-tls}
metadata:
  autoscaling: {enabled: true, min: 3, max: 12}
  serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/braid"}}
gateway:
  autoscaling: {enabled: true, min: 3}
  s3Domain: s3.lake.example
  ingress: {enabled: true, className: nginx, host: lake.example, routeS3Domain: true, tlsSecretName: lake-tls}
auth: {firstKey: {secretName: braid-first-key}}
networkPolicy:
  loadBalancers: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress}}}]
monitoring: {port: 9090}
worker: {replicas: 3, cache: {disk: 200Gi, storageClass: local}}
backup: {interval: 1d, keep: 14, storage: s3://lake-backups/braid}
gc: {interval: 7d}
overload: {maxRequests: 2048, userRate: 5000, repositoryRate: 20000}
