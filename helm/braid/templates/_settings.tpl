{{/* Variables that all servers of a cluster share, as YAML. */}}
{{- define "braid.settings" -}}
{{- $name := include "braid.name" . }}
{{- $set := dict "BRAID_KV" (include "braid.kvUrl" .) }}
{{- if not (include "braid.postgres" .) }}{{ $_ := set $set "BRAID_MVCC_RETENTION" (toString .Values.kv.retention) }}{{ end }}
{{- $_ := set $set "BRAID_MASTER_KEY_FILE" (printf "/etc/braid/master-key/%s" .Values.masterKey.key) }}
{{- if .Values.newInstallation }}{{ $_ := set $set "BRAID_NEW_INSTALLATION" "true" }}{{ end }}
{{- with .Values.storage }}
{{- $_ := set $set "BRAID_STORAGE" .uri }}
{{- $cloud := ternary "AZURE" "S3" (not (empty (include "braid.azure" $))) }}
{{- range $variable, $value := dict "AWS_REGION" .region (printf "BRAID_%s_ENDPOINT" $cloud) .endpoint (printf "BRAID_%s_PUBLIC_URL" $cloud) .publicUrl
  "BRAID_AZURE_CREDENTIALS" .azure.credentials "BRAID_AZURE_IDENTITY_ENDPOINT" .azure.identityEndpoint
  "BRAID_AZURE_UNREPLICATED" (and .azure.unreplicated "true")
  "BRAID_NO_PRESIGN" (include "braid.noPresign" $) "BRAID_PUBLIC_URL" $.Values.gateway.publicUrl
  "BRAID_EXPRESS_STORAGE" .express.trees "BRAID_EXPRESS_DATA" .express.data }}
{{- if $value }}{{ $_ := set $set $variable $value }}{{ end }}
{{- end }}
{{- if .express.trees }}{{ $_ := set $set "BRAID_DURABILITY" .express.durability }}{{ end }}
{{- end }}
{{- if include "braid.runs" (dict "root" . "role" "coordinator") }}
{{- $_ := set $set "BRAID_COORDINATORS" (include "braid.coordinators" .) }}
{{- else if include "braid.workers" . | int }}
{{- $workers := list }}
{{- range until (include "braid.workers" . | int) }}
{{- $workers = append $workers (printf "%s-worker-%d.%s-worker:8002" $name . $name) }}
{{- end }}
{{- $_ := set $set "BRAID_WORKERS" (join "," $workers) }}
{{- end }}
{{- toYaml (merge (dict) .Values.settings $set (include "braid.operation" . | fromYaml)) }}
{{- end }}

{{/* Variables for the schedule and for overload, as YAML. */}}
{{- define "braid.operation" -}}
{{- $backup := .Values.backup }}
{{- $overload := .Values.overload }}
{{- $set := dict }}
{{- range $variable, $text := dict "BRAID_BACKUP_INTERVAL" $backup.interval "BRAID_BACKUP_STORAGE" $backup.storage "BRAID_BACKUP_INCREMENTAL" (and $backup.incremental "true") "BRAID_GC_INTERVAL" .Values.gc.interval }}
{{- if $text }}{{ $_ := set $set $variable $text }}{{ end }}
{{- end }}
{{- range $variable, $number := dict "BRAID_BACKUP_KEEP" (and $backup.interval $backup.keep) "BRAID_MAX_REQUESTS" $overload.maxRequests
  "BRAID_USER_RATE" $overload.userRate "BRAID_REPOSITORY_RATE" $overload.repositoryRate }}
{{- /* Helm reads numbers as floats, and would write a million as 1e+06. */}}
{{- if $number }}{{ $_ := set $set $variable (int64 $number | toString) }}{{ end }}
{{- end }}
{{- toYaml $set }}
{{- end }}

{{/* The settings that `mode: single` takes, as YAML. Others, such as BRAID_STORAGE, would move its data. */}}
{{- define "braid.singleSettings" -}}
{{- $names := "TRUSTED_PROXIES|SESSION_LIFETIME|AUDIT_.+|WEBHOOK_HOSTS|HOOK_.+|LOG|LOG_FORMAT|MEMORY_BUDGET|S3_DOMAIN" }}
{{- $set := dict }}
{{- range $variable, $value := .Values.settings }}
{{- if regexMatch (printf "^(BRAID_(%s)|OTEL_.+|LAKEFSACTION_.+)$" $names) $variable }}{{ $_ := set $set $variable $value }}{{ end }}
{{- end }}
{{- toYaml $set }}
{{- end }}

{{- define "braid.coordinators" -}}
{{- $name := printf "%s-coordinator" (include "braid.name" .) }}
{{- $all := list }}
{{- range until (int .Values.coordinator.replicas) }}{{ $all = append $all (printf "%s-%d.%s:8003" $name . $name) }}{{ end }}
{{- join "," $all }}
{{- end }}

{{/* Not empty if clients get no URLs of the bucket. Reused values of an older chart lack the key. */}}
{{- define "braid.noPresign" -}}
{{- if eq (toString .Values.storage.presign) "false" }}true{{ end }}
{{- end }}

{{/* Not empty if the storage is in Azure. */}}
{{- define "braid.azure" -}}
{{- if regexMatch "^(az|abfss|https)://" .Values.storage.uri }}true{{ end }}
{{- end }}

{{/* The label by which AKS gives a pod its workload identity, as YAML. */}}
{{- define "braid.identityLabel" -}}
{{- if eq .Values.storage.azure.credentials "workload-identity" }}azure.workload.identity/use: "true"{{ end }}
{{- end }}
