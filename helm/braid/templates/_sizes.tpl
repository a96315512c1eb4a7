{{/* The bytes of a Kubernetes quantity, such as 1.5Gi, 500M or 1e9. 0 if it is missing or cannot be read. */}}
{{- define "braid.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $unit | float64) (get $units $unit | default 0) | int64 }}
{{- end }}

{{/* A worker's cache memory divided by its memory limit. 0 without workers or without a limit. */}}
{{- define "braid.cacheShare" -}}
{{- $worker := .Values.worker }}
{{- $limit := include "braid.bytes" ((($worker.resources).limits).memory | default 0) | int64 }}
{{- if and (include "braid.workers" . | int) $limit }}
{{- divf (include "braid.bytes" $worker.cache.memory) $limit }}
{{- else }}0{{ end }}
{{- end }}
