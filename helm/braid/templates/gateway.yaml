{{- $role := include "braid.gatewayRole" . }}
{{- $part := .Values.gateway }}
{{- if eq $role "gateway" }}
{{- $pod := dict "root" . "role" "gateway" "part" $part "args" (list "gateway")
  "ports" (list (dict "name" "forward" "containerPort" 8005))
  "env" (list (dict "name" "BRAID_FORWARD_LISTEN" "value" "0.0.0.0:8005")) }}
{{- with $part.s3Domain }}
{{- $_ := set $pod "env" (append $pod.env (dict "name" "BRAID_S3_DOMAIN" "value" .)) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "braid.metadata" (dict "root" . "role" "gateway" "suffix" "gateway") | nindent 2 }}
spec:
  {{- include "braid.replicas" $pod }}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {{- include "braid.selector" $pod | nindent 6 }}
  template: {{- include "braid.pod" $pod | nindent 4 }}
{{- end }}
{{- if $role }}
---
apiVersion: v1
kind: Service
metadata: {{- include "braid.metadata" (dict "root" . "role" "gateway" "suffix" "gateway" "annotations" $part.service.annotations) | nindent 2 }}
spec:
  type: {{ $part.service.type }}
  selector: {{- include "braid.selector" (dict "root" . "role" $role) | nindent 4 }}
    {{- if eq $role "metadata" }}{{ include "braid.gatewayLabel" . | nindent 4 }}{{ end }}
  ports:
    - {name: http, port: {{ include "braid.servicePort" (dict "root" . "port" "http") }}, targetPort: http{{ if .Values.tls.allPorts }}, appProtocol: https{{ end }}}
{{- with $part.ingress }}
{{- if .enabled }}
{{- $annotations := merge (dict) (.annotations | default dict) }}
{{- /* By default, ingress-nginx refuses bodies above 1 MB, and stores each upload before it passes it on. */}}
{{- $_ := merge $annotations (dict "nginx.ingress.kubernetes.io/proxy-body-size" "0" "nginx.ingress.kubernetes.io/proxy-request-buffering" "off") }}
{{- /* It also gives up on a response after 60 seconds, but a commit or a hook can take longer. */}}
{{- $_ := merge $annotations (dict "nginx.ingress.kubernetes.io/proxy-read-timeout" "3600") }}
{{- if $.Values.tls.allPorts }}
{{- $_ := merge $annotations (dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS" "alb.ingress.kubernetes.io/backend-protocol" "HTTPS") }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{- include "braid.metadata" (dict "root" $ "role" "gateway" "suffix" "gateway" "annotations" $annotations) | nindent 2 }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- $hosts := include "braid.httpHosts" (dict "root" $ "entry" .) | fromJsonArray }}
  {{- with .tlsSecretName }}
  tls:
    - {hosts: {{ toJson $hosts }}, secretName: {{ quote . }}}
  {{- end }}
  rules:
    {{- range $hosts }}
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ include "braid.name" $ }}-gateway, port: {name: http}}}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
