# Small enough for one machine.
image: {repository: $REPOSITORY, tag: $TAG}
masterKey: {secretName: test-master-key}
kv:
  pd: ["tikv:2379"]
  tls: {secretName: test-tls, serverName: tikv}
storage:
  uri: s3://braid.local/lake
  region: us-east-1
  endpoint: http://store.$NAMESPACE.svc:9000
  credentialsSecretName: test-storage
tls: {secretName: test-tls}
auth: {firstKey: {secretName: test-key}}
settings: {AWS_EC2_METADATA_DISABLED: "true"}
metadata: {resources: {requests: {cpu: 10m, memory: 64Mi}}}
gateway: {resources: {requests: {cpu: 10m, memory: 64Mi}}}
worker: {cache: {memory: 64Mi, disk: 1Gi}, resources: {requests: {cpu: 10m, memory: 64Mi}}}
coordinator: {disk: 1Gi, resources: {requests: {cpu: 10m, memory: 64Mi}}}
test: {accessKeySecretName: test-key}
