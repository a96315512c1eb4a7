# Braid for those without Helm. Copy this folder and make it yours, then: kubectl apply --kustomize FOLDER
# Before, make the secrets braid-master-key, braid-tls and braid-tikv-client: docs/operations/kubernetes.md says what is in them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: braid
resources: [../base]
images:
  - name: localhost/braid
    newName: registry.example/braid
    newTag: 0.7.0
configMapGenerator:
  - name: braid
    behavior: merge
    literals:
      - BRAID_STORAGE=s3://lake/braid
replicas:
  - name: braid-metadata
    count: 3
