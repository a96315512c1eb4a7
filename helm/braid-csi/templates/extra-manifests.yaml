{{- range $index, $manifest := .Values.extraManifests }}
{{- range regexSplit `(?m)^---\s*$` (tpl (ternary $manifest (toYaml $manifest) (kindIs "string" $manifest)) $) -1 }}
{{- with $object := fromYaml . }}
{{- if not (and .apiVersion .kind (kindIs "map" .metadata)) }}
{{- fail (printf "extraManifests[%d] is no object of Kubernetes: %s" $index (.Error | default "it needs apiVersion, kind and metadata")) }}
{{- end }}
{{- range $field, $common := dict "labels" $.Values.commonLabels "annotations" $.Values.commonAnnotations }}
{{- if $common }}{{ $_ := set $object.metadata $field (merge (dict) (get $object.metadata $field | default dict) $common) }}{{ end }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}
