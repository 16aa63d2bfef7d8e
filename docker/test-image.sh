#!/usr/bin/env bash
# Builds the image `comity` and runs the short demo in it.
#
# Uses Docker or Podman if one is running. Otherwise it needs root, buildah, debootstrap and micromamba,
# but no container registry: the base image is Debian 12 with conda-forge's Python and the packages to install.
# That base is for this test; it is cached in build/image. MIRROR selects a Debian mirror.
set -euo pipefail
cd "$(dirname "$0")/.."

# Fails if an extra that the image promises is missing, or if the compiler has left the build stage.
EXTRAS='import pkcs11, opentelemetry.sdk.trace, reportlab, segno, shutil; assert not shutil.which("g++")'
VERSION=$(<.python-version)
DEMO=(demo --short --out /tmp/demo)

with_engine() {
    "$1" build -f docker/Dockerfile -t comity .
    "$1" run --rm --entrypoint python comity -c "$EXTRAS"
    "$1" run --rm --read-only --tmpfs /tmp --cap-drop ALL --network none comity "${DEMO[@]}"
}

prepare_base() {
    local root=$1
    if [ ! -e "$root.complete" ]; then
        echo "installing Debian 12 in $root" >&2
        rm -rf "$root"
        debootstrap --variant=minbase bookworm "$root" ${MIRROR:+"$MIRROR"} >"$root.log"
        rm -rf "$root"/var/cache/apt/archives/*.deb
        micromamba create -qy -p "$root.conda" --relocate-prefix /usr/local --always-copy -c conda-forge "python=$VERSION" pip
        cp -a "$root.conda/." "$root/usr/local"
        rm -rf "$root.conda"
        touch "$root.complete"
    fi
    docker/offline-base.sh "$root"
}

with_buildah() {
    export BUILDAH_ISOLATION=chroot STORAGE_DRIVER=vfs
    local work=$PWD/build/image container
    mkdir -p "$work"
    prepare_base "$work/debian"

    # vfs copies every layer in full, so the store is private and removed afterwards.
    store=$(mktemp -d)
    trap 'rm -rf "$store"' EXIT
    local buildah=(buildah --root "$store/root" --runroot "$store/run")

    container=$("${buildah[@]}" from scratch)
    "${buildah[@]}" add --quiet "$container" "$work/debian" /
    "${buildah[@]}" config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
    "${buildah[@]}" commit --quiet --rm "$container" python:local >/dev/null

    "${buildah[@]}" build --pull-never --build-arg PYTHON=local -f docker/Dockerfile -t comity .
    container=$("${buildah[@]}" from --pull-never comity)
    "${buildah[@]}" run "$container" -- python -c "$EXTRAS"
    "${buildah[@]}" run "$container" -- comity "${DEMO[@]}"
}

for engine in docker podman; do
    if "$engine" info >/dev/null 2>&1; then
        with_engine "$engine"
        exit
    fi
done
if [ "$(id -u)" != 0 ] || ! hash buildah debootstrap micromamba 2>/dev/null; then
    echo "error: start Docker or Podman, or run this as root with buildah, debootstrap and micromamba" >&2
    exit 3
fi
with_buildah
