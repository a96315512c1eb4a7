#!/usr/bin/env bash
# write.sh BINARY NAME: has a released binary write a data folder, and keeps it in NAME.tar.gz beside this script.
#
# The archive has the folder `data`, its access key in `key`, and in `answers` what that binary answered: a command or
# "GET PATH" after "$ ", then its output. The server is killed, so a folder with a write-ahead log needs it.
#
# From format 3 on, `backup` has a second installation with the same contents. Only its object store, its master key and
# the `location` of a backup are kept, with its own `key` and `answers`. From format 4 on, that installation was itself
# restored, and has taken over.
#
# With KV=postgres, the rows are written to PostgreSQL, and `postgres.sql` has its dump. No days pass then, and no take-over
# comes before the backup.
#
# Needs Python and curl, and from format 4 on Node.js and a C compiler.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

braid() { "$BRAID" "$@" >/dev/null; }
put_at() { echo "$2" >file && braid put file "braid://$1"; }
put() { put_at "lake/$1" "$2"; }
ask() { echo "\$ $*" >>answers && "$BRAID" "$@" >>answers; }
has_command() { "$BRAID" help "$@" >/dev/null 2>&1; }
is_on_postgres() { [ "${KV:-}" = postgres ]; }
# PostgreSQL's clock dates its rows, and is not shifted.
has_past() { has_command kv upgrade && ! is_on_postgres; }
http() { curl --silent --show-error --fail --noproxy '*' --user "$BRAID_ACCESS_KEY_ID:$BRAID_SECRET_ACCESS_KEY" -X "$1" "$SERVER_URL$2" "${@:3}"; }
field() { python3 -c 'import json, sys; print(json.loads(input())[sys.argv[1]])' "$1"; }
create_key() { "$BRAID" user key create "$1" | sed -n 's/.*export BRAID_.*KEY.*=//p' | paste -s -d ' ' >"$2"; }

# with_key FILE COMMAND…
with_key() {
  local id secret
  read -r id secret <"$1"
  BRAID_ACCESS_KEY_ID=$id BRAID_SECRET_ACCESS_KEY=$secret "${@:2}"
}

ask_http() {
  local body
  body=$(http GET "$1")
  printf '$ GET %s\n%s\n' "$1" "$body" >>answers
}

write_lake() {
  braid repo create lake
  mkdir many
  for number in $(seq 40); do echo "file $number" >"many/$number.txt"; done
  put main/a.txt first
  braid commit braid://lake/main -m first
  put main/a.txt second
  braid put many braid://lake/main/many/
  braid commit braid://lake/main -m second
  braid tag create braid://lake/v1 main
  braid branch create braid://lake/side
  put side/b.txt side
  braid commit braid://lake/side -m side
  put main/c.txt main
  braid commit braid://lake/main -m third
  braid merge braid://lake/side main -m merge
  put side/d.txt proposed
  braid commit braid://lake/side -m proposed
  braid pr create braid://lake/side main --title Proposal
  braid user create ada
  braid dump lake

  # What only format 2 has.
  if has_command gc; then
    braid repo options lake --inline-limit 1KiB --event-retention 0
    put main/inline.txt inline
    braid attr set braid://lake/main/c.txt label=cat
    braid commit braid://lake/main -m labels
    braid gc rules lake --days 0
    braid gc run lake --quarantine 0 --yes
    ask cat braid://lake/main/inline.txt
    ask find -o json braid://lake/main@ label:cat
    ask blame -o json braid://lake/main/
    # From format 5 on, the packs have only a prefix row for the second.
    for path in a.txt many/7.txt; do ask log -o json braid://lake/main -- "$path"; done
    ask gc status -o json lake
    ask gc rules -o json lake
    ask repo options -o json lake
  fi

  braid mv braid://lake/main/many/ braid://lake/main/moved/
  braid rm braid://lake/main/b.txt
  put main/staged.txt staged
  for ref in main main@ side v1; do ask ls -r -o json "braid://lake/$ref/"; done
  for path in main/a.txt main/staged.txt main/moved/7.txt side/d.txt v1/many/40.txt; do ask cat "braid://lake/$path"; done
  ask diff -o json braid://lake/main
  ask log -o json braid://lake/main
  ask branch list -o json braid://lake
  ask tag list -o json braid://lake
  ask pr list -o json lake
}

write_checks_and_hooks() {
  braid repo create rules
  braid check set rules - <<<'checks: [{name: raw-only-grows, branches: [main], type: append_only, paths: [raw/]}]'
  put_at rules/main/_lakefs_actions/tickets.yaml 'name: tickets
on: {pre-commit: {branches: [main]}}
hooks:
  - id: has_ticket
    type: lua
    properties:
      script: if not action.commit.metadata.ticket then error("name a ticket") end'
  put_at rules/main/raw/1 raw
  put_at rules/main/private/1 private
  braid commit braid://rules/main -m guarded --meta ticket=1
  ask check get -o json rules
  ask show -o json braid://rules/main
}

