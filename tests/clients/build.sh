#!/usr/bin/env bash
# Builds a command of lakeFS from its Go module, once, and says where it is: tests/clients/build.sh lakectl|lakefs
# With `source`, it says where the module is.
# Needs Go. LAKEFS_VERSION is the module's.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../harness/suite.sh"

command=${1:?name lakectl or lakefs}
version=${LAKEFS_VERSION:-1.84.0}

# The module is complete with its generated code, but asks for replacements, so it is built in a copy of its own.
copy_module() {
    local module
    printf 'module scratch\n' >"$1/go.mod"
    module=$(GOFLAGS=-mod=mod go -C "$1" mod download -json "github.com/treeverse/lakefs@v$version" |
        sed -n 's/^\t"Dir": "\(.*\)",$/\1/p')
    cp -r --no-preserve=mode "${module:?}" "$1/src"
}

build() {
    local copy flags="-s -w -X github.com/treeverse/lakefs/pkg/version.Version=$version"
    require_tools go
    copy=$(install_once lakefs-source "$version" copy_module)
    CGO_ENABLED=0 go -C "$copy/src" build -ldflags "$flags" -o "$1/$command" "./cmd/$command"
}

if [ "$command" = source ]; then
    folder=$(install_once lakefs-source "$version" copy_module)
    echo "$folder/src"
    exit
fi
folder=$(install_once "$command" "$version" build)
echo "$folder/$command"
