{{- define "braid.restorePod" -}}
{{- $restore := .root.Values.restore }}
{{- $args := list "backup" "restore" $restore.backup "--kv" (include "braid.settings" .root | fromYaml).BRAID_KV }}
{{- range $flag, $isSet := dict "--latest" $restore.latest "--without-secrets" $restore.withoutSecrets }}
{{- if $isSet }}{{ $args = append $args $flag }}{{ end }}
{{- end }}
{{- range $restore.mapStorage }}{{ $args = concat $args (list "--map-storage" .) }}{{ end }}
metadata:
  labels: {{- include "braid.labels" . | nindent 4 }}
    {{- with include "braid.identityLabel" .root }}{{ . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ include "braid.serviceAccount" (dict "root" .root "role" "metadata") | quote }}
  restartPolicy: Never
  containers:
    - name: braid
      args: {{- concat $args ($restore.extraArgs | default list) | toYaml | nindent 8 }}
      envFrom:
        - configMapRef: {name: {{ include "braid.name" .root | quote }}}
      {{- with include "braid.storageKey" .root }}
      env: {{- trim . | nindent 8 }}
      {{- end }}
      resources: {{- toYaml .root.Values.metadata.resources | nindent 8 }}
      volumeMounts: {{- include "braid.mounts" .root | nindent 8 }}
  volumes: {{- include "braid.volumes" .root | nindent 4 }}
{{- end }}

{{- if .Values.restore.backup }}
{{- /* The job needs the release's settings and service account. It is kept for its log, and a rollback does not run it. */}}
{{- $hook := dict "helm.sh/hook" "post-install,post-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- $placement := pick .Values.metadata "nodeSelector" "priorityClassName" "tolerations" }}
{{- with (.Values.metadata.affinity).nodeAffinity }}{{ $_ := set $placement "affinity" (dict "nodeAffinity" .) }}{{ end }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "braid.metadata" (dict "root" . "role" "job" "suffix" "restore" "annotations" $hook) | nindent 2 }}
spec:
  backoffLimit: 0
  template: {{- include "braid.fitPod" (dict "root" . "role" "job" "template" "braid.restorePod" "preset" $placement) | nindent 4 }}
{{- end }}