# The user bo, whose key is in `limited-key`, reads `rules` through a group, but a policy denies private/.
write_permissions() {
  braid user create bo --role none
  braid group create readers
  braid group add readers bo
  braid grant reader --group readers --repo rules
  braid policy create no-private - <<<'{"statement": [
    {"effect": "deny", "action": ["fs:ReadObject"], "resource": "arn:lakefs:fs:::repository/rules/object/private/*"}]}'
  braid policy attach no-private --user bo
  create_key bo limited-key
  if with_key limited-key braid repo create refused 2>/dev/null; then
    echo "bo was allowed to create a repository" >&2
    exit 1
  fi
  ask policy show -o json no-private
}

# The user corp:ci has left the group `outside` by a token without groups, and keeps its deny. Its key is in `issuer-key`.
write_identities() {
  local audience
  braid group create outside
  braid group bind outside --issuer corp --claim ml
  braid policy attach no-private --group outside
  for audience in urn:groups urn:bare; do
    curl --silent --show-error --fail --noproxy '*' --user ci:ci "$ISSUER_URL/token" --data "grant_type=client_credentials&resource=$audience" |
      field access_token | braid login --jwt-file - --print
  done
  braid grant reader --user corp:ci --repo rules
  create_key corp:ci issuer-key
  echo "$ISSUER_URL" >issuer
  ask user show -o json corp:ci
}

# The user cy, whose key is in `team-key`, writes ml/ and the hooks of `teams`. It has a hook, a branch, an approval of the
# pull request in `pull`, and a revoked token. The reader di, whose key is in `suspended-key`, has a consumer.
write_teams() {
  braid repo create teams
  braid user create cy --role writer --repo teams --path ml/
  braid grant writer --user cy --repo teams --path _lakefs_actions/
  create_key cy team-key
  put_at teams/main/hr/pay secret
  with_key team-key put_at teams/main/_lakefs_actions/reads.yaml 'name: reads
on: {pre-create-tag: }
hooks:
  - id: reads
    type: lua
    properties:
      script: error("status " .. require("lakefs").get_object("teams", "main", "hr/pay"))'
  braid commit braid://teams/main -m hook
  with_key team-key braid branch create braid://teams/own
  braid branch create braid://teams/side
  for path in ml/model hr/bonus; do put_at "teams/side/$path" proposed; done
  braid commit braid://teams/side -m proposed
  braid check set teams - <<<'checks: [{name: ml, branches: [main], type: approvals, users: [cy], paths: [ml/]}]'
  echo "braid://teams/$("$BRAID" pr create braid://teams/side main --title Model -o json | field id)" >pull
  with_key team-key braid pr approve "$(cat pull)"
  braid token revoke --all --user cy
  braid token revoke --user cy "$(with_key team-key "$BRAID" token reader --repo teams -o json | field id)"

  braid user create di --role reader --repo teams
  create_key di suspended-key
  with_key suspended-key braid watch teams --consumer own --until-now
  braid user suspend di
  if has_command user require-roles; then braid user require-roles --keep ada --yes; fi
  ask pr show -o json "$(cat pull)"
}

write_tables() {
  use_python iceberg
  PYTHONPATH+=:$checkout/tests/clients/iceberg "$venv/bin/python" "$here/write_tables.py"
  for ref in main side; do ask ls -r -o json "braid://tables/$ref/"; done
}

# Leaves an empty directory, a directory with a mode and an owner, and an uncommitted rename.
write_directories() {
  local root=/webhdfs/v1/warehouse/main
  braid repo create warehouse
  http PUT "$root/empty?op=MKDIRS&permission=700"
  http PUT "$root/pending/day=1?op=MKDIRS&permission=750"
  http PUT "$root/pending/day=1?op=SETOWNER&owner=etl&group=jobs"
  http PUT "$root/pending/day=1/part?op=CREATE" --location-trusted --data-binary rows -H 'Content-Type: application/octet-stream'
  braid commit braid://warehouse/main -m directories
  http PUT "$root/pending?op=RENAME&destination=/warehouse/main/done"
  for path in '' /empty /done /done/day=1; do ask_http "$root$path?op=LISTSTATUS"; done
} >/dev/null

