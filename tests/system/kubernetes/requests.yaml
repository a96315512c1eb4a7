# The tests share a busy machine, on which a pod without a request would get almost no processor time.
apiVersion: v1
kind: LimitRange
metadata: {name: requests}
spec:
  limits: [{type: Container, defaultRequest: {cpu: 10m}}]
