{{- if and (eq .Values.mode "cluster") .Values.gateway.enabled }}
{{- $part := .Values.gateway }}
{{- $pod := dict "root" . "role" "gateway" "part" $part "args" (list "gateway")
  "ports" (list (dict "name" "forward" "containerPort" 8005))
  "env" (list (dict "name" "BRAID_FORWARD_LISTEN" "value" "0.0.0.0:8005")) }}
{{- with $part.s3Domain }}
{{- $_ := set $pod "env" (append $pod.env (dict "name" "BRAID_S3_DOMAIN" "value" .)) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "braid.name" . }}-gateway
  labels: {{- include "braid.labels" $pod | nindent 4 }}
spec:
  {{- include "braid.replicas" $pod }}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {{- include "braid.selector" $pod | nindent 6 }}
  template: {{- include "braid.pod" $pod | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "braid.name" . }}-gateway
  labels: {{- include "braid.labels" $pod | nindent 4 }}
  {{- with $part.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $part.service.type }}
  selector: {{- include "braid.selector" $pod | nindent 4 }}
  ports:
    - {name: http, port: 8000, targetPort: http{{ if .Values.tls.allPorts }}, appProtocol: https{{ end }}}
{{- with $part.ingress }}
{{- if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "braid.name" $ }}-gateway
  labels: {{- include "braid.labels" $pod | nindent 4 }}
  {{- $annotations := merge (dict) (.annotations | default dict) }}
  {{- /* By default, ingress-nginx refuses bodies above 1 MB, and stores each upload before it passes it on. */}}
  {{- $_ := merge $annotations (dict "nginx.ingress.kubernetes.io/proxy-body-size" "0" "nginx.ingress.kubernetes.io/proxy-request-buffering" "off") }}
  {{- /* It also gives up on a response after 60 seconds, but a commit or a hook can take longer. */}}
  {{- $_ := merge $annotations (dict "nginx.ingress.kubernetes.io/proxy-read-timeout" "3600") }}
  {{- if $.Values.tls.allPorts }}
  {{- $_ := merge $annotations (dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS" "alb.ingress.kubernetes.io/backend-protocol" "HTTPS") }}
  {{- end }}
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  {{- with .className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- $hosts := include "braid.httpHosts" (dict "root" $ "entry" .) | fromJsonArray }}
  {{- with .tlsSecretName }}
  tls:
    - {hosts: {{ toJson $hosts }}, secretName: {{ . }}}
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
