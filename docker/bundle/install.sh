#!/bin/sh
# Installs Comity and its own Python from this bundle. It needs no network, no compiler and no other Python.
# Usage: ./install.sh [FOLDER]    The default is /opt/comity. The folder cannot be moved afterwards.
# Exit status: 0 installed, 1 the bundle is damaged, 2 the folder is in use, 3 the machine is unsuitable.
set -eu
umask 022  # the services do not run as root

fail() {
    echo "error: $2" >&2
    exit "$1"
}

case ${1:-} in
-h | --help) sed -n '2,4s/^# //p' "$0" && exit ;;
esac
target=$(realpath -m "${1:-/opt/comity}")
cd "$(dirname "$0")"

sha256sum --check --quiet --strict SHA256SUMS || fail 1 "the bundle is damaged: copy and unpack it again"
read -r machine <platform
[ "$(uname -m)" = "$machine" ] || fail 3 "this bundle is for $machine, got $(uname -m)"
[ -z "$(ls -A "$target" 2>/dev/null)" ] || fail 2 "$target is not empty: move it away first, or name another folder"

# conda's packages name their folder in some files, and micromamba writes this one into them.
# It works inside the target, because /tmp may forbid programs, and it reads and leaves nothing in the user's home.
install_python() {
    work=$target/unpacking
    mkdir -p "$work" &&
        cp python/* "$work" &&
        chmod +x "$work/micromamba" &&
        (cd "$work" && env -i PATH=/usr/bin:/bin HOME="$work" ./micromamba create --no-rc --root-prefix "$work/root" \
            --offline --yes --quiet --always-copy --prefix "$target/python" --file explicit.txt) &&
        rm -rf "$work" &&
        chmod -R go-w "$target/python"
}

# A virtual environment keeps Python's other programs, such as openssl, out of FOLDER/bin.
install_comity() {
    "$target/python/bin/python" -I -m venv --without-pip "$target" &&
        "$target/bin/python" -I "$(echo wheels/pip-*.whl)/pip" --isolated install --quiet --disable-pip-version-check \
            --no-index --find-links wheels --require-hashes --ignore-installed -r requirements.txt
}

echo "installing Python and $(wc -l <requirements.txt) packages" >&2
if ! { install_python && install_comity; }; then
    [ ! -d "$target" ] || find "$target" -mindepth 1 -delete
    fail 3 "the installation failed; $target is empty again"
fi
# Services cannot write bytecode, and would compile the standard library at every start. A failure costs only that.
"$target/bin/python" -I -m compileall -qq -x /site-packages/ "$target"/python/lib/python3.??/ || true
"$target/bin/comity" --version
