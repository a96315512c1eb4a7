#!/usr/bin/env bash
# Builds lakectl from its Go module and runs it against a started server: tests/clients/lakectl/run.sh
# Needs Go and the `braid` binary: BRAID, or it is built. Without Go nothing is run.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../../harness/suite.sh"

if [ "${1:-}" != on-server ]; then
    has_tool go || exit 0
    lakectl=$("$here/../build.sh" lakectl)
    PATH=${lakectl%/*}:$PATH exec "$checkout/tests/harness/with-servers" up -- "$here/run.sh" on-server
fi

export LAKECTL_SERVER_ENDPOINT_URL=$SERVER_URL/api/v1
export LAKECTL_CREDENTIALS_ACCESS_KEY_ID=$BRAID_ACCESS_KEY_ID
export LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY=$BRAID_SECRET_ACCESS_KEY
export HOME=$SERVERS_FOLDER
cd "$HOME"
exec sh -eu "$here/commands.sh"
