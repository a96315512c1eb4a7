masterKey: {secretName: braid-master-key}
kv: {pd: [pd:2379]}
storage: {uri: s3://lake/braid}
tls: {secretName: braid-tls}
settings: {OTEL_EXPORTER_OTLP_ENDPOINT: "http://collector.monitoring:4318", BRAID_LOG_FORMAT: json}
networkPolicy:
  egress:
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
      ports: [{port: 4318}]
  monitoring: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
monitoring:
  podMonitor: {enabled: true, labels: {release: prometheus}}
  alerts: {enabled: true, labels: {release: prometheus}, docsUrl: "https://git.example/braid/docs"}
  dashboard: {enabled: true}
