"""The files of a machine's folder besides those of its programs: units, options, monitoring and the install script."""

import json

from comity._nodes.config.installation import KINDS, Installation, Program
from comity._nodes.setup.installation.programs import GATEWAY_CA, TRUST_FILE
from comity._nodes.setup.packaged_files import packaged_files

MANIFEST = "machine.toml"
BUNDLE = "bundle.tar"
FIRST_START = "data/first-start"
HOME = "var/lib/comity"

_SCRIPT = """#!/bin/sh
# Installs or updates this machine's part of the post. Run it as root.
# With --dry-run it unpacks the program, and only shows what else it would change.
set -eu
cd "$(dirname "$0")"
umask 022
"""
# Each bundle gets a folder of its own, so the services go on while it is installed.
_WITH_BUNDLE = """program=/opt/comity-{short}
if [ ! -e $program/complete ]; then
    echo "{sha256}  bundle.tar" | sha256sum --check --quiet
    rm -rf $program $program.unpacked
    mkdir -p $program.unpacked
    tar -xf bundle.tar -C $program.unpacked --strip-components 1
    sh $program.unpacked/install.sh $program
    rm -rf $program.unpacked
    sync -f $program
    touch $program/complete
fi
exec $program/bin/comity install machine . --program $program "$@"
"""
_WITHOUT_BUNDLE = 'exec /opt/comity/bin/comity install machine . "$@"\n'


def install_script(bundle_sha256: str) -> bytes:
    body = _WITH_BUNDLE.format(short=bundle_sha256[:12], sha256=bundle_sha256) if bundle_sha256 else _WITHOUT_BUNDLE
    return (_SCRIPT + body).encode()


def units_of(site: Installation, program: Program) -> list[str]:
    backups = ("archive", "attachments") if program.name == site.backup else ()
    return [
        f"comity-{program.stem}@{program.name}.service",
        *(f"comity-backup-{each}@{program.name}.timer" for each in backups),
    ]


def system_files(site: Installation, program: Program) -> dict[str, bytes]:
    """Return what a program needs in /etc."""
    templates = tuple(f"systemd/{each.partition('@')[0]}@" for each in units_of(site, program))
    files = {
        f"etc/systemd/system/{path.name}": path.read_bytes()
        for name, path in packaged_files().items()
        if name.startswith(templates)
    }
    if program.kind in ("lanes", "fleets"):
        options = f"OPTIONS=--metrics {site.listening(program.metrics)}\n"
        files[f"etc/comity/{program.stem}-{program.name}.conf"] = options.encode()
    if program.name == site.backup:
        home = f"/{HOME}/{program.folder}"
        fallbacks = "".join(f" --fallback-gateway {url}" for url in site.urls if url != program.url)
        options = f"OPTIONS=--policy {home}/{TRUST_FILE} --gateway {program.url}{fallbacks}\n"
        if site.gateway_ca:
            options += f"SSL_CERT_FILE={home}/{GATEWAY_CA}\n"
        files[f"etc/comity/backup-{program.name}.conf"] = options.encode()
    return files


def monitoring_files(site: Installation) -> dict[str, bytes]:
    packaged = packaged_files()
    rules = {packaged[each].name: packaged[each].read_bytes() for each in ("watch/alerts.yaml", "connect-alerts.yaml")}
    lines = ["global: {scrape_interval: 15s, evaluation_interval: 15s}", f"rule_files: {json.dumps(list(rules))}"]
    lines.append("scrape_configs:")
    for name, kind in KINDS.items():
        if targets := [str(each.metrics) for each in site.of_kind(name)]:
            lines += [f"  - job_name: comity-{kind.stem}", f"    static_configs: [{{targets: {json.dumps(targets)}}}]"]
    files = rules | {"prometheus.yaml": "\n".join([*lines, ""]).encode()}
    return {f"etc/comity/{name}": content for name, content in files.items()}
