# Hooks with secrets, and a private CA for S3 and webhooks.
masterKey: {secretName: braid-master-key}
kv: {pd: [basic-pd.tikv]}
storage: {uri: s3://lake/braid}
tls: {secretName: braid-tls}
hooks: {secretName: braid-hooks}
settings: {BRAID_WEBHOOK_HOSTS: "ci.example:8443"}
networkPolicy:
  egress: [{ports: [{port: 8443}]}]
extraEnv:
  - {name: AWS_CA_BUNDLE, value: /etc/corp/ca.pem}
  - {name: SSL_CERT_FILE, value: /etc/corp/ca.pem}
extraVolumes: [{name: corp-ca, configMap: {name: corp-ca}}]
extraVolumeMounts: [{name: corp-ca, mountPath: /etc/corp, readOnly: true}]
