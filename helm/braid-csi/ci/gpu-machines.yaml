# Only on the machines for training, with a cache on their local disks and the workers' data cache behind it.
endpoint: https://braid-metadata.braid.svc:8001
ca: {configMapName: braid-ca}
image: {repository: registry.example/braid, pullSecrets: [registry]}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: nvidia.com/gpu.present, operator: Exists}]}]
cache: {size: 500Gi, volume: {hostPath: {path: /mnt/ssd/braid, type: DirectoryOrCreate}}}
dataCache: {enabled: true}
resources: {requests: {cpu: "1", memory: 4Gi}, limits: {memory: 4Gi}}
log: {format: json}
commonLabels: {team: ml}
