{{/* All that is wrong with the values together; what is wrong with single ones is told by values.schema.json. */}}
{{- define "braid-csi.check" -}}
{{- $problems := list }}
{{- if eq (toString .Values.enabled) "false" }}
{{- $problems = append $problems (printf "enabled=false needs a parent chart whose dependency has `condition: %s.enabled`" .Chart.Name) }}
{{- end }}
{{- if not .Values.endpoint }}
{{- $problems = append $problems "endpoint is not set. Name Braid's gRPC port, such as https://braid-metadata.braid.svc:8001" }}
{{- end }}
{{- if and .Values.ca.secretName .Values.ca.configMapName }}
{{- $problems = append $problems "ca.secretName and ca.configMapName are both set. Keep one" }}
{{- end }}
{{- if not ((.Values.resources).limits).memory }}
{{- $problems = append $problems "resources.limits.memory is not set. Without it, the driver's budget would follow the machine's memory" }}
{{- end }}
{{- if and .Values.updateStrategy.rollingUpdate (ne .Values.updateStrategy.type "RollingUpdate") }}
{{- $problems = append $problems "updateStrategy.rollingUpdate needs updateStrategy.type=RollingUpdate" }}
{{- end }}
{{- range $value := list "commonLabels" "podLabels" }}
{{- range $label, $_ := include "braid-csi.selector" $ | fromYaml }}
{{- if hasKey (get $.Values $value | default dict) $label }}
{{- $problems = append $problems (printf "%s has %s, by which the chart finds its pods" $value $label) }}
{{- end }}
{{- end }}
{{- end }}
{{- $owners := dict "BRAID_ENDPOINT" "endpoint" "BRAID_CA_FILE" "ca" "BRAID_LOG" "log.level" "BRAID_LOG_FORMAT" "log.format" }}
{{- range .Values.extraEnv }}
{{- if hasKey $owners .name }}
{{- $problems = append $problems (printf "extraEnv has %s. Use %s" .name (get $owners .name)) }}
{{- else if regexMatch "^BRAID_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|TOKEN|TOKEN_FILE|CLIENT_CERT|CLIENT_KEY)$" .name }}
{{- $problems = append $problems (printf "extraEnv has %s, but the driver takes no credentials. Each pod signs in with its service account or a secret" .name) }}
{{- end }}
{{- end }}
{{- $volumes := list }}
{{- range .Values.extraVolumes }}
{{- $volumes = append $volumes .name }}
{{- if has .name (list "registry" "records" "pods" "fuse" "cache" "ca") }}
{{- $problems = append $problems (printf "extraVolumes has the name %s, which the chart uses" .name) }}
{{- end }}
{{- end }}
{{- range .Values.extraVolumeMounts }}
{{- if not (has .name $volumes) }}
{{- $problems = append $problems (printf "extraVolumeMounts names the volume %s, which is not in extraVolumes" .name) }}
{{- end }}
{{- end }}
{{- range concat (.Values.extraContainers | default list) (.Values.extraInitContainers | default list) }}
{{- if eq .name "driver" }}
{{- $problems = append $problems "an extra container has the name driver, which the chart uses" }}
{{- end }}
{{- end }}
{{- with $problems }}
{{- fail (printf "\n\n  * %s\n" (join "\n  * " .)) }}
{{- end }}
{{- end }}
