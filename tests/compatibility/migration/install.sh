# shellcheck shell=bash disable=SC2154
# Builds lakeFS's ACL server. The entry in tests/suites.ini sources this file after tests/harness/suite.sh.

build_acl_server() { CGO_ENABLED=0 go -C "$2" build -ldflags '-s -w' -o "$1/acl" ./contrib/auth/acl/cmd/acl; }

# Exports the server's path in LAKEFS_ACL. It is built unless that variable is set.
use_acl_server() {
  local source folder
  if [ -z "${LAKEFS_ACL:-}" ]; then
    require_tools go
    source=$("$checkout/tests/clients/build.sh" source)
    folder=$(install_once lakefs-acl "$source" build_acl_server "$source")
    LAKEFS_ACL=$folder/acl
  fi
  export LAKEFS_ACL
}
