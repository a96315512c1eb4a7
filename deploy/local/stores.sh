# shellcheck shell=bash disable=SC2034,SC2154
# The part of `cluster` that finds and starts the key-value store and the object store. It uses the variables and functions of that file.

# PostgreSQL refuses to run as root, so root runs it as the user `nobody`.
unprivileged=(env)
if [ "$(id -u)" = 0 ]; then unprivileged=(setpriv --reuid=65534 --regid=65534 --clear-groups); fi

# can_install WHAT: ends the script unless micromamba can install that program.
can_install() {
  command -v micromamba >/dev/null && return
  fail "$1 is missing. With micromamba on the PATH, this command installs what it needs. With conda, run this in an active environment:
  conda install --channel conda-forge postgresql minio-server
To use mocks instead, which keep no data, run: make cluster KV=mock"
}

# suits FOLDER: succeeds if that folder has a PostgreSQL that can run here, and can open the existing database if there is one.
suits() {
  local version
  [ -x "$1/initdb" ] && [ -x "$1/pg_isready" ] || return 1
  version=$("${unprivileged[@]}" "$1/postgres" --version 2>/dev/null) || return 1
  [[ $version =~ \)\ ([0-9]+) ]] || return 1
  if [ -e "$folder/postgres/PG_VERSION" ]; then
    [ "${BASH_REMATCH[1]}" = "$(<"$folder/postgres/PG_VERSION")" ]
  else
    [ "${BASH_REMATCH[1]}" -ge 14 ]
  fi
}

# Sets POSTGRES_BIN, unless it is set: to a PostgreSQL on the PATH, to the distribution's, or else to one that it installs.
find_postgres() {
  local program
  [ -z "${POSTGRES_BIN:-}" ] || return 0
  for program in "$(command -v postgres || true)" /usr/lib/postgresql/*/bin/postgres /usr/pgsql-*/bin/postgres; do
    [ -x "$program" ] || continue
    program=$(realpath "$program")
    if suits "${program%/*}"; then
      POSTGRES_BIN=${program%/*}
      return
    fi
  done
  can_install PostgreSQL
  POSTGRES_BIN=$(installed 'use_postgres; printenv POSTGRES_BIN')
}

find_minio() {
  minio=$(command -v minio) && return
  can_install MinIO
  minio=$(installed 'use_real_stores; command -v minio')
}

start_mock() {
  local program=${TIKV_TEST_SERVER:-$("$checkout/tools/binary" tikv-test-server)}
  export BRAID_KV="tikv://127.0.0.1:$port" BRAID_MVCC_RETENTION=off
  start tikv "$port" "$program" --listen "127.0.0.1:$port"
}

# The database gets its name only when it is complete, so that an interrupted first start can be repeated.
create_database() {
  local new=$folder/postgres.new
  rm -rf "$new"
  mkdir -m 700 "$new"
  cp "$folder/postgres.password" "$new/password"
  if [ "$(id -u)" = 0 ]; then chown -R 65534:65534 "$new"; fi
  (cd / && "${unprivileged[@]}" "$POSTGRES_BIN/initdb" --pgdata "$new/data" --username braid --pwfile "$new/password" \
    --auth scram-sha-256 --encoding UTF8 --no-locale) >"$folder/initdb.log" 2>&1 || fail "initdb failed: $(tail -n 5 "$folder/initdb.log")"
  mv "$new/data" "$folder/postgres"
  rm -r "$new"
}

start_postgres() {
  "${unprivileged[@]}" test -x "$folder" ||
    fail "PostgreSQL runs as the user nobody, who cannot reach $folder. Choose another folder with DATA"
  secret postgres.password >/dev/null
  [ -e "$folder/postgres" ] || create_database
  # The name of the folder may have characters that mean something in a URL.
  BRAID_KV="postgres://braid@127.0.0.1:$port/postgres?password-file=$(sed 's/%/%25/g; s/&/%26/g; s/@/%40/g; s/ /%20/g' <<<"$folder")/postgres.password"
  export BRAID_KV
  unset BRAID_MVCC_RETENTION
  start_apart postgres "$port" "${unprivileged[@]}" "$POSTGRES_BIN/postgres" -D "$folder/postgres" -p "$port" \
    -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c "max_connections=$((20 + 10 * (nodes + workers + 2)))"
  database=$last
  await postgres "$last" "$POSTGRES_BIN/pg_isready" --quiet --host 127.0.0.1 --port "$port" --username braid --dbname postgres
}

start_minio() {
  AWS_SECRET_ACCESS_KEY=$(secret minio.password)
  export AWS_ACCESS_KEY_ID=braid AWS_SECRET_ACCESS_KEY
  # The secret of a temporary cluster is the well-known one, so that its users can look into the bucket.
  if [ -z "$is_kept" ]; then export AWS_ACCESS_KEY_ID=dev-s3 AWS_SECRET_ACCESS_KEY=dev-s3-secret; fi
  # MinIO takes each folder in its own for a bucket.
  (umask 077 && mkdir -p "$folder/minio/lake")
  MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_BROWSER=off MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off \
    start_apart s3 $((port + 1)) "$minio" server --certs-dir "$folder/minio-certificates" --address "127.0.0.1:$((port + 1))" "$folder/minio"
  await s3 "$last" answers $((port + 1)) /minio/health/cluster
}

start_dev_s3() {
  export AWS_ACCESS_KEY_ID=dev-s3 AWS_SECRET_ACCESS_KEY=dev-s3-secret BRAID_EXPRESS_STORAGE=s3://ranges--use1-az4--x-s3/braid
  start_apart s3 $((port + 1)) "$braid" dev-s3 --listen "127.0.0.1:$((port + 1))" --latency 0 --directory-latency 0 \
    --bucket lake --bucket ranges--use1-az4--x-s3 ${is_kept:+--data "$folder/dev-s3"}
}
