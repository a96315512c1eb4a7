{{- define "braid.testPod" -}}
{{- $values := .root.Values }}
{{- $key := $values.test.accessKeySecretName }}
{{- $resources := include "braid.jobResources" (dict "root" .root "memory" "1Gi") }}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
metadata: {{- include "braid.metadata" (dict "root" .root "role" "job" "suffix" "test" "annotations" $hook) | nindent 2 }}
spec:
  restartPolicy: Never
  {{- if .hasHttp }}
  {{ ternary "containers" "initContainers" (empty $key) }}:
    - name: ready
      {{- /* No service has the monitoring port. A service leads to ready pods only, so an answer says as much as /readyz. */}}
      args: [health, {{ if not $values.monitoring.port }}--ready, {{ end }}{{ if $values.tls.allPorts }}--tls, {{ end }}--http, "{{ include "braid.address" (dict "root" .root "port" "http") }}"]
      resources: {{- $resources | nindent 8 }}
  {{- end }}
  {{- if $key }}
  containers:
    # The main workflow, by the services that clients use.
    - name: demo
      args: [demo, --endpoint, "https://{{ include "braid.address" (dict "root" .root "port" "grpc") }}"]
      env:
        {{- range list "BRAID_ACCESS_KEY_ID" "BRAID_SECRET_ACCESS_KEY" }}
        - name: {{ . }}
          valueFrom:
            secretKeyRef: {name: {{ quote $key }}, key: {{ . }}}
        {{- end }}
        - {name: BRAID_CA_FILE, value: /etc/braid/tls/ca.crt}
      resources: {{- $resources | nindent 8 }}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        - {name: tls, mountPath: /etc/braid/tls, readOnly: true}
  volumes:
    - name: tmp
      emptyDir: {}
    - name: tls
      secret: {secretName: {{ include "braid.tlsSecret" .root | quote }}, items: [{key: ca.crt, path: ca.crt}]}
  {{- end }}
{{- end }}

{{- $hasHttp := or (eq .Values.mode "single") .Values.gateway.enabled }}
{{- if or $hasHttp .Values.test.accessKeySecretName }}
apiVersion: v1
kind: Pod
{{ include "braid.fitPod" (dict "root" . "role" "job" "template" "braid.testPod" "hasHttp" $hasHttp) }}
{{- end }}
