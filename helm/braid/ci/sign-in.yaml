# Sign-in by client certificates, by an identity provider, and by the tokens of Kubernetes' service accounts.
masterKey: {secretName: braid-master-key}
kv: {pd: [basic-pd.tikv:2379]}
storage: {uri: s3://lake/braid}
tls: {allPorts: true, secretName: braid-tls}
auth:
  firstKey: {secretName: braid-first-key}
  clientCertificates: {secretName: braid-client-ca, crl: true}
  oidc:
    issuers:
      - https://idp.example:8443/realm?name=corp&client-id=braid&client-secret-file=/etc/braid/oidc/client-secret
      - https://kubernetes.default.svc.cluster.local?name=pods&audience=braid&ca=/etc/braid/kubernetes/ca.crt&token-file=/etc/braid/kubernetes/token
    secretName: braid-oidc
    serviceAccountToken: true
settings: {BRAID_AUDIT_RETENTION: 90d}
networkPolicy:
  # Policies see the port of the API server, not that of its service.
  egress: [{ports: [{port: 6443}]}]
