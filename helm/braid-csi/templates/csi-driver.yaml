apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: {{ quote .Values.driverName }}
  {{- include "braid-csi.metadata" (dict "root" .) | nindent 2 }}
spec:
  attachRequired: false
  volumeLifecycleModes: [Ephemeral]
  podInfoOnMount: true
  # Otherwise the kubelet would try to change the owner of every file.
  fsGroupPolicy: None
  # Each repeated publish brings the current token or secret, and mounts a volume again after a restart of the driver.
  requiresRepublish: true
  tokenRequests:
    - audience: {{ quote .Values.token.audience }}
      expirationSeconds: {{ int64 .Values.token.expirationSeconds }}
