{{- if ne .Values.mode "single" }}
{{- $part := .Values.metadata }}
{{- $pod := dict "root" . "role" "metadata" "part" $part "args" (list "metadata")
  "ports" (list (dict "name" "grpc" "containerPort" 8001) (dict "name" "forward" "containerPort" 8005))
  "env" (list (dict "name" "BRAID_GRPC" "value" "0.0.0.0:8001") (dict "name" "BRAID_FORWARD_LISTEN" "value" "0.0.0.0:8005")) }}
{{- if eq (include "braid.gatewayRole" .) "metadata" }}
{{- $_ := set $pod "args" (list "metadata" "--with-gateway") }}
{{- $_ := set $pod "labels" (include "braid.gatewayLabel" .) }}
{{- with .Values.gateway.s3Domain }}{{ $_ := set $pod "env" (append $pod.env (dict "name" "BRAID_S3_DOMAIN" "value" .)) }}{{ end }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "braid.metadata" (dict "root" . "role" "metadata" "suffix" "metadata") | nindent 2 }}
spec:
  {{- include "braid.replicas" $pod }}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {{- include "braid.selector" $pod | nindent 6 }}
  template: {{- include "braid.pod" $pod | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata: {{- include "braid.metadata" (dict "root" . "role" "metadata" "suffix" "metadata" "annotations" $part.service.annotations) | nindent 2 }}
spec:
  type: {{ $part.service.type }}
  selector: {{- include "braid.selector" $pod | nindent 4 }}
  ports:
    - {name: grpc, port: {{ include "braid.servicePort" (dict "root" . "port" "grpc") }}, targetPort: grpc{{ include "braid.grpcProtocol" . }}}
{{- with $part.ingress }}
{{- if .enabled }}
{{- $isEncrypted := not (empty (include "braid.tlsSecret" $)) }}
{{- $protocol := ternary "HTTPS" "HTTP" $isEncrypted }}
{{- $alb := dict "backend-protocol" $protocol "backend-protocol-version" "GRPC"
  "healthcheck-protocol" $protocol "healthcheck-path" "/grpc.health.v1.Health/Check" "success-codes" "0" }}
{{- $nginx := dict "backend-protocol" (ternary "GRPCS" "GRPC" $isEncrypted) "proxy-body-size" "0" "proxy-read-timeout" "3600" }}
{{- $annotations := merge (dict) (.annotations | default dict) }}
{{- range $controller, $defaults := dict "alb" $alb "nginx" $nginx }}
{{- range $name, $value := $defaults }}
{{- $_ := merge $annotations (dict (printf "%s.ingress.kubernetes.io/%s" $controller $name) $value) }}
{{- end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{- include "braid.metadata" (dict "root" $ "role" "metadata" "suffix" "metadata" "annotations" $annotations) | nindent 2 }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecretName }}
  tls:
    - {hosts: [{{ quote .host }}], secretName: {{ quote .tlsSecretName }}}
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ include "braid.name" $ }}-metadata, port: {name: grpc}}}
{{- end }}
{{- end }}
{{- end }}
