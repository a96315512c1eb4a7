{{/* A value whose texts are rendered as templates, as JSON. Takes root and value. Each text is rendered alone, so that no result is read as YAML. */}}
{{- define "braid.expand" -}}
{{- $parts := list }}
{{- if kindIs "map" .value }}
{{- range $key, $value := .value }}
{{- $parts = append $parts (printf "%s:%s" (include "braid.expand" (dict "root" $.root "value" $key)) (include "braid.expand" (dict "root" $.root "value" $value))) }}
{{- end }}
{{- printf "{%s}" (join "," $parts) }}
{{- else if kindIs "slice" .value }}
{{- range .value }}{{ $parts = append $parts (include "braid.expand" (dict "root" $.root "value" .)) }}{{ end }}
{{- printf "[%s]" (join "," $parts) }}
{{- else if and (kindIs "string" .value) (contains "{{" (toString .value)) }}
{{- tpl .value .root | toJson }}
{{- else }}
{{- toJson .value }}
{{- end }}
{{- end }}
