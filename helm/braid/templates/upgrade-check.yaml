{{- define "braid.upgradeCheckPod" -}}
metadata:
  labels: {{- include "braid.labels" . | nindent 4 }}
spec:
  restartPolicy: Never
  containers:
    - name: braid
      args: [kv, check]
      # The settings of the version to come: those in the cluster are still the old ones.
      env:
        {{- range $variable, $value := pick (include "braid.settings" .root | fromYaml) "BRAID_KV" "BRAID_MASTER_KEY_FILE" "BRAID_NEW_INSTALLATION" }}
        - {name: {{ $variable }}, value: {{ quote $value }}}
        {{- end }}
        - name: BRAID_RUNNING_KV
          valueFrom: {configMapKeyRef: {name: {{ include "braid.name" .root | quote }}, key: BRAID_KV, optional: true}}
      resources: {{- include "braid.jobResources" (dict "root" .root "memory" "512Mi") | nindent 8 }}
      volumeMounts: {{- include "braid.mounts" .root | nindent 8 }}
  volumes: {{- include "braid.volumes" .root | nindent 4 }}
{{- end }}

{{- if and .Values.upgradeCheck.enabled (ne .Values.mode "single") (not .Values.restore.backup) }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "braid.metadata" (dict "root" . "role" "job" "suffix" "upgrade-check" "annotations" $hook) | nindent 2 }}
spec:
  backoffLimit: 1
  activeDeadlineSeconds: 120
  template: {{- include "braid.fitPod" (dict "root" . "role" "job" "template" "braid.upgradeCheckPod") | nindent 4 }}
{{- end }}
