# Certificates for tikv.yaml by cert-manager, from an authority of their own. The last one is Braid's: kv.tls.secretName of the chart.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: tikv-root}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: tikv-authority}
spec:
  secretName: tikv-authority
  commonName: TiKV of Braid
  isCA: true
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {name: tikv-root}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: tikv}
spec: {ca: {secretName: tikv-authority}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: lake-pd}
spec:
  secretName: lake-pd-cluster-secret
  duration: 8760h
  usages: [server auth, client auth]
  dnsNames:
    - lake-pd
    - lake-pd.braid
    - lake-pd.braid.svc
    - "*.lake-pd-peer"
    - "*.lake-pd-peer.braid"
    - "*.lake-pd-peer.braid.svc"
  ipAddresses: [127.0.0.1]
  issuerRef: {name: tikv}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: lake-tikv}
spec:
  secretName: lake-tikv-cluster-secret
  duration: 8760h
  usages: [server auth, client auth]
  dnsNames:
    - lake-tikv
    - lake-tikv.braid
    - lake-tikv.braid.svc
    - "*.lake-tikv-peer"
    - "*.lake-tikv-peer.braid"
    - "*.lake-tikv-peer.braid.svc"
  ipAddresses: [127.0.0.1]
  issuerRef: {name: tikv}
---
# The operator calls PD with this one, to label the stores with their zones. Without labels, PD keeps only one replica of the data.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: lake-operator}
spec:
  secretName: lake-cluster-client-secret
  duration: 8760h
  commonName: TiDB Operator
  usages: [client auth]
  issuerRef: {name: tikv}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: braid-tikv-client}
spec:
  secretName: braid-tikv-client
  duration: 8760h
  commonName: Braid
  usages: [client auth]
  issuerRef: {name: tikv}
