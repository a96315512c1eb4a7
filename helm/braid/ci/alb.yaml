# One internal Application Load Balancer for gRPC and HTTP, by the AWS Load Balancer Controller. Its certificate must name both hosts.
masterKey: {secretName: braid-master-key}
kv: {pd: [basic-pd.tikv:2379]}
storage: {uri: s3://lake/braid}
tls: {certManager: {issuer: lake}}
auth: {firstKey: {secretName: braid-first-key}}
metadata:
  ingress:
    enabled: true
    className: alb
    host: grpc.lake.example
    annotations: &alb
      alb.ingress.kubernetes.io/group.name: braid
      alb.ingress.kubernetes.io/scheme: internal
      alb.ingress.kubernetes.io/target-type: ip
      alb.ingress.kubernetes.io/certificate-arn: CERTIFICATE_ARN
      alb.ingress.kubernetes.io/load-balancer-attributes: idle_timeout.timeout_seconds=3600
gateway:
  ingress:
    enabled: true
    className: alb
    host: lake.example
    annotations:
      <<: *alb
      alb.ingress.kubernetes.io/healthcheck-path: /healthz
monitoring: {port: 9090}
networkPolicy:
  loadBalancers: [{ipBlock: {cidr: 10.0.8.0/24}}]
settings: {BRAID_TRUSTED_PROXIES: 10.0.8.0/24}
