# PostgreSQL with TLS, MinIO with the bucket `lake`, and a place for clients. Their data outlives a container, but not the pod.
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec: {selector: {app: postgres}, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Pod
metadata: {name: postgres, labels: {app: postgres}}
spec:
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: postgres
      image: ${TEST_IMAGE}
      command: [sh, -ec]
      args:
        - |
          cp /tls/tls.key /tmp/tls.key && chmod 600 /tmp/tls.key
          if [ ! -d /data/pg ]; then
            initdb --pgdata /data/pg --username braid --pwfile /password/password --encoding UTF8 --no-sync --auth scram-sha-256
            echo 'hostssl all all all scram-sha-256' >>/data/pg/pg_hba.conf
          fi
          exec postgres -D /data/pg -k /tmp -h '*' -c max_connections=200 -c ssl=on -c ssl_cert_file=/tls/tls.crt -c ssl_key_file=/tmp/tls.key
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      readinessProbe: {exec: {command: [pg_isready, --host, /tmp, --username, braid]}, periodSeconds: 5, timeoutSeconds: 30}
      volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}, {name: password, mountPath: /password}]
  volumes:
    - {name: data, emptyDir: {}}
    - {name: tls, secret: {secretName: tls}}
    - {name: password, secret: {secretName: postgres}}
---
apiVersion: v1
kind: Service
metadata: {name: minio}
spec: {selector: {app: minio}, ports: [{port: 9000}]}
---
apiVersion: v1
kind: Pod
metadata: {name: minio, labels: {app: minio}}
spec:
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: minio
      image: ${TEST_IMAGE}
      command: [sh, -ec, "mkdir -p /data/s3/lake; exec minio server --quiet --address :9000 /data/s3"]
      env:
        - {name: HOME, value: /tmp}
        - {name: MINIO_ROOT_USER, valueFrom: {secretKeyRef: {name: storage, key: AWS_ACCESS_KEY_ID}}}
        - {name: MINIO_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: storage, key: AWS_SECRET_ACCESS_KEY}}}
        - {name: MINIO_UPDATE, value: "off"}
        - {name: MINIO_BROWSER, value: "off"}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      startupProbe: {httpGet: {path: /minio/health/cluster, port: 9000}, periodSeconds: 2, timeoutSeconds: 30, failureThreshold: 200}
      volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, emptyDir: {}}]
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: client
      image: ${TEST_IMAGE}
      command: [sleep, 1d]
      env:
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: BRAID_ENDPOINT, value: "https://lake-metadata.$(NAMESPACE).svc:8001"}
        - {name: BRAID_CA_FILE, value: /tls/ca.crt}
        - {name: HOME, value: /tmp}
      envFrom: [{secretRef: {name: first-key}}]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: tmp, mountPath: /tmp}, {name: tls, mountPath: /tls}]
  volumes:
    - {name: tmp, emptyDir: {}}
    - {name: tls, secret: {secretName: tls, items: [{key: ca.crt, path: ca.crt}]}}
