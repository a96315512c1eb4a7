{{- if .Values.restore.backup }}
{{- $restore := .Values.restore }}
{{- $part := .Values.metadata }}
{{- $labels := dict "root" . "role" "job" }}
{{- $args := list "backup" "restore" $restore.backup "--kv" (include "braid.settings" . | fromYaml).BRAID_KV }}
{{- range $flag, $isSet := dict "--latest" $restore.latest "--without-secrets" $restore.withoutSecrets }}
{{- if $isSet }}{{ $args = append $args $flag }}{{ end }}
{{- end }}
{{- range $restore.mapStorage }}{{ $args = concat $args (list "--map-storage" .) }}{{ end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "braid.name" . }}-restore
  labels: {{- include "braid.labels" $labels | nindent 4 }}
  annotations:
    # The job needs the release's settings and service account. It is kept for its log, and a rollback does not run it.
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "braid.labels" $labels | nindent 8 }}
        {{- with include "braid.identityLabel" . }}{{ . | nindent 8 }}{{ end }}
    spec:
      {{- include "braid.podSecurity" . | nindent 6 }}
      serviceAccountName: {{ include "braid.serviceAccount" (dict "root" . "role" "metadata" "part" $part) }}
      restartPolicy: Never
      {{- range $field, $value := pick $part "nodeSelector" "priorityClassName" "tolerations" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      containers:
        - name: braid
          {{- include "braid.containerBasics" . | nindent 10 }}
          args: {{- concat $args ($restore.extraArgs | default list) | toYaml | nindent 12 }}
          envFrom:
            - configMapRef: {name: {{ include "braid.name" . }}}
          {{- with concat (include "braid.storageKey" . | fromYamlArray) (.Values.extraEnv | default list) }}
          env: {{- toYaml . | nindent 12 }}
          {{- end }}
          resources: {{- toYaml $part.resources | nindent 12 }}
          volumeMounts: {{- include "braid.mounts" . | nindent 12 }}
      volumes: {{- include "braid.volumes" . | nindent 8 }}
{{- end }}
