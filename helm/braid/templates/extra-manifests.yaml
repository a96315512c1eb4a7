{{- range $index, $manifest := .Values.extraManifests }}
{{- $objects := list }}
{{- if kindIs "string" $manifest }}
{{- range regexSplit `(?m)^---\s*$` (tpl $manifest $) -1 }}{{ $objects = append $objects (fromYaml .) }}{{ end }}
{{- else }}
{{- $objects = list (include "braid.expand" (dict "root" $ "value" $manifest) | fromJson) }}
{{- end }}
{{- range $object := compact $objects }}
{{- if not (and .apiVersion .kind (kindIs "map" .metadata)) }}
{{- include "braid.refuse" (list (printf "extraManifests[%d] is no object of Kubernetes: %s" $index (.Error | default "it needs apiVersion, kind and metadata"))) }}
{{- end }}
{{- range $field, $common := dict "labels" $.Values.commonLabels "annotations" $.Values.commonAnnotations }}
{{- if $common }}{{ $_ := set $object.metadata $field (include "braid.overlay" (list $common (get $object.metadata $field)) | fromYaml) }}{{ end }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
