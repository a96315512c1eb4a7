# Stops the servers, and restores the newest backup from a replica of the bucket.
masterKey: {secretName: braid-master-key}
kv: {pd: [basic-pd.tikv]}
storage: {uri: s3://replica/braid, credentialsSecretName: braid-s3}
tls: {secretName: braid-tls}
restore:
  backup: s3://replica/braid/_backups
  latest: true
  mapStorage: [s3://lake=s3://replica]
