apiVersion: v2
name: braid-csi
description: Gives pods commits of Braid as read-only volumes
type: application
version: 0.7.0
appVersion: "0.7.0"
# That of the chart braid.
kubeVersion: ">=1.30.0-0"
keywords: [csi, volume, data lake, version control]
