# For suites of Python clients, which source it with `here`, their folder, and `cache`. Sets BRAID, building the program if it is not
# set, and installs the suite's requirements, and the one in `package`, into $cache/venv. Requirements that changed are installed
# anew, and so are the jars that belong to them.

if [ -z "${BRAID:-}" ]; then
    root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    cargo build --manifest-path "$root/Cargo.toml" -p braid
    BRAID=${CARGO_TARGET_DIR:-$root/target}/debug/braid
fi
export BRAID

if ! cmp -s "$here/requirements.txt" "$cache/installed.txt"; then
    rm -rf "$cache/venv" "$cache/jars"
    mkdir -p "$cache"
    python3 -m venv "$cache/venv"
    "$cache/venv/bin/pip" install --quiet --disable-pip-version-check ${package:+"$package"} --requirement "$here/requirements.txt"
    cp "$here/requirements.txt" "$cache/installed.txt"
fi
