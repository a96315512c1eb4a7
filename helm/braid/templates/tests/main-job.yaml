{{- $name := include "braid.name" . }}
{{- $single := eq .Values.mode "single" }}
{{- $key := .Values.test.accessKeySecretName }}
{{- $ready := or $single .Values.gateway.enabled }}
{{- $resources := dict "requests" (dict "cpu" "50m" "memory" "64Mi") "limits" (dict "memory" "1Gi") }}
{{- if or $ready $key }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels: {{- include "braid.labels" (dict "root" . "role" "job") | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "braid.podSecurity" . | nindent 2 }}
  restartPolicy: Never
  {{- if $ready }}
  {{ ternary "initContainers" "containers" (ne $key "") }}:
    - name: ready
      {{- include "braid.containerBasics" . | nindent 6 }}
      {{- /* No service has the monitoring port. A service leads to ready pods only, so an answer says as much as /readyz. */}}
      args: [health, {{ if not .Values.monitoring.port }}--ready, {{ end }}{{ if .Values.tls.allPorts }}--tls, {{ end }}--http, "{{ ternary $name (printf "%s-gateway" $name) $single }}.{{ .Release.Namespace }}.svc:8000"]
      resources: {{- toYaml $resources | nindent 8 }}
  {{- end }}
  {{- if $key }}
  containers:
    # The main workflow, by the services that clients use.
    - name: demo
      {{- include "braid.containerBasics" . | nindent 6 }}
      args: [demo, --endpoint, "https://{{ $name }}{{ ternary "" "-metadata" $single }}.{{ .Release.Namespace }}.svc:8001"]
      env:
        {{- range list "BRAID_ACCESS_KEY_ID" "BRAID_SECRET_ACCESS_KEY" }}
        - name: {{ . }}
          valueFrom:
            secretKeyRef: {name: {{ $key }}, key: {{ . }}}
        {{- end }}
        - {name: BRAID_CA_FILE, value: /etc/braid/tls/ca.crt}
      resources: {{- toYaml $resources | nindent 8 }}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        - {name: ca, mountPath: /etc/braid/tls, readOnly: true}
  volumes:
    - name: tmp
      emptyDir: {}
    - name: ca
      secret: {secretName: {{ include "braid.tlsSecret" . }}, items: [{key: ca.crt, path: ca.crt}]}
  {{- end }}
{{- end }}
