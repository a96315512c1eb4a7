{{/* All that is wrong with the values together; what is wrong with single ones is told by values.schema.json. */}}
{{- define "braid.check" -}}
{{- $problems := include "braid.nameProblems" . | splitList "\n" | compact }}
{{- range $variable, $place := dict "BRAID_MASTER_KEY" "masterKey.secretName" "AWS_SECRET_ACCESS_KEY" "storage.credentialsSecretName"
  "AZURE_STORAGE_ACCOUNT_KEY" "storage.credentialsSecretName" "AZURE_STORAGE_SAS_TOKEN" "storage.credentialsSecretName"
  "BRAID_FIRST_SECRET_ACCESS_KEY" "auth.firstKey.secretName" }}
{{- if hasKey $.Values.settings $variable }}
{{- $problems = append $problems (printf "settings.%s is a secret, which values must not hold. Name the secret that holds it in %s" $variable $place) }}
{{- end }}
{{- end }}
{{- if regexMatch "^postgres(ql)?://[^/@]*:[^/]*@" (get (.Values.settings | default dict) "BRAID_KV") }}
{{- $problems = append $problems "settings.BRAID_KV has a password, which values must not hold. Use kv.postgres, and name the secret that holds it in kv.postgres.passwordSecretName" }}
{{- end }}
{{- if ne .Values.mode "single" }}
{{- if not .Values.masterKey.secretName }}
{{- $problems = append $problems (printf "masterKey.secretName is not set. Make a secret, keep a copy of the key, and name the secret here:\n    kubectl -n %s create secret generic braid-master-key --from-literal=master.key=\"$(openssl rand -hex 32)\"" .Release.Namespace) }}
{{- end }}
{{- $problems = concat $problems (include "braid.kvProblems" . | splitList "\n" | compact) (include "braid.modeProblems" . | splitList "\n" | compact) }}
{{- if not .Values.storage.uri }}
{{- $problems = append $problems "storage.uri is not set. Name the bucket: s3://BUCKET/PREFIX" }}
{{- end }}
{{- if and (include "braid.noPresign" .) (not (and .Values.gateway.enabled .Values.gateway.publicUrl)) }}
{{- $problems = append $problems "storage.presign=false needs gateways, and in gateway.publicUrl the URL at which clients reach them" }}
{{- end }}
{{- $azure := .Values.storage.azure }}
{{- $kind := $azure.credentials }}
{{- if not (include "braid.azure" .) }}
{{- if or $kind $azure.identityEndpoint $azure.unreplicated }}
{{- $problems = append $problems "storage.azure needs a storage.uri in Azure" }}
{{- end }}
{{- else if not $kind }}
{{- $problems = append $problems "storage.azure.credentials is not set. Choose key, sas, workload-identity or managed-identity" }}
{{- else if eq (has $kind (list "key" "sas")) (empty .Values.storage.credentialsSecretName) }}
{{- $problems = append $problems "storage.credentialsSecretName must be set for a key or a SAS, and not for an identity" }}
{{- else if eq (eq $kind "managed-identity") (empty $azure.identityEndpoint) }}
{{- $problems = append $problems "storage.azure.identityEndpoint must be set for a managed identity, and only for that" }}
{{- else if or .Values.storage.region .Values.storage.express.trees .Values.storage.express.data }}
{{- $problems = append $problems "storage.region and storage.express are for S3, but storage.uri is in Azure" }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.secretName) (not .Values.tls.certManager.issuer) }}
{{- $problems = append $problems "tls has no certificate. Name one in tls.secretName, or an issuer of cert-manager in tls.certManager.issuer; or set tls.enabled=false if something in front of the nodes encrypts gRPC" }}
{{- end }}
{{- end }}
{{- if and .Values.tls.secretName .Values.tls.certManager.issuer }}
{{- $problems = append $problems "tls.secretName and tls.certManager.issuer are both set. Choose one" }}
{{- end }}
{{- range $variable, $place := dict "BRAID_HTTP_TLS_CERT" "tls.allPorts" "BRAID_HTTP_TLS_KEY" "tls.allPorts" "BRAID_MONITORING" "monitoring.port"
  "BRAID_CLIENT_CA" "auth.clientCertificates.secretName" "BRAID_CLIENT_CRL" "auth.clientCertificates.crl" "BRAID_OIDC_ISSUERS" "auth.oidc.issuers"
  "BRAID_WITH_GATEWAY" "mode=compact" }}
{{- if hasKey $.Values.settings $variable }}
{{- $problems = append $problems (printf "settings.%s is set by the chart, with the probes, mounts and network policies for it. Use %s" $variable $place) }}
{{- end }}
{{- end }}
{{- if hasKey .Values.settings "BRAID_FIRST_ACCESS_KEY_ID" }}
{{- $problems = append $problems "settings.BRAID_FIRST_ACCESS_KEY_ID is set by the chart. Use auth.firstKey.secretName" }}
{{- end }}
{{- if .Values.tls.allPorts }}
{{- if not (include "braid.tlsSecret" .) }}
{{- $problems = append $problems "tls.allPorts needs tls.enabled=true, and a certificate in tls.secretName or tls.certManager.issuer" }}
{{- end }}
{{- if and (eq .Values.mode "single") (hasPrefix "http://" .Values.single.publicUrl) }}
{{- $problems = append $problems "single.publicUrl begins with http://, but tls.allPorts encrypts that port. Set it to https://HOST:PORT, with a host that the certificate names" }}
{{- end }}
{{- end }}
{{- if and (eq .Values.mode "single") (eq (include "braid.servicePort" (dict "root" . "port" "grpc")) (include "braid.servicePort" (dict "root" . "port" "http"))) }}
{{- $problems = append $problems "single.service.grpcPort and single.service.httpPort are the same. Choose two ports" }}
{{- end }}
{{- if has (int .Values.monitoring.port) (list 8000 8001 8002 8003) }}
{{- $problems = append $problems "monitoring.port is in use: Braid has 8000 to 8003. Choose another, such as 9090" }}
{{- end }}
{{- with .Values.auth.clientCertificates }}
{{- if and .secretName (not (include "braid.tlsSecret" $)) }}
{{- $problems = append $problems "auth.clientCertificates.secretName needs tls.enabled=true, and a certificate in tls.secretName or tls.certManager.issuer" }}
{{- end }}
{{- if and .crl (not .secretName) }}
{{- $problems = append $problems "auth.clientCertificates.crl needs the secret with ca.crt and ca.crl in auth.clientCertificates.secretName" }}
{{- end }}
{{- end }}
{{- with $oidc := .Values.auth.oidc }}
{{- if and (or .secretName .serviceAccountToken) (not .issuers) }}
{{- $problems = append $problems "auth.oidc.issuers is not set. Name an issuer, or leave out the rest of auth.oidc" }}
{{- end }}
{{- range $index, $issuer := .issuers }}
{{- $plain := regexReplaceAll "%2[Ff]" $issuer "/" }}
{{- if not (regexMatch "[?&]name=[^&]" $plain) }}
{{- $problems = append $problems (printf "auth.oidc.issuers[%d] has no name. Add name=NAME to its query" $index) }}
{{- end }}
{{- if not (regexMatch "[?&](audience|client-id)=[^&]" $plain) }}
{{- $problems = append $problems (printf "auth.oidc.issuers[%d] has neither audience nor client-id. Add one to its query" $index) }}
{{- end }}
{{- if and (contains "=/etc/braid/oidc/" $plain) (not $oidc.secretName) }}
{{- $problems = append $problems (printf "auth.oidc.issuers[%d] names a file in /etc/braid/oidc. Name the secret with it in auth.oidc.secretName" $index) }}
{{- end }}
{{- if and (contains "=/etc/braid/kubernetes/" $plain) (not $oidc.serviceAccountToken) }}
{{- $problems = append $problems (printf "auth.oidc.issuers[%d] names a file in /etc/braid/kubernetes. Set auth.oidc.serviceAccountToken=true" $index) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (eq .Values.mode "single") (or .Values.backup.interval .Values.backup.storage) }}
{{- $problems = append $problems "backup needs mode=cluster or mode=compact: the one pod keeps its data on its volume. Take snapshots of that" }}
{{- end }}
{{- with .Values.restore }}
{{- if and .backup (eq $.Values.mode "single") }}
{{- $problems = append $problems "restore needs mode=cluster or mode=compact: the one pod keeps its data on its volume. Restore a snapshot of that" }}
{{- end }}
{{- if and (not .backup) (or .latest .withoutSecrets .mapStorage .extraArgs) }}
{{- $problems = append $problems "restore.backup is not set. Name a backup, or leave out the rest of restore" }}
{{- end }}
{{- end }}
{{- with .Values.storage.express }}
{{- if and (eq .durability "express") (not .trees) }}
{{- $problems = append $problems "storage.express.durability=express needs the directory bucket in storage.express.trees" }}
{{- end }}
{{- end }}
{{- $problems = concat $problems (include "braid.entryProblems" . | splitList "\n" | compact) }}
{{- range $role := list "metadata" "gateway" }}
{{- with (index $.Values $role).autoscaling }}
{{- if and .enabled (eq (toString (index $.Values $role).replicas) "0") }}
{{- $problems = append $problems (printf "%s.replicas=0 stops no pods under an autoscaler. Set %s.autoscaling.enabled=false" $role $role) }}
{{- end }}
{{- if gt (int .min) (int .max) }}
{{- $problems = append $problems (printf "%s.autoscaling.min is above %s.autoscaling.max" $role $role) }}
{{- end }}
{{- end }}
{{- end }}
{{- if gt (include "braid.cacheShare" . | float64) 1.0 }}
{{- $problems = append $problems "worker.cache.memory is above worker.resources.limits.memory, so workers would be killed as their caches fill. Set it to half of the limit or less" }}
{{- end }}
{{- if and .Values.test.accessKeySecretName (not (include "braid.tlsSecret" .)) }}
{{- $problems = append $problems "test.accessKeySecretName needs tls: access keys are sent by TLS only" }}
{{- end }}
{{- if and .Values.monitoring.podMonitor.enabled .Values.networkPolicy.enabled (not .Values.networkPolicy.monitoring) }}
{{- $problems = append $problems "monitoring.podMonitor cannot reach the pods. Name those of Prometheus in networkPolicy.monitoring, such as [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]" }}
{{- end }}
{{- include "braid.refuse" $problems }}
{{- end }}

{{/* Fails with a list of problems, unless it is empty. */}}
{{- define "braid.refuse" -}}
{{- with . }}{{ fail (printf "\n\n  * %s\n" (join "\n  * " .)) }}{{ end }}
{{- end }}
