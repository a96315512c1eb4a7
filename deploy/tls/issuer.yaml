# A private certificate authority for Braid's pods, by cert-manager: tls.certManager.issuer=lake of the chart.
# It is not TiKV's authority, so its certificates give no access to TiKV.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: lake-root}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: lake-authority}
spec:
  secretName: lake-authority
  commonName: Braid
  isCA: true
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: lake-root}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: lake}
spec: {ca: {secretName: lake-authority}}
