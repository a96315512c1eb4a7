{{/* As a dependency beside the chart braid, it must not take that chart's name. */}}
{{- define "braid-csi.name" -}}
{{- $release := .Release.Name }}
{{- .Values.fullnameOverride | default (ternary $release (printf "%s-csi" $release) (has "csi" (splitList "-" $release))) }}
{{- end }}

{{- define "braid-csi.selector" -}}
app.kubernetes.io/name: braid-csi
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "braid-csi.ownLabels" -}}
{{ include "braid-csi.selector" . }}
app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/* The labels and annotations of an object. Takes root, and may take more annotations. */}}
{{- define "braid-csi.metadata" -}}
labels: {{- merge (dict) (.root.Values.commonLabels | default dict) (include "braid-csi.ownLabels" .root | fromYaml) | toYaml | nindent 2 }}
{{- with merge (dict) (.annotations | default dict) (.root.Values.commonAnnotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "braid-csi.image" -}}
{{- with .Values.image }}
{{- $repository := .repository }}
{{- with ($.Values.global).imageRegistry }}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $repository "") }}
{{- end }}
{{- if .digest }}{{ $repository }}@{{ .digest }}{{ else }}{{ $repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{- define "braid-csi.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "braid-csi.name" .) "default" .Values.serviceAccount.create) }}
{{- end }}
