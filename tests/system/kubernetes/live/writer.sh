#!/bin/sh
# writer.sh NAME: puts, commits and merges until /tmp/stop is there. It prints each step, with its file's name, as acknowledged or failed.

try() {
  if said=$(braid "$@" 2>&1); then echo "acknowledged $1 $file"; else echo "failed $1 $file $said" | tr '\n' ' '; echo; return 1; fi
}

round=0
while [ ! -e /tmp/stop ]; do
  round=$((round + 1))
  file=$1-$round
  echo "$file" | try put - "braid://work/$1/$file" &&
    try commit "braid://work/$1" --message "$file" &&
    try merge "braid://work/$1" main
  # The other tests need processor time too.
  sleep 1
done
echo ended
