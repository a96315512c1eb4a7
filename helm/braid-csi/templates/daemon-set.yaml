{{- include "braid-csi.check" . }}
{{- $kubelet := clean .Values.kubeletDir }}
{{- $registry := printf "%s/plugins_registry" $kubelet }}
{{- $records := printf "%s/plugins/%s" $kubelet .Values.driverName }}
{{- $pods := printf "%s/pods" $kubelet }}
{{- $hasCa := or .Values.ca.secretName .Values.ca.configMapName }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "braid-csi.name" . | quote }}
  {{- include "braid-csi.metadata" (dict "root" .) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "braid-csi.selector" . | nindent 6 }}
  updateStrategy: {{- toYaml .Values.updateStrategy | nindent 4 }}
  template:
    metadata:
      labels: {{- merge (include "braid-csi.selector" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "braid-csi.serviceAccount" . | quote }}
      automountServiceAccountToken: false
      # Variables for services would begin with BRAID_ as well.
      enableServiceLinks: false
      {{- with concat (.Values.image.pullSecrets | default list) ((.Values.global).imagePullSecrets | default list) }}
      imagePullSecrets:
        {{- range . }}
        - {{ ternary . (dict "name" .) (kindIs "map" .) | toJson }}
        {{- end }}
      {{- end }}
      {{- range $field, $value := dict "priorityClassName" "priorityClassName" "nodeSelector" "nodeSelector" "tolerations" "tolerations"
        "affinity" "affinity" "initContainers" "extraInitContainers" }}
      {{- with get $.Values $value }}
      {{- dict $field . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
        # It has no probe, because a restart would interrupt all volumes of the machine.
        - name: driver
          image: {{ include "braid-csi.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - csi
            - --node=$(NODE_NAME)
            - --driver-name={{ .Values.driverName }}
            - {{ printf "--kubelet-dir=%s" $kubelet | quote }}
            - --cache-dir=/var/cache/braid
            - --cache-size={{ .Values.cache.size }}B
            {{- with .Values.maxVolumes }}
            - --max-volumes={{ int . }}
            {{- end }}
            - {{ printf "--audience=%s" .Values.token.audience | quote }}
            {{- if .Values.dataCache.enabled }}
            - --cached
            - --zone=$(NODE_ZONE)
            {{- end }}
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            {{- if .Values.dataCache.enabled }}
            # Kubernetes 1.35 and newer label pods so; without the label, all workers count as near.
            - name: NODE_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            - {name: BRAID_ENDPOINT, value: {{ quote .Values.endpoint }}}
            {{- if $hasCa }}
            - {name: BRAID_CA_FILE, value: /etc/braid/ca/ca.crt}
            {{- end }}
            - {name: BRAID_LOG, value: {{ quote .Values.log.level }}}
            - {name: BRAID_LOG_FORMAT, value: {{ .Values.log.format }}}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          # Kubernetes lets only a privileged container pass mounts to the machine.
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0, runAsNonRoot: false, readOnlyRootFilesystem: true}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            # The kubelet and the driver tell each other paths, so these are the same as on the machine.
            - {name: registry, mountPath: {{ quote $registry }}}
            - {name: records, mountPath: {{ quote $records }}}
            - {name: pods, mountPath: {{ quote $pods }}, mountPropagation: Bidirectional}
            - {name: fuse, mountPath: /dev/fuse}
            - {name: cache, mountPath: /var/cache/braid}
            {{- if $hasCa }}
            - {name: ca, mountPath: /etc/braid/ca, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - {name: registry, hostPath: {path: {{ quote $registry }}, type: Directory}}
        - {name: records, hostPath: {path: {{ quote $records }}, type: DirectoryOrCreate}}
        - {name: pods, hostPath: {path: {{ quote $pods }}, type: Directory}}
        - {name: fuse, hostPath: {path: /dev/fuse, type: CharDevice}}
        - name: cache
          {{- .Values.cache.volume | default (dict "emptyDir" dict) | toYaml | nindent 10 }}
        {{- with .Values.ca }}
        {{- if .secretName }}
        - {name: ca, secret: {secretName: {{ quote .secretName }}, items: [{key: {{ quote .key }}, path: ca.crt}]}}
        {{- else if .configMapName }}
        - {name: ca, configMap: {name: {{ quote .configMapName }}, items: [{key: {{ quote .key }}, path: ca.crt}]}}
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
