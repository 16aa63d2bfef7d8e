#!/usr/bin/env bash
# Usage: docker/offline-base.sh ROOT
# Puts everything that the Dockerfile downloads into ROOT, a stand-in for its base image: Debian, with Python in
# /usr/local. pip and apt there then need no network. Only tests use this.
set -euo pipefail
root=$(realpath "$1")
cd "$(dirname "$0")/.."

# To read plyvel's metadata, pip runs its setup.py.
"$root/usr/local/bin/python" -B -m pip download --quiet --disable-pip-version-check --require-hashes \
    --only-binary :all: --no-binary plyvel --build-constraint requirements/setuptools.txt --dest "$root/opt/wheels" \
    -r requirements/image.txt -r requirements/build.txt -r requirements/setuptools.txt
printf '[global]\nno-index = true\nfind-links = /opt/wheels\n' >"$root/etc/pip.conf"

# This machine's apt fetches the packages, because it knows the way to the mirror.
sources=$root/etc/apt/sources.list
[ -e "$sources.online" ] || mv "$sources" "$sources.online"
lists=$(mktemp -d)
trap 'rm -rf "$lists"' EXIT
mkdir -p "$lists/partial" "$root/opt/debs/partial"
apt=(
    apt-get -qq -o Dir="$root" -o Dir::Etc::SourceList="$sources.online" -o Dir::State::Lists="$lists"
    -o Dir::State::status="$root/var/lib/dpkg/status" -o Dir::Cache::Archives="$root/opt/debs" -o APT::Sandbox::User=root
)
"${apt[@]}" update
"${apt[@]}" install --download-only --no-install-recommends g++ libleveldb-dev

cd "$root/opt/debs"
for package in *.deb; do
    dpkg-deb --field "$package"
    printf 'Filename: ./%s\nSize: %s\n' "$package" "$(stat -c %s "$package")"
    printf 'SHA256: %s\n\n' "$(sha256sum <"$package" | cut -d ' ' -f 1)"
done >Packages
echo 'deb [trusted=yes] file:/opt/debs ./' >"$sources"
