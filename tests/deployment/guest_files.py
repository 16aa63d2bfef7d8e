"""Builds a guest's disk from Debian's and conda-forge's packages, so that no container registry is needed.

The guest is Debian 13 with Docker. One root file system stands in for the four images that the compose files pull. It
is Debian 12 with conda-forge's builds of the same programs, so it tests our files, but not those images.
"""

import shutil
import subprocess
import sys
from contextlib import contextmanager

from tests.deployment.hosts import AGENT
from tests.support.paths import ROOT

WORK = ROOT / "build/guest"
_GUEST_PACKAGES = (
    "systemd-sysv,udev,dbus,kmod,linux-image-cloud-amd64,apparmor,curl,iproute2,openssl,"
    "docker.io,docker-cli,docker-compose,docker-buildx"
)
_SERVERS = "nginx>=1.27.3 postgresql=17 seaweedfs=4.18 curl wget"
_AGENT_UNIT = "[Service]\nUser=root\nExecStart=/usr/local/sbin/agent\n"
_NGINX = """pid /tmp/nginx.pid;
user root;
daemon off;
error_log stderr;
events {}
http {
    access_log /dev/stdout;
    include /etc/nginx/conf.d/*.conf;
}
"""
# Like the official image, it reads the password as root, and creates a database that is named after the user.
_POSTGRES = """#!/bin/sh -e
export PGDATA=/var/lib/postgresql/data
as_owner="setpriv --reuid nobody --regid nogroup --clear-groups"
chown nobody $PGDATA
if [ ! -e $PGDATA/PG_VERSION ]; then
    install -o nobody -m 600 "$POSTGRES_PASSWORD_FILE" /tmp/password
    $as_owner initdb --username "$POSTGRES_USER" --pwfile /tmp/password --encoding UTF8
    echo "host all all all scram-sha-256" >>$PGDATA/pg_hba.conf
    echo "CREATE DATABASE $POSTGRES_USER" | $as_owner postgres --single postgres
fi
exec $as_owner postgres -h '*'
"""
_SERVER_IMAGES = {
    "nginx:stable": 'STOPSIGNAL SIGQUIT\nCMD ["nginx", "-c", "/etc/nginx/nginx.conf"]',
    "postgres:17": 'STOPSIGNAL SIGINT\nCMD ["start-postgres"]',
    "chrislusf/seaweedfs:4.18": "",
}


def shell(script):
    subprocess.run(["nice", "bash", "-euo", "pipefail", "-c", script], cwd=ROOT, check=True)


def write(path, text, mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    path.write_text(text)
    path.chmod(mode)


@contextmanager
def _building(folder):
    """A folder is kept for later runs once it is complete."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    yield
    folder.with_suffix(".complete").touch()


def _is_complete(folder):
    return folder.with_suffix(".complete").exists()


def _debian(suite, packages, root):
    shell(f"""
        mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
        debootstrap --variant=minbase --include={packages} {suite} {root} $mirror >{root}.log
        rm -rf {root}/var/cache/apt/archives/*.deb {root}/var/lib/apt/lists/*_*
        rm -rf {root}/usr/share/{{doc,locale,man}}/*""")


def _conda(packages, root, prefix):
    quoted = " ".join(f"'{each}'" for each in packages.split())
    shell(f"""
        micromamba create -qy -p {root}.conda --relocate-prefix {prefix} --always-copy -c conda-forge {quoted}
        mkdir -p {root}{prefix}
        cp -a {root}.conda/. {root}{prefix}
        rm -rf {root}.conda {root}{prefix}/{{include,lib/*.a}}""")


def _system():
    root = WORK / "system"
    if not _is_complete(root):
        with _building(root):
            _debian("trixie", _GUEST_PACKAGES, root)
    return root


def _stand_in():
    root = WORK / "stand-in"
    if not _is_complete(root):
        with _building(root):
            _debian("bookworm", "ca-certificates,netbase,tzdata", root)
            _conda("python=3.14 pip", root, "/usr/local")
            _conda(_SERVERS, root, "/opt/servers")
            shell(f"find {root}/usr/local -name '*.pyc' -delete")  # as in the official image
    return root


def copy_checkout(target):
    """Copy the tracked files as a clone under the umask 027 has them."""
    shell(f"""
        mkdir -p {target}
        umask 027
        git ls-files -z | tar --null -T - -c | tar --no-same-permissions -xC {target}""")


def new_root(name):
    """Return a copy of the guest's system, with the checkout in /srv/comity."""
    root = WORK / name
    shell(f"rm -rf {root}; cp -al {_system()} {root}")
    write(root / "usr/local/sbin/agent", AGENT, 0o755)
    write(root / "etc/systemd/system/agent.service", _AGENT_UNIT)
    (root / "etc/systemd/system/multi-user.target.wants/agent.service").symlink_to("../agent.service")
    for path, text in {"hostname": "guest\n", "hosts": "127.0.0.1 localhost guest\n", "resolv.conf": ""}.items():
        write(root / "etc" / path, text)
    copy_checkout(root / "srv/comity")
    return root


def add_images(root):
    """Put the stand-in into the guest. Return the script that gives it the names of the four images."""
    image = WORK / "image"
    shell(f"rm -rf {image}; cp -al {_stand_in()} {image}")
    write(image / "etc/nginx/nginx.conf", _NGINX)
    write(image / "opt/servers/bin/start-postgres", _POSTGRES, 0o755)
    shell(f"""
        docker/offline-base.sh {image}
        tar -cf {root}/srv/stand-in.tar -C {image} .""")
    base = "python:3.14-slim-bookworm"
    lines = [f"docker import -c 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8' /srv/stand-in.tar {base}"]
    for name, rest in _SERVER_IMAGES.items():
        changes = " ".join(
            f"-c '{each}'" for each in ("ENV PATH=/opt/servers/bin:/usr/sbin:/usr/bin", *rest.splitlines())
        )
        lines.append(f"docker rm $(id=$(docker create {base} true); docker commit {changes} $id {name} >&2; echo $id)")
    return "\n".join(lines)


def add_program(root):
    """Install the offline bundle as /opt/comity. That runs on this machine, where it is many times faster."""
    shell(f"""
        {sys.executable} docker/bundle/build.py --out {root}/srv/bundle
        tar -xf {root}/srv/bundle/*.tar -C {root}/srv/bundle --strip-components 1
        PATH=/usr/sbin:/usr/bin chroot {root} sh /srv/bundle/install.sh
        rm -r {root}/srv/bundle""")


def make_disk(root):
    disk = root.with_suffix(".img")
    shell(f"rm -f {disk}; mke2fs -q -t ext4 -d {root} {disk} 20G")
    return disk
