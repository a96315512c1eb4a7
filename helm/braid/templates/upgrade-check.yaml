{{- if and .Values.upgradeCheck.enabled (eq .Values.mode "cluster") (not .Values.restore.backup) }}
{{- $settings := include "braid.settings" . | fromYaml }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "braid.name" . }}-upgrade-check
  labels: {{- include "braid.labels" (dict "root" . "role" "job") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  activeDeadlineSeconds: 120
  template:
    metadata:
      labels: {{- include "braid.labels" (dict "root" . "role" "job") | nindent 8 }}
    spec:
      {{- include "braid.podSecurity" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: braid
          {{- include "braid.containerBasics" . | nindent 10 }}
          args: [kv, check]
          # The settings of the version to come: those in the cluster are still the old ones.
          env:
            {{- range $variable, $value := pick $settings "BRAID_KV" "BRAID_MASTER_KEY_FILE" "BRAID_NEW_INSTALLATION" }}
            - {name: {{ $variable }}, value: {{ quote $value }}}
            {{- end }}
            - name: BRAID_RUNNING_KV
              valueFrom: {configMapKeyRef: {name: {{ include "braid.name" . }}, key: BRAID_KV, optional: true}}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
          volumeMounts: {{- include "braid.mounts" . | nindent 12 }}
      volumes: {{- include "braid.volumes" . | nindent 8 }}
{{- end }}