# Leaves uncommitted uploads and a deletion, which the server turns into a delta while the rest is written.
write_deltas() {
  braid repo create uploads
  for path in 0 kept z; do put_at "uploads/main/$path" committed; done
  braid commit braid://uploads/main -m first
  braid rm braid://uploads/main/0
  for number in $(seq 12); do put_at "uploads/main/$number" "file $number"; done
  ask ls -r -o json braid://uploads/main/
  ask diff -o json braid://uploads/main
}

# Leaves a closed pull request with a comment, a merged one with a run of checks, and a branch after a hard reset.
write_reviews() {
  local closed merged
  braid repo create reviews
  braid check set reviews - <<<'checks: [{name: grows, branches: [main], type: append_only, paths: [raw/]}]'
  braid branch create braid://reviews/side
  put_at reviews/side/raw/1 proposed
  braid commit braid://reviews/side -m proposed
  closed=braid://reviews/$("$BRAID" pr create braid://reviews/side main --title Closed -o json | field id)
  braid pr comment "$closed" -m 'Not yet'
  braid pr close "$closed"
  merged=braid://reviews/$("$BRAID" pr create braid://reviews/side main --title Merged -o json | field id)
  braid pr merge "$merged"
  braid branch reset braid://reviews/side --hard side~1 --yes
  for pull in "$closed" "$merged"; do
    for part in show commits diff; do ask pr "$part" -o json "$pull"; done
  done
  ask pr comments -o json "$closed"
  ask check list -o json reviews
}

# Leaves a branch after a hard reset, and a deleted one, whose former heads only the reflog keeps.
write_reflog() {
  local branch time
  braid repo create undo
  braid gc rules undo --days 0 --branch main=36500 --branch gone=36500
  braid branch create braid://undo/gone
  for branch in main gone; do
    put_at "undo/$branch/a" "on $branch"
    braid commit "braid://undo/$branch" -m left
  done
  time=$(date -u +%Y%m%dT%H%M%S.%NZ)
  echo "$time" >before-mistakes
  braid branch reset braid://undo/main --hard main~1 --yes
  braid branch delete braid://undo/gone --yes
  for branch in main gone; do ask cat "braid://undo/$branch@..$time/a"; done
  ask reflog -o json braid://undo
}

# shift_clock HOURS MINUTES: sets the offsets of the date and of the timers, which the harness's clock.c applies.
shift_clock() {
  python3 -c "import struct, sys; sys.stdout.buffer.write(struct.pack('3q', $1 * 3600, $2 * 60, 0))" 1<>"$SHIFTED_CLOCK_FILE"
}

# Lets days pass, in which the server seals an audit segment and begins a generation of request results.
write_past() {
  braid repo create past
  for day in 1 2 3; do
    # Background tasks run about once a minute.
    shift_clock $((30 * day - 90)) $((2 * day))
    sleep 8
  done
  ask audit -o json --repo past
}

# A finished erasure, one that awaits approval, a legal hold, a relocation and a copy into another repository.
write_erasures() {
  local confirmed=()
  braid repo create erasures
  braid repo create copies
  put_at erasures/main/leaked 'a secret'
  for round in 1 2 3; do
    put_at erasures/main/again 'the same'
    put_at erasures/main/round "$round"
    braid commit braid://erasures/main -m "Round $round"
  done
  http PUT /copies/main/copy --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    -H 'x-amz-copy-source: erasures/main/again' >/dev/null
  erasure=$("$BRAID" erase erasures leaked --reason Leaked --yes -o json | field id)
  if "$BRAID" help erase hold add | grep -e --yes >/dev/null; then confirmed=(--yes); fi
  braid erase hold add erasures held/ --reason 'Case 1' "${confirmed[@]}"
  braid erase approval erasures on
  braid erase erasures again --reason Asked --yes || [ $? = 3 ]
  ask stat -o json braid://erasures/main/leaked
  ask erase list -o json erasures
  ask erase hold list -o json erasures
  ask erase receipt erasures "$erasure"
  ask erase verify erasures "$erasure"
}

write_all() {
  echo "$BRAID_ACCESS_KEY_ID $BRAID_SECRET_ACCESS_KEY" >key
  if has_past; then write_past; fi
  if has_command kv upgrade; then write_reviews; fi
  write_lake
  if has_command repo upgrade; then write_deltas; fi
  if has_command reflog; then write_reflog; fi
  if has_command erase; then write_erasures; fi
  if has_command backup; then
    write_checks_and_hooks
    write_permissions
    write_tables
    write_directories
    if has_command group bind; then
      write_identities
      write_teams
    fi
    ask grants -o json
    ask audit -o json --repo rules
    ask audit -o json --user bo
  fi
  ask repo list -o json
  ask user list -o json
  rm -r file many
}

make_backup() {
  "$BRAID" backup -o json | field location >./location
}

