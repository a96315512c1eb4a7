apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "braid-job"
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: job
  policyTypes: [Ingress, Egress]
  ingress:
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
        # NodeLocal DNSCache.
        - ipBlock: {cidr: 169.254.20.10/32}
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - ports: [{port: 443}]
    # Where EKS Pod Identity has the credentials of a role.
    - to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: "fd00:ec2::23/128"}}]
      ports: [{port: 80}]
    - ports:
        - port: 20160
        - port: 2379
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: metadata
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: gateway
      ports: [{port: 8000}, {port: 8001}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "braid-metadata"
  labels:
    app.kubernetes.io/component: metadata
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: metadata
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: job
      ports: [{port: 8000}]
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: metadata
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: gateway
      ports: [{port: 8005}]
    - from:
        - podSelector: {}
      ports:
        - port: 8001
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
        # NodeLocal DNSCache.
        - ipBlock: {cidr: 169.254.20.10/32}
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: coordinator
      ports: [{port: 8003}]
    - ports: [{port: 443}]
    # Where EKS Pod Identity has the credentials of a role.
    - to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: "fd00:ec2::23/128"}}]
      ports: [{port: 80}]
    - ports:
        - port: 20160
        - port: 2379
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: worker
      ports: [{port: 8002}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: metadata
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: gateway
      ports: [{port: 8005}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "braid-gateway"
  labels:
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: gateway
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: job
      ports: [{port: 8000}]
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: metadata
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: gateway
      ports: [{port: 8005}]
    - from:
        - podSelector: {}
      ports:
        - port: 8000
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
        # NodeLocal DNSCache.
        - ipBlock: {cidr: 169.254.20.10/32}
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: coordinator
      ports: [{port: 8003}]
    - ports: [{port: 443}]
    # Where EKS Pod Identity has the credentials of a role.
    - to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: "fd00:ec2::23/128"}}]
      ports: [{port: 80}]
    - ports:
        - port: 20160
        - port: 2379
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: worker
      ports: [{port: 8002}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: metadata
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: gateway
      ports: [{port: 8005}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "braid-worker"
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: worker
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: job
      ports: [{port: 8000}]
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: metadata
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: gateway
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: worker
      ports: [{port: 8002}]
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
        # NodeLocal DNSCache.
        - ipBlock: {cidr: 169.254.20.10/32}
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: coordinator
      ports: [{port: 8003}]
    - ports: [{port: 443}]
    # Where EKS Pod Identity has the credentials of a role.
    - to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: "fd00:ec2::23/128"}}]
      ports: [{port: 80}]
    - ports:
        - port: 20160
        - port: 2379
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: worker
      ports: [{port: 8002}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "braid-coordinator"
  labels:
    app.kubernetes.io/component: coordinator
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: coordinator
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: job
      ports: [{port: 8000}]
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: metadata
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: gateway
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: worker
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: coordinator
      ports: [{port: 8003}]
  egress:
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
        # NodeLocal DNSCache.
        - ipBlock: {cidr: 169.254.20.10/32}
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "braid"
              app.kubernetes.io/instance: "braid"
              app.kubernetes.io/component: coordinator
      ports: [{port: 8003}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "braid-metadata"
  labels:
    app.kubernetes.io/component: metadata
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  maxUnavailable: 1
  # Pods that are not ready serve nobody, and must not hold up a drained node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: metadata
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "braid-gateway"
  labels:
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  maxUnavailable: 1
  # Pods that are not ready serve nobody, and must not hold up a drained node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: gateway
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "braid-worker"
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  maxUnavailable: 1
  # Pods that are not ready serve nobody, and must not hold up a drained node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: worker
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "braid-coordinator"
  labels:
    app.kubernetes.io/component: coordinator
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  maxUnavailable: 1
  # Pods that are not ready serve nobody, and must not hold up a drained node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: coordinator
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "braid-metadata"
  labels:
    app.kubernetes.io/component: metadata
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "braid-gateway"
  labels:
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "braid-worker"
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "braid-coordinator"
  labels:
    app.kubernetes.io/component: coordinator
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
automountServiceAccountToken: false
---
apiVersion: v1
kind: Service
metadata:
  name: "braid-coordinator"
  labels:
    app.kubernetes.io/component: coordinator
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "braid"
    app.kubernetes.io/instance: "braid"
    app.kubernetes.io/component: coordinator
  ports:
    - {name: grpc, port: 8003, targetPort: grpc}
---
apiVersion: v1
kind: Service
metadata:
  name: "braid-gateway"
  labels:
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "braid"
    app.kubernetes.io/instance: "braid"
    app.kubernetes.io/component: gateway
  ports:
    - {name: http, port: 8000, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: "braid-metadata"
  labels:
    app.kubernetes.io/component: metadata
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "braid"
    app.kubernetes.io/instance: "braid"
    app.kubernetes.io/component: metadata
  ports:
    - {name: grpc, port: 8001, targetPort: grpc}
---
apiVersion: v1
kind: Service
metadata:
  name: "braid-worker"
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  clusterIP: None
  # Nodes try again by themselves: they need not wait for DNS as well.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "braid"
    app.kubernetes.io/instance: "braid"
    app.kubernetes.io/component: worker
  ports:
    - {name: grpc, port: 8002, targetPort: grpc}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "braid-gateway"
  labels:
    app.kubernetes.io/component: gateway
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: gateway
  template:
    metadata:
      labels:
        app.kubernetes.io/component: gateway
        app.kubernetes.io/instance: braid
        app.kubernetes.io/name: braid
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: gateway
                  app.kubernetes.io/instance: braid
                  app.kubernetes.io/name: braid
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - gateway
        env:
        - name: BRAID_HTTP
          value: 0.0.0.0:8000
        - name: BRAID_FORWARD_LISTEN
          value: 0.0.0.0:8005
        - name: BRAID_ZONE
          valueFrom:
            fieldRef:
              fieldPath: metadata.labels['topology.kubernetes.io/zone']
        envFrom:
        - configMapRef:
            name: braid
        image: localhost/braid:0.7.0
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            sleep:
              seconds: 10
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
        name: braid
        ports:
        - containerPort: 8000
          name: http
        - containerPort: 8005
          name: forward
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          periodSeconds: 3
          timeoutSeconds: 5
        resources:
          limits:
            memory: 4Gi
          requests:
            cpu: "1"
            memory: 2Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 120
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/braid/master-key
          name: master-key
          readOnly: true
        - mountPath: /etc/braid/kv
          name: kv
          readOnly: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: braid-gateway
      terminationGracePeriodSeconds: 80
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: gateway
            app.kubernetes.io/instance: braid
            app.kubernetes.io/name: braid
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: master-key
        secret:
          defaultMode: 288
          items:
          - key: master.key
            path: master.key
          secretName: braid-master-key
      - name: kv
        secret:
          defaultMode: 288
          secretName: braid-tikv-client
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "braid-metadata"
  labels:
    app.kubernetes.io/component: metadata
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: metadata
  template:
    metadata:
      labels:
        app.kubernetes.io/component: metadata
        app.kubernetes.io/instance: braid
        app.kubernetes.io/name: braid
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: metadata
                  app.kubernetes.io/instance: braid
                  app.kubernetes.io/name: braid
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - metadata
        env:
        - name: BRAID_HTTP
          value: 0.0.0.0:8000
        - name: BRAID_GRPC
          value: 0.0.0.0:8001
        - name: BRAID_FORWARD_LISTEN
          value: 0.0.0.0:8005
        - name: BRAID_TLS_CERT
          value: /etc/braid/tls/tls.crt
        - name: BRAID_TLS_KEY
          value: /etc/braid/tls/tls.key
        - name: BRAID_ZONE
          valueFrom:
            fieldRef:
              fieldPath: metadata.labels['topology.kubernetes.io/zone']
        envFrom:
        - configMapRef:
            name: braid
        image: localhost/braid:0.7.0
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            sleep:
              seconds: 10
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
        name: braid
        ports:
        - containerPort: 8000
          name: http
        - containerPort: 8001
          name: grpc
        - containerPort: 8005
          name: forward
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          periodSeconds: 3
          timeoutSeconds: 5
        resources:
          limits:
            memory: 4Gi
          requests:
            cpu: "1"
            memory: 2Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 120
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/braid/master-key
          name: master-key
          readOnly: true
        - mountPath: /etc/braid/kv
          name: kv
          readOnly: true
        - mountPath: /etc/braid/tls
          name: tls
          readOnly: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: braid-metadata
      terminationGracePeriodSeconds: 80
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: metadata
            app.kubernetes.io/instance: braid
            app.kubernetes.io/name: braid
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: master-key
        secret:
          defaultMode: 288
          items:
          - key: master.key
            path: master.key
          secretName: braid-master-key
      - name: kv
        secret:
          defaultMode: 288
          secretName: braid-tikv-client
      - name: tls
        secret:
          defaultMode: 288
          secretName: braid-tls
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "braid-coordinator"
  labels:
    app.kubernetes.io/component: coordinator
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  serviceName: braid-coordinator
  replicas: 3
  # The group is set up once all of them run.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: coordinator
  template:
    metadata:
      labels:
        app.kubernetes.io/component: coordinator
        app.kubernetes.io/instance: braid
        app.kubernetes.io/name: braid
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: coordinator
                  app.kubernetes.io/instance: braid
                  app.kubernetes.io/name: braid
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - coordinator
        env:
        - name: BRAID_HTTP
          value: 0.0.0.0:8000
        - name: POD
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: BRAID_ADVERTISE
          value: $(POD).braid-coordinator:8003
        - name: BRAID_PEERS
          value: braid-coordinator-0.braid-coordinator:8003,braid-coordinator-1.braid-coordinator:8003,braid-coordinator-2.braid-coordinator:8003
        - name: BRAID_GRPC
          value: 0.0.0.0:8003
        - name: BRAID_DATA
          value: /data/coordinator
        envFrom:
        - configMapRef:
            name: braid
        image: localhost/braid:0.7.0
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            sleep:
              seconds: 10
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
        name: braid
        ports:
        - containerPort: 8000
          name: http
        - containerPort: 8003
          name: grpc
        readinessProbe:
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 3
          timeoutSeconds: 5
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 120
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/braid/master-key
          name: master-key
          readOnly: true
        - mountPath: /etc/braid/kv
          name: kv
          readOnly: true
        - mountPath: /data
          name: data
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: braid-coordinator
      terminationGracePeriodSeconds: 80
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: coordinator
            app.kubernetes.io/instance: braid
            app.kubernetes.io/name: braid
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: master-key
        secret:
          defaultMode: 288
          items:
          - key: master.key
            path: master.key
          secretName: braid-master-key
      - name: kv
        secret:
          defaultMode: 288
          secretName: braid-tikv-client
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 5Gi}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "braid-worker"
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/instance: braid
    app.kubernetes.io/name: braid
spec:
  serviceName: braid-worker
  replicas: 2
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Delete}
  selector:
    matchLabels:
      app.kubernetes.io/name: "braid"
      app.kubernetes.io/instance: "braid"
      app.kubernetes.io/component: worker
  template:
    metadata:
      labels:
        app.kubernetes.io/component: worker
        app.kubernetes.io/instance: braid
        app.kubernetes.io/name: braid
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: worker
                  app.kubernetes.io/instance: braid
                  app.kubernetes.io/name: braid
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - worker
        env:
        - name: BRAID_HTTP
          value: 0.0.0.0:8000
        - name: BRAID_GRPC
          value: 0.0.0.0:8002
        - name: BRAID_CACHE_MEMORY
          value: 1Gi
        - name: BRAID_CACHE_DIR
          value: /cache/braid
        - name: BRAID_CACHE_DISK
          value: 18432MiB
        - name: POD
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: BRAID_ADVERTISE
          value: $(POD).braid-worker:8002
        - name: BRAID_ZONE
          valueFrom:
            fieldRef:
              fieldPath: metadata.labels['topology.kubernetes.io/zone']
        envFrom:
        - configMapRef:
            name: braid
        image: localhost/braid:0.7.0
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            sleep:
              seconds: 10
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 10
          timeoutSeconds: 5
        name: braid
        ports:
        - containerPort: 8000
          name: http
        - containerPort: 8002
          name: grpc
        readinessProbe:
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 3
          timeoutSeconds: 5
        resources:
          limits:
            memory: 3Gi
          requests:
            cpu: "1"
            memory: 2Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 120
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 1
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/braid/master-key
          name: master-key
          readOnly: true
        - mountPath: /etc/braid/kv
          name: kv
          readOnly: true
        - mountPath: /cache
          name: cache
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: braid-worker
      terminationGracePeriodSeconds: 80
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: worker
            app.kubernetes.io/instance: braid
            app.kubernetes.io/name: braid
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: tmp
      - name: master-key
        secret:
          defaultMode: 288
          items:
          - key: master.key
            path: master.key
          secretName: braid-master-key
      - name: kv
        secret:
          defaultMode: 288
          secretName: braid-tikv-client
  volumeClaimTemplates:
    - metadata: {name: cache}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
