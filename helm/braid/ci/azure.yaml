# Storage in Azure, by the workload identity of AKS.
masterKey: {secretName: braid-master-key}
kv: {pd: [basic-pd.tikv]}
storage:
  uri: az://lake@acme/braid
  azure: {credentials: workload-identity, unreplicated: true}
tls: {secretName: braid-tls}
metadata:
  serviceAccount: {annotations: {azure.workload.identity/client-id: 00000000-0000-0000-0000-000000000000}}
gateway:
  serviceAccount: {annotations: {azure.workload.identity/client-id: 00000000-0000-0000-0000-000000000000}}
worker:
  serviceAccount: {annotations: {azure.workload.identity/client-id: 00000000-0000-0000-0000-000000000000}}
