{{/* Fits the pods into a cluster. Each pod says only what Braid needs, and passes `braid.fitPod`, which adds what all pods have and what the values ask. */}}

{{/* The values that all pods and each kind of pod have, with the way in which the latter are added to the former. */}}
{{- define "braid.podFields" -}}
podLabels: byKey
podAnnotations: byKey
nodeSelector: byKey
affinity: byKey
podSecurityContext: byKey
securityContext: byKey
extraEnv: byName
extraVolumes: byName
extraContainers: byName
extraInitContainers: byName
extraVolumeMounts: append
tolerations: append
topologySpreadConstraints: replace
priorityClassName: replace
{{- end }}

{{/* A list of lists of named objects as one, in YAML. A later object replaces one of the same name. */}}
{{- define "braid.overlayByName" -}}
{{- $all := list }}
{{- range compact . }}
{{- range $new := . }}
{{- $others := list }}
{{- range $all }}{{ if ne .name $new.name }}{{ $others = append $others . }}{{ end }}{{ end }}
{{- $all = append $others $new }}
{{- end }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{/* Whether the pods run on OpenShift: `true` or nothing. */}}
{{- define "braid.isOpenShift" -}}
{{- if ternary .Values.openshift (.Capabilities.APIVersions.Has "security.openshift.io/v1") (kindIs "bool" .Values.openshift) }}true{{ end }}
{{- end }}

{{/*
The chart's own values for a pod, as YAML. Takes root and role. They are not in values.yaml, where they could not be told from the user's, and
where reused values of an older chart would lack them.
*/}}
{{- define "braid.podDefaults" -}}
{{- $given := .root.Values.podSecurityContext -}}
podSecurityContext:
  runAsNonRoot: true
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
  {{- /* Helm 4 drops the nulls in a parent chart's values.yaml, and leaves an empty map. */}}
  {{- if not (or (include "braid.isOpenShift" .root) (and (kindIs "map" $given) (empty $given))) }}
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  {{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- if ne .role "job" }}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname}}
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}
{{- end }}
{{- end }}

{{/* The values of `braid.podFields` for one pod, as YAML. Takes root, role, and `preset`, which comes between those of all pods and those of the role. */}}
{{- define "braid.podValues" -}}
{{- $part := index .root.Values (ternary "jobs" .role (eq .role "job")) }}
{{- $layers := list (include "braid.podDefaults" . | fromYaml) .root.Values .preset $part | compact }}
{{- $values := dict }}
{{- range $field, $way := include "braid.podFields" . | fromYaml }}
{{- $given := list }}
{{- range $layers }}{{ with get . $field }}{{ $given = append $given . }}{{ end }}{{ end }}
{{- if not $given }}
{{- else if eq $way "byKey" }}{{ $_ := set $values $field (include "braid.overlay" $given | fromYaml) }}
{{- else if eq $way "byName" }}{{ $_ := set $values $field (include "braid.overlayByName" $given | fromYamlArray) }}
{{- else if eq $way "replace" }}{{ $_ := set $values $field (last $given) }}
{{- else }}
{{- $all := list }}
{{- range $given }}{{ $all = concat $all . }}{{ end }}
{{- $_ := set $values $field (uniq $all) }}
{{- end }}
{{- end }}
{{- toYaml $values }}
{{- end }}

{{/* The metadata and the spec of a pod, as YAML. Takes what `braid.podValues` takes, and `template`, the name of the template that writes the plain pod. */}}
{{- define "braid.fitPod" -}}
{{- $pod := include .template . | fromYaml }}
{{- with $pod.Error }}{{ fail (printf "%s: %s" $.template .) }}{{ end }}
{{- $values := include "braid.podValues" . | fromYaml }}
{{- $step := dict "root" .root "role" .role "spec" $pod.spec "values" $values }}
{{- include "braid.checkPod" $step }}
{{- $_ := set $pod.metadata "labels" (include "braid.overlay" (list $pod.metadata.labels .root.Values.commonLabels $values.podLabels) | fromYaml) }}
{{- with $values.podAnnotations }}
{{- $_ := set $pod.metadata "annotations" (include "braid.overlay" (list $pod.metadata.annotations .) | fromYaml) }}
{{- end }}
{{- $_ := set $pod.spec "automountServiceAccountToken" false }}
{{- /* Variables for services would begin with BRAID_ as well. */}}
{{- $_ := set $pod.spec "enableServiceLinks" false }}
{{- $_ := set $pod.spec "securityContext" $values.podSecurityContext }}
{{- range list "braid.placePod" "braid.fitContainers" "braid.fitVolumes" "braid.addPullSecrets" }}{{ include . $step }}{{ end }}
{{- toYaml $pod }}
{{- end }}

{{/* The following templates change `spec`, and write nothing. They take root, role, spec and values. */}}

