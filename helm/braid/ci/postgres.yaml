# The smallest cluster that survives a lost machine: two pods over a PostgreSQL with a synchronous standby.
mode: compact
masterKey: {secretName: braid-master-key}
auth: {firstKey: {secretName: braid-first-key}}
kv:
  postgres:
    hosts: [db1.example, "db2.example:6432"]
    passwordSecretName: braid-postgres
    caSecretName: braid-postgres-ca
storage: {uri: s3://lake/braid}
tls: {secretName: braid-tls}
