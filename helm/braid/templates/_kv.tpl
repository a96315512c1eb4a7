{{/* The values of PostgreSQL as YAML, or nothing unless a cluster uses it. */}}
{{- define "braid.postgres" -}}
{{- if and (ne .Values.mode "single") .Values.kv.postgres.hosts }}
{{- toYaml .Values.kv.postgres }}
{{- end }}
{{- end }}

{{/* The URL of the key-value store. It names files, and holds no secret. */}}
{{- define "braid.kvUrl" -}}
{{- with include "braid.postgres" . | fromYaml }}
{{- $query := list (printf "sslmode=%s" .sslMode) }}
{{- with .schema }}{{ $query = append $query (printf "schema=%s" .) }}{{ end }}
{{- with .connections }}{{ $query = append $query (printf "connections=%d" (int .)) }}{{ end }}
{{- if .passwordSecretName }}{{ $query = append $query "password-file=/etc/braid/postgres-password/password" }}{{ end }}
{{- if .caSecretName }}{{ $query = append $query "sslrootcert=/etc/braid/postgres-ca/ca.crt" }}{{ end }}
{{- if .certificateSecretName }}
{{- $query = concat $query (list "sslcert=/etc/braid/postgres-client/tls.crt" "sslkey=/etc/braid/postgres-client/tls.key") }}
{{- end }}
{{- $user := urlquery .user | replace "+" "%20" }}
{{- $database := urlquery .database | replace "+" "%20" }}
{{- printf "postgres://%s@%s/%s?%s" $user (join "," .hosts) $database (join "&" $query) }}
{{- else }}
{{- with .Values.kv }}
{{- $query := list }}
{{- with .keyspace }}{{ $query = append $query (printf "keyspace=%s" .) }}{{ end }}
{{- with .prefix }}{{ $query = append $query (printf "prefix=%s" .) }}{{ end }}
{{- if .spread }}{{ $query = append $query "spread=on" }}{{ end }}
{{- if .batchCommands }}{{ $query = append $query "batch-commands=on" }}{{ end }}
{{- if .tls.secretName }}
{{- $query = append $query "ca=/etc/braid/kv/ca.crt" }}
{{- if .tls.clientCertificate }}{{ $query = concat $query (list "cert=/etc/braid/kv/tls.crt" "key=/etc/braid/kv/tls.key") }}{{ end }}
{{- with .tls.serverName }}{{ $query = append $query (printf "server-name=%s" .) }}{{ end }}
{{- end }}
{{- printf "tikv://%s%s" (join "," .pd) (ternary "" (printf "?%s" (join "&" $query)) (empty $query)) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The secrets of PostgreSQL as YAML, by the name of their volume and of their folder in /etc/braid. Only the named keys are mounted, because
the secret of a CA may also hold its private key.
*/}}
{{- define "braid.postgresSecrets" -}}
{{- with include "braid.postgres" . | fromYaml }}
{{- if .passwordSecretName }}
postgres-password: {secretName: {{ quote .passwordSecretName }}, items: [{key: {{ quote .passwordKey }}, path: password}]}
{{- end }}
{{- with .caSecretName }}
postgres-ca: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- with .certificateSecretName }}
postgres-client: {secretName: {{ quote . }}, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
{{- end }}
{{- end }}
{{- end }}

{{/* What is wrong with the values of a cluster's key-value store, one problem a line. */}}
{{- define "braid.kvProblems" -}}
{{- $kv := .Values.kv }}
{{- with include "braid.postgres" . | fromYaml }}
{{- $ofTikv := dict "pd" $kv.pd "keyspace" $kv.keyspace "prefix" $kv.prefix "spread" $kv.spread "batchCommands" $kv.batchCommands
  "tls.secretName" $kv.tls.secretName "retention" (ne (toString $kv.retention) "24") }}
{{- range $name, $isSet := $ofTikv }}
{{- if $isSet }}
kv.{{ $name }} is for TiKV, but kv.postgres.hosts is set. Remove one of them
{{- end }}
{{- end }}
{{- if and (eq .sslMode "disable") (or .caSecretName .certificateSecretName) }}
kv.postgres.sslMode=disable uses no certificates. Choose verify-full, or remove caSecretName and certificateSecretName
{{- end }}
{{- if and (eq .sslMode "verify-ca") (not .caSecretName) }}
kv.postgres.sslMode=verify-ca needs the server's CA in kv.postgres.caSecretName
{{- end }}
{{- else }}
{{- if not $kv.pd }}
kv.postgres.hosts is not set, and kv.pd is not set. Name a PostgreSQL server, such as [db.example:5432], or the members of TiKV's PD, such as [basic-pd.tikv:2379]; or try Braid without either: mode=single
{{- end }}
{{- end }}
{{- end }}

{{/* The note on the connections that the pods can open to PostgreSQL, or nothing. A rolling update adds a pod to each deployment. */}}
{{- define "braid.postgresConnections" -}}
{{- with include "braid.postgres" . | fromYaml }}
{{- $reads := int (.connections | default 8) }}
{{- $pods := include "braid.workers" $ | int }}
{{- $added := 0 }}
{{- range $role := list "metadata" "gateway" }}
{{- if include "braid.runs" (dict "root" $ "role" $role) }}
{{- $part := index $.Values $role }}
{{- $most := int $part.replicas }}
{{- if ($part.autoscaling).enabled }}{{ $most = int $part.autoscaling.max }}{{ end }}
{{- $pods = add $pods $most }}
{{- if $most }}{{ $added = add1 $added }}{{ end }}
{{- end }}
{{- end }}
{{- $each := add $reads 2 -}}
PostgreSQL must allow {{ mul $each (add $pods $added) }} connections for Braid; its default max_connections is 100. Up to {{ $pods }} pods use it, and {{ $added }} more during
an upgrade. Each opens up to {{ $each }}: {{ $reads }} for reads (kv.postgres.connections), 1 for commits and 1 for a large transaction.
{{- end }}
{{- end }}