{{/* A rule that keeps pods apart and selects none gets the pod's own kind, so that one rule serves all kinds. */}}
{{- define "braid.placePod" -}}
{{- $apart := (.values.affinity).podAntiAffinity | default dict }}
{{- $rules := concat (.values.topologySpreadConstraints | default list) ($apart.requiredDuringSchedulingIgnoredDuringExecution | default list) }}
{{- range $apart.preferredDuringSchedulingIgnoredDuringExecution }}{{ $rules = append $rules .podAffinityTerm }}{{ end }}
{{- range compact $rules }}
{{- if not (hasKey . "labelSelector") }}{{ $_ := set . "labelSelector" (dict "matchLabels" (include "braid.selector" $ | fromYaml)) }}{{ end }}
{{- end }}
{{- $_ := merge .spec (pick .values "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName") }}
{{- end }}

{{- define "braid.fitContainers" -}}
{{- $inits := .spec.initContainers | default list }}
{{- range $container := concat $inits .spec.containers }}
{{- $_ := merge . (dict "image" (include "braid.image" $.root) "imagePullPolicy" $.root.Values.image.pullPolicy) }}
{{- $_ := set . "securityContext" $.values.securityContext }}
{{- with $.values.extraEnv }}{{ $_ := set $container "env" (include "braid.overlayByName" (list $container.env .) | fromYamlArray) }}{{ end }}
{{- with $.values.extraVolumeMounts }}{{ $_ := set $container "volumeMounts" (concat ($container.volumeMounts | default list) .) }}{{ end }}
{{- end }}
{{- $before := .values.extraInitContainers | default list }}
{{- range .values.extraContainers }}
{{- if eq $.role "job" }}
{{- /* A job would wait for ever for an ordinary container. Kubernetes ends one of this kind. */}}
{{- $before = append $before (set . "restartPolicy" "Always") }}
{{- else }}
{{- $_ := set $.spec "containers" (append $.spec.containers .) }}
{{- end }}
{{- end }}
{{- with concat $before $inits }}{{ $_ := set $.spec "initContainers" . }}{{ end }}
{{- end }}

{{/* The files of secrets belong to root and to `fsGroup`. Without that group, Braid reads them only if all users of the pod may. */}}
{{- define "braid.fitVolumes" -}}
{{- $mode := ternary 0440 0444 (hasKey .values.podSecurityContext "fsGroup") }}
{{- range .spec.volumes }}
{{- with .secret | default .projected }}{{ $_ := set . "defaultMode" $mode }}{{ end }}
{{- end }}
{{- with .values.extraVolumes }}{{ $_ := set $.spec "volumes" (concat ($.spec.volumes | default list) .) }}{{ end }}
{{- end }}

{{/* Parent charts give pull secrets as names or as objects. */}}
{{- define "braid.addPullSecrets" -}}
{{- $secrets := list }}
{{- range concat (.root.Values.image.pullSecrets | default list) ((.root.Values.global).imagePullSecrets | default list) }}
{{- $secrets = append $secrets (ternary . (dict "name" .) (kindIs "map" .)) }}
{{- end }}
{{- with uniq $secrets }}{{ $_ := set $.spec "imagePullSecrets" . }}{{ end }}
{{- end }}

{{/* Refuses extras that would override a variable of the chart, or take the name of a volume or a container. */}}
{{- define "braid.checkPod" -}}
{{- $problems := list }}
{{- $variables := list "BRAID_HTTP" "BRAID_MONITORING" }}
{{- if and .values.extraEnv (ne .root.Values.mode "single") }}
{{- $variables = concat $variables (list "BRAID_ZONE" "BRAID_MASTER_KEY") (include "braid.settings" .root | fromYaml | keys) }}
{{- end }}
{{- $containers := list }}
{{- range concat .spec.containers (.spec.initContainers | default list) }}
{{- $containers = append $containers .name }}
{{- if eq .name "braid" }}{{ range .env }}{{ $variables = append $variables .name }}{{ end }}{{ end }}
{{- end }}
{{- range .values.extraEnv }}
{{- if has .name $variables }}
{{- $problems = append $problems (printf "extraEnv has %s, which the chart sets from other values. Remove it from extraEnv" .name) }}
{{- end }}
{{- end }}
{{- range $field, $extras := pick .values "extraContainers" "extraInitContainers" }}
{{- range $extras }}
{{- if has .name $containers }}{{ $problems = append $problems (printf "%s has the name %s, which is in use. Choose another" $field .name) }}{{ end }}
{{- $containers = append $containers .name }}
{{- end }}
{{- end }}
{{- $volumes := list }}
{{- range .values.extraVolumes }}
{{- if has .name (concat (list "tmp" "master-key" "kv" "tls" "clients" "oidc" "kubernetes" "data" "cache") (include "braid.postgresSecrets" $.root | fromYaml | keys)) }}
{{- $problems = append $problems (printf "extraVolumes has the name %s, which is in use. Choose another" .name) }}
{{- end }}
{{- $volumes = append $volumes .name }}
{{- end }}
{{- range .values.extraVolumeMounts }}
{{- if not (has .name $volumes) }}
{{- $problems = append $problems (printf "extraVolumeMounts names the volume %s, which the %s pods lack. Add it to extraVolumes" .name $.role) }}
{{- end }}
{{- end }}
{{- include "braid.refuse" $problems }}
{{- end }}
