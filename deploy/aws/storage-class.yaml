# The storage class that deploy/tikv and docs/operations/tikv.md name. EKS has no default class. Needs the add-on aws-ebs-csi-driver.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: gp3}
provisioner: ebs.csi.aws.com
parameters: {type: gp3, encrypted: "true"}
# A volume is made in the zone that its pod is scheduled to.
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
