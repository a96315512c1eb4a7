{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $callers := concat ($policy.clients | default list) ($policy.loadBalancers | default list) }}
{{- $postgres := include "braid.postgres" . | fromYaml }}
{{- $kvPorts := ternary $policy.kvPorts (list) (empty $postgres) }}
{{- range $postgres.hosts }}
{{- $kvPorts = append $kvPorts (regexFind ":[0-9]+$" . | trimPrefix ":" | default "5432" | int) }}
{{- end }}
{{- range .Values.kv.pd }}
{{- $kvPorts = append $kvPorts (regexFind ":[0-9]+$" . | trimPrefix ":" | default "2379" | int) }}
{{- end }}
{{- $endpoint := urlParse (.Values.storage.endpoint | default "https://s3") }}
{{- $storagePort := regexFind ":[0-9]+$" $endpoint.host | trimPrefix ":" | default (ternary "80" "443" (eq $endpoint.scheme "http")) | int }}
{{- $issuerPorts := list }}
{{- range .Values.auth.oidc.issuers }}
{{- $issuer := urlParse . }}
{{- $issuerPorts = append $issuerPorts (regexFind ":[0-9]+$" $issuer.host | trimPrefix ":" | default (ternary "80" "443" (eq $issuer.scheme "http")) | int) }}
{{- end }}
{{- $roles := list "job" }}
{{- range list "metadata" "gateway" "worker" "coordinator" }}
{{- if include "braid.runs" (dict "root" $ "role" .) }}{{ $roles = append $roles . }}{{ end }}
{{- end }}
{{- $ports := dict "metadata" (list 8001) "gateway" (list 8000) "single" (list 8000 8001) }}
{{- if eq (include "braid.gatewayRole" .) "metadata" }}{{ $_ := set $ports "metadata" (list 8000 8001) }}{{ end }}
{{- range $role := ternary (list "single") $roles (eq .Values.mode "single") }}
{{- $labels := dict "root" $ "role" $role }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "braid.metadata" (dict "root" $ "role" $role "suffix" $role) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "braid.selector" $labels | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- if ne $role "job" }}
    - from:
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" "job") | nindent 14 }}
        {{- if and $policy.monitoring (not $.Values.monitoring.port) }}
        {{- toYaml $policy.monitoring | nindent 8 }}
        {{- end }}
      ports: [{port: 8000}]
    {{- if and $policy.monitoring $.Values.monitoring.port }}
    - from: {{- toYaml $policy.monitoring | nindent 8 }}
      ports: [{port: {{ int $.Values.monitoring.port }}}]
    {{- end }}
    {{- end }}
    {{- if has $role (list "metadata" "gateway") }}
    - from:
        {{- range list "metadata" "gateway" }}
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" .) | nindent 14 }}
        {{- end }}
      ports: [{port: 8005}]
    {{- end }}
    {{- if eq $role "worker" }}
    - from:
        {{- range list "metadata" "gateway" "worker" }}
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" .) | nindent 14 }}
        {{- end }}
      ports: [{port: 8002}]
    {{- if and $.Values.worker.cache.dataPercent $policy.clients }}
    - from: {{- toYaml $policy.clients | nindent 8 }}
      ports: [{port: 8004}]
    {{- end }}
    {{- else if eq $role "coordinator" }}
    - from:
        {{- range list "metadata" "gateway" "worker" "coordinator" }}
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" .) | nindent 14 }}
        {{- end }}
      ports: [{port: 8003}]
    {{- else if and (ne $role "job") $callers }}
    {{- /* An empty `from` would admit everybody. */}}
    - from: {{- toYaml $callers | nindent 8 }}
      ports: {{- range get $ports $role }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    {{- if and $.Values.test.accessKeySecretName (has $role (list "metadata" "single")) }}
    - from:
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" "job") | nindent 14 }}
      ports: [{port: 8001}]
    {{- end }}
  {{- if or (ne $role "single") $issuerPorts $policy.egress }}
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
        # NodeLocal DNSCache.
        - ipBlock: {cidr: 169.254.20.10/32}
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- if include "braid.isOpenShift" $ }}
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: openshift-dns}}}]
      ports: [{port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    {{- end }}
    {{- if and $issuerPorts (has $role (list "metadata" "gateway" "single")) }}
    - ports: {{- range uniq $issuerPorts }}
        - port: {{ . }}
        {{- end }}
      {{- with $policy.issuers }}
      to: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if and (has "coordinator" $roles) (not (has $role (list "job" "single"))) }}
    - to:
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" "coordinator") | nindent 14 }}
      ports: [{port: 8003}]
    {{- end }}
    {{- if not (has $role (list "coordinator" "single")) }}
    - ports: [{port: {{ $storagePort }}}]
      {{- with $policy.storage }}
      to: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if $.Values.storage.azure.identityEndpoint }}
    {{- $tokens := urlParse $.Values.storage.azure.identityEndpoint }}
    # Where a managed identity has its tokens.
    - ports: [{port: {{ regexFind ":[0-9]+$" $tokens.host | trimPrefix ":" | default (ternary "80" "443" (eq $tokens.scheme "http")) | int }}}]
      {{- if regexMatch "^[0-9.]+$" $tokens.hostname }}
      to: [{ipBlock: {cidr: {{ $tokens.hostname }}/32}}]
      {{- end }}
    {{- else if include "braid.identityLabel" $ }}
    # Microsoft Entra ID, whose addresses change.
    - ports: [{port: 443}]
    {{- else if not $.Values.storage.credentialsSecretName }}
    # Where EKS Pod Identity has the credentials of a role.
    - to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: "fd00:ec2::23/128"}}]
      ports: [{port: 80}]
    {{- end }}
    - ports: {{- range uniq $kvPorts }}
        - port: {{ . }}
        {{- end }}
      {{- with $policy.kv }}
      to: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if has $role (list "metadata" "gateway" "worker") }}
    - to:
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" "worker") | nindent 14 }}
      ports: [{port: 8002}]
    {{- end }}
    {{- if has $role (list "metadata" "gateway") }}
    - to:
        {{- range list "metadata" "gateway" }}
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" .) | nindent 14 }}
        {{- end }}
      ports: [{port: 8005}]
    {{- end }}
    {{- if eq $role "job" }}
    - to:
        {{- range list "metadata" "gateway" }}
        - podSelector:
            matchLabels: {{- include "braid.selector" (dict "root" $ "role" .) | nindent 14 }}
        {{- end }}
      ports: [{port: 8000}, {port: 8001}]
    {{- end }}
    {{- with $policy.egress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
