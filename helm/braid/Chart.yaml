apiVersion: v2
name: braid
description: Versions the files in an S3 bucket as Git versions source code
type: application
version: 0.7.0
appVersion: "0.7.0"
# The first with `sleep` in preStop hooks, which an image without a shell needs.
kubeVersion: ">=1.30.0-0"
keywords: [data lake, version control, s3, lakefs]
