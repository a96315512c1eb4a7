# A load test of the Helm release `braid` in the namespace `braid`. See docs/internals/load-tests.md.
# The number of generators is in three places: --generators, completions and parallelism.
apiVersion: batch/v1
kind: Job
metadata:
  name: braid-bench
spec:
  completions: 4
  parallelism: 4
  # A generator cannot join a run that has begun.
  backoffLimit: 0
  activeDeadlineSeconds: 3600
  template:
    metadata:
      labels: {app.kubernetes.io/name: braid-bench, app.kubernetes.io/component: generator}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/name: braid}}
      containers:
        - name: generator
          image: registry.example/braid-bench
          args:
            - run
            - stat,list,put,spotify
            - --target=grpcs://braid-metadata.braid.svc:8001
            - --ca-file=/etc/braid/tls/ca.crt
            - --join=braid-bench-rendezvous:8010
            - --objects=100k
            - --clients=64
            - --seconds=20
            - --json=/dev/stdout
          envFrom:
            - secretRef: {name: braid-bench-key}
          resources:
            requests: {cpu: "2", memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: ca, mountPath: /etc/braid/tls, readOnly: true}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: ca
          secret: {secretName: braid-tls, items: [{key: ca.crt, path: ca.crt}]}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: braid-bench-rendezvous
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 3600
  template:
    metadata:
      labels: {app.kubernetes.io/name: braid-bench, app.kubernetes.io/component: rendezvous}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        # It has no probe, because each connection counts as a generator.
        - name: rendezvous
          image: registry.example/braid-bench
          args: [rendezvous, --generators=4, "--listen=0.0.0.0:8010"]
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
apiVersion: v1
kind: Service
metadata:
  name: braid-bench-rendezvous
spec:
  selector: {app.kubernetes.io/name: braid-bench, app.kubernetes.io/component: rendezvous}
  ports:
    - {name: rendezvous, port: 8010}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: braid-bench
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: braid-bench}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: braid-bench}
      ports: [{port: 8010}]
