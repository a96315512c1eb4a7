# A whole cluster on one machine, to try it: ./start. All of it listens on loopback, and its data ends with `docker compose down`.
# With POSTGRES, `start` adds postgres.yaml, which replaces TiKV by your PostgreSQL and keeps the data.

name: braid

x-braid: &braid
  image: ${IMAGE:-localhost/braid:0.7.0}
  network_mode: host
  restart: on-failure
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-variables: &variables
  BRAID_MASTER_KEY: ${BRAID_MASTER_KEY:?start makes one}
  BRAID_KV: tikv://127.0.0.1:2379
  BRAID_STORAGE: s3://lake/braid
  BRAID_S3_ENDPOINT: http://127.0.0.1:9000
  BRAID_COORDINATORS: 127.0.0.1:8003
  AWS_REGION: us-east-1
  # Those of every `braid dev-s3`.
  AWS_ACCESS_KEY_ID: dev-s3
  AWS_SECRET_ACCESS_KEY: dev-s3-secret

services:
  pd:
    image: pingcap/pd:v8.5.8
    network_mode: host
    command:
      - --name=pd
      - --client-urls=http://127.0.0.1:2379
      - --peer-urls=http://127.0.0.1:2380
      - --data-dir=/tmp/pd

  tikv:
    image: pingcap/tikv:v8.5.8
    network_mode: host
    mem_limit: 2g
    restart: on-failure
    depends_on: [pd]
    command:
      - --pd-endpoints=127.0.0.1:2379
      - --addr=127.0.0.1:20160
      - --status-addr=127.0.0.1:20180
      - --data-dir=/tmp/tikv

  storage:
    <<: *braid
    read_only: false
    tmpfs: []
    command: [dev-s3, --bucket, lake, --data, /tmp/s3, --latency, "0"]
    healthcheck: {disable: true}

  node1:
    <<: *braid
    command: [metadata]
    environment: {<<: *variables, BRAID_GRPC: "127.0.0.1:8001", BRAID_HTTP: "127.0.0.1:8000"}

  node2:
    <<: *braid
    command: [metadata]
    environment: {<<: *variables, BRAID_GRPC: "127.0.0.1:8011", BRAID_HTTP: "127.0.0.1:8010"}

  gateway:
    <<: *braid
    command: [gateway]
    environment: {<<: *variables, BRAID_HTTP: "127.0.0.1:8080"}

  coordinator:
    <<: *braid
    command: [coordinator, --data, /tmp/coordinator]
    environment: {<<: *variables, BRAID_GRPC: "127.0.0.1:8003", BRAID_HTTP: "127.0.0.1:8004"}

  worker1:
    <<: *braid
    command: [worker]
    environment: {<<: *variables, BRAID_GRPC: "127.0.0.1:8012", BRAID_HTTP: "127.0.0.1:8013", BRAID_CACHE_MEMORY: 256MiB}

  worker2:
    <<: *braid
    command: [worker]
    environment: {<<: *variables, BRAID_GRPC: "127.0.0.1:8022", BRAID_HTTP: "127.0.0.1:8023", BRAID_CACHE_MEMORY: 256MiB}
