#!/usr/bin/env bash
# write.sh PROGRAM NAME: has a released program write a data folder, and keeps it in NAME.tar.gz beside this script.
#
# The archive has the folder `data`, its access key in `key`, and in `answers` what that program answered: a command a
# line after "$ ", then its output. The server is killed, so a folder with a write-ahead log needs it.
set -euo pipefail
program=$(realpath "$1")
archive=$(realpath "$(dirname "$0")")/$2.tar.gz
work=$(mktemp -d)
cd "$work"

start() {
  : >printed
  "$program" up --data "$1" --grpc 127.0.0.1:0 --http 127.0.0.1:0 >printed 2>log &
  server=$!
  until grep -q "$2" printed; do kill -0 "$server" && sleep 0.2; done
  BRAID_ENDPOINT=$(sed -n 's/.*gRPC  *//p' printed)
}

trap 'kill -9 "$server" 2>/dev/null || true; rm -rf "$work"' EXIT
start data BRAID_SECRET
BRAID_ACCESS_KEY_ID=$(sed -n 's/.*export BRAID_ACCESS_KEY_ID=//p' printed)
BRAID_SECRET_ACCESS_KEY=$(sed -n 's/.*export BRAID_SECRET_ACCESS_KEY=//p' printed)
export BRAID_ENDPOINT BRAID_ACCESS_KEY_ID BRAID_SECRET_ACCESS_KEY
echo "$BRAID_ACCESS_KEY_ID $BRAID_SECRET_ACCESS_KEY" >key

braid() { "$program" "$@" >/dev/null; }
put() { echo "$2" >file && braid put file "braid://lake/$1"; }
ask() { echo "\$ $*" >>answers && "$program" "$@" >>answers; }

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
if "$program" help gc >/dev/null 2>&1; then
  braid repo options lake --inline-limit 1KiB --event-retention 0
  put main/inline.txt inline
  braid attr set braid://lake/main/c.txt label=cat
  braid commit braid://lake/main -m labels
  braid gc rules lake --days 0
  braid gc run lake --quarantine 0 --yes
  ask cat braid://lake/main/inline.txt
  ask find -o json braid://lake/main@ label:cat
  ask blame -o json braid://lake/main/
  ask log -o json braid://lake/main -- a.txt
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
ask repo list -o json
ask branch list -o json braid://lake
ask tag list -o json braid://lake
ask pr list -o json lake
ask user list -o json

kill -9 "$server"
wait "$server" 2>/dev/null || true

# Asked of a new server on a copy: the first one still had collected trees in memory.
if "$program" help watch >/dev/null 2>&1; then
  cp -a data copy
  start copy gRPC
  ask watch -o json lake --from earliest --until-now
fi
tar --create --gzip --sparse --owner 0 --group 0 --numeric-owner --file "$archive" data key answers