# Replaces the server by one that is restored from its backup. That leaves owner files, a feed epoch and retired packs.
restore_and_take_over() {
  local options=(--data "$SERVERS_FOLDER/restored" --master-key-file "$SERVERS_FOLDER/data/master.key" --s3-endpoint "$AWS_ENDPOINT_URL")
  braid pack warehouse
  make_backup
  kill -9 "$SERVER_PID"
  braid backup restore "$(cat location)" "${options[@]}"
  "$BRAID" up "${options[@]}" --storage s3://braid.local/braid --http "${SERVER_URL#http://}" --grpc "${BRAID_ENDPOINT#http://}" >/dev/null &
  SERVER_PID=$!
  trap 'kill "$SERVER_PID" 2>/dev/null || true' EXIT
  http GET /readyz --retry 60 --retry-delay 1 --retry-connrefused >/dev/null
  braid backup take-over --yes
  braid pack warehouse --rebuild
  braid tag create braid://warehouse/restored main
  ask watch -o json warehouse --from earliest --until-now
}

# stage NAME SERVER…: runs one of the cases below against new servers.
stage() { "$here/../../harness/with-servers" "${@:2}" -- "$here/write.sh" "$1"; }

# stage_from_past NAME SERVER…: does the same, with the earlier date from which `write_past` starts.
stage_from_past() (
  if has_past; then
    clock=$(mktemp -d)
    trap 'rm -r "$clock"' EXIT
    cc -std=c23 -shared -fPIC -o "$clock/clock.so" "$checkout/tests/harness/clock.c"
    export SHIFTED_CLOCK_FILE=$clock/offsets
    shift_clock -90 0
    printf '#!/usr/bin/env bash\nSHIFTED_CLOCK_ROLE=server LD_PRELOAD=%q exec %q "$@"\n' "$clock/clock.so" "$BRAID" >"$clock/braid"
    chmod +x "$clock/braid"
    BRAID=$clock/braid stage "$@"
  else
    stage "$@"
  fi
)

case ${1:?name a released binary and an archive} in
  --write-folder)
    write_all
    # Changes that are not yet in the feed would get other positions each time that the dump is loaded.
    if is_on_postgres; then braid watch lake --until-now; fi
    kill -9 "$SERVER_PID"
    if is_on_postgres; then "$POSTGRES_BIN/pg_dump" --no-owner "$POSTGRES_URL" >postgres.sql; fi
    ;;
  --ask-feed-of-dump)
    "$POSTGRES_BIN/psql" -Xq -v ON_ERROR_STOP=1 "$POSTGRES_URL" --file postgres.sql >/dev/null
    stage --ask-feed up --data "$PWD/copy" --kv "$POSTGRES_URL"
    ;;
  --ask-feed) ask watch -o json lake --from earliest --until-now ;;
  --write-backup)
    write_all
    # A restore forgets what GC has in quarantine.
    sed -i '/^\$ gc status /,+1d' answers
    if has_command backup verify && ! is_on_postgres; then restore_and_take_over; fi
    make_backup
    kill -9 "$SERVER_PID"
    cp -a "$SERVERS_FOLDER/store" "$SERVERS_FOLDER/data/master.key" .
    ;;
  *)
    BRAID=$1 archive=$here/${2:?name the archive}.tar.gz
    use_binary BRAID braid
    # This gives the small trees of the archive pages.
    export BRAID_TEST_TINY_TREES=1
    issuers=() database=()
    if is_on_postgres; then database=(postgres +); fi
    if has_command group bind; then
      use_oidc_provider
      [ -n "${ISSUER_URL:-}" ] || exec "$here/../../harness/with-servers" oidc -- "$here/write.sh" "$BRAID" "$2"
      for entry in 'urn:groups&groups-claim=groups' 'urn:bare&groups-claim=absent'; do
        issuers+=(--oidc-issuers "$ISSUER_URL?name=corp&audience=$entry")
      done
    fi
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    cd "$work"
    stage_from_past --write-folder "${database[@]}" up --data "$work/data" "${issuers[@]}"
    # Asked of a new server on a copy: the first one still had collected trees in memory.
    if has_command watch; then
      cp -a data copy
      if is_on_postgres; then
        with_key key stage --ask-feed-of-dump postgres
      else
        with_key key stage --ask-feed up --data "$work/copy"
      fi
      rm -r copy
    fi
    if has_command backup; then
      mkdir backup
      (cd backup && stage_from_past --write-backup "${database[@]}" store + up --data data "${issuers[@]}")
    fi
    tar --create --gzip --sparse --owner 0 --group 0 --numeric-owner --file "$archive" -- *
    ;;
esac
