{{/*
The pod of a server. Takes root, role (metadata, gateway, worker, coordinator, single), part (its values), args, and as far as needed: env,
ports besides HTTP, ready (path of the readiness probe), mounts, labels, preset.
*/}}
{{- define "braid.pod" -}}
{{- include "braid.fitPod" (set . "template" "braid.serverPod") }}
{{- end }}

{{- define "braid.serverPod" -}}
{{- $tls := include "braid.tls" . | fromYaml }}
{{- $auth := include "braid.auth" . | fromYaml }}
{{- $all := dict }}
{{- range $list := list "env" "mounts" "volumes" }}
{{- range list $ $tls $auth }}
{{- $_ := set $all $list (concat (get $all $list | default list) (get . $list | default list)) }}
{{- end }}
{{- end }}
{{- $monitoring := int .root.Values.monitoring.port }}
{{- $scheme := ternary ", scheme: HTTPS" "" (eq (include "braid.httpScheme" .root) "https") -}}
metadata:
  annotations:
    braid/settings: {{ include "braid.settings" .root | sha256sum | quote }}
  labels: {{- include "braid.selector" . | nindent 4 }}
    {{- with include "braid.identityLabel" .root }}{{ . | nindent 4 }}{{ end }}
    {{- with .labels }}{{ . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ include "braid.serviceAccount" . | quote }}
  # What is under way when a pod is asked to end: 10 s until nobody sends it more, 30 s for calls, 30 s for transfers.
  terminationGracePeriodSeconds: 80
  containers:
    - name: braid
      args: {{- toYaml .args | nindent 8 }}
      {{- $hookSecret := and (ne .role "coordinator") .root.Values.hooks.secretName }}
      {{- if or (ne .role "single") $hookSecret }}
      envFrom:
        {{- if ne .role "single" }}
        - configMapRef: {name: {{ include "braid.name" .root | quote }}}
        {{- end }}
        {{- with $hookSecret }}
        - {prefix: LAKEFSACTION_, secretRef: {name: {{ quote . }}}}
        {{- end }}
      {{- end }}
      env:
        - {name: BRAID_HTTP, value: "0.0.0.0:8000"}
        {{- with $monitoring }}
        - {name: BRAID_MONITORING, value: "0.0.0.0:{{ . }}"}
        {{- end }}
        {{- with $all.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if and (not (has .role (list "coordinator" "single"))) (include "braid.runs" (dict "root" .root "role" "coordinator")) }}
        # Kubernetes 1.35 and newer label pods so; without the label, all workers count as near.
        - name: BRAID_ZONE
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        {{- end }}
        {{- if ne .role "coordinator" }}
        {{- with include "braid.storageKey" .root }}
        {{- trim . | nindent 8 }}
        {{- end }}
        {{- end }}
      ports:
        - {name: http, containerPort: 8000}
        {{- with $monitoring }}
        - {name: monitoring, containerPort: {{ . }}}
        {{- end }}
        {{- with .ports }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      startupProbe:
        httpGet: {path: /healthz, port: http{{ $scheme }}}
        periodSeconds: 1
        timeoutSeconds: 5
        failureThreshold: 120
      # Never what others do: a restart would not bring them back.
      livenessProbe:
        httpGet: {path: /healthz, port: http{{ $scheme }}}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: {{ .ready | default "/readyz" }}, port: {{ include "braid.monitoringPort" .root }}{{ $scheme }}}
        periodSeconds: 3
        timeoutSeconds: 5
      lifecycle:
        preStop:
          sleep: {seconds: 10}
      resources: {{- toYaml .part.resources | nindent 8 }}
      volumeMounts:
        {{- include "braid.mounts" .root | nindent 8 }}
        {{- with $all.mounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    {{- include "braid.volumes" .root | nindent 4 }}
    {{- with $all.volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

{{/* The access key of the storage, where pods have no role. */}}
{{- define "braid.storageKey" -}}
{{- with .Values.storage.credentialsSecretName }}
{{- $azure := dict "key" (list "AZURE_STORAGE_ACCOUNT_KEY") "sas" (list "AZURE_STORAGE_SAS_TOKEN") }}
{{- range get $azure $.Values.storage.azure.credentials | default (list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY") }}
- name: {{ . }}
  valueFrom:
    secretKeyRef: {name: {{ quote $.Values.storage.credentialsSecretName }}, key: {{ . }}}
{{- end }}
{{- end }}
{{- end }}

{{- define "braid.mounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if .Values.masterKey.secretName }}
- {name: master-key, mountPath: /etc/braid/master-key, readOnly: true}
{{- end }}
{{- if .Values.kv.tls.secretName }}
- {name: kv, mountPath: /etc/braid/kv, readOnly: true}
{{- end }}
{{- range $name, $_ := include "braid.postgresSecrets" . | fromYaml }}
- {name: {{ $name }}, mountPath: /etc/braid/{{ $name }}, readOnly: true}
{{- end }}
{{- end }}

{{- define "braid.volumes" -}}
- name: tmp
  emptyDir: {}
{{- with .Values.masterKey }}
{{- if .secretName }}
- name: master-key
  secret:
    secretName: {{ quote .secretName }}
    items: [{key: {{ quote .key }}, path: {{ quote .key }}}]
{{- end }}
{{- end }}
{{- with .Values.kv.tls.secretName }}
- name: kv
  secret: {secretName: {{ quote . }}}
{{- end }}
{{- range $name, $secret := include "braid.postgresSecrets" . | fromYaml }}
- name: {{ $name }}
  secret: {secretName: {{ quote $secret.secretName }}, items: {{ toJson $secret.items }}}
{{- end }}
{{- end }}

{{/* The resources of the upgrade check and of the test, as YAML. Takes root, and the memory limit that the pod has by default. */}}
{{- define "braid.jobResources" -}}
{{- (.root.Values.jobs).resources | default (dict "requests" (dict "cpu" "50m" "memory" "64Mi") "limits" (dict "memory" .memory)) | toYaml }}
{{- end }}

{{/* What a node that is also a gateway has beyond its selector. Other nodes would answer the gateways' clients with 404 while they are replaced. */}}
{{- define "braid.gatewayLabel" -}}
braid/gateway: "true"
{{- end }}
