# Changes compose.yaml to use your PostgreSQL instead of TiKV. `start` adds this file if POSTGRES is set, and fills the folder `secrets`.

x-client: &client
  environment:
    BRAID_KV: ${BRAID_POSTGRES_URL:?start makes it from POSTGRES}
  volumes: ["./secrets/postgres:/etc/braid/postgres:ro"]

services:
  pd: {profiles: [tikv]}
  tikv: {profiles: [tikv]}
  # The database outlasts the containers, so the objects that it names must do so too.
  storage: {volumes: ["objects:/tmp"]}
  node1: *client
  node2: *client
  gateway: *client
  worker1: *client
  worker2: *client
  coordinator: {environment: {BRAID_KV: !reset null}}

volumes:
  objects: {}
