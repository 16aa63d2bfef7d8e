"""Installs hash-checked lock files, and then this checkout, into a virtual environment. The Makefile runs it.

It uses uv, which is many times faster than pip. pip fetches uv once, by the hashes in `uv.txt`. uv reads none of pip's
settings, so those that say where packages come from are translated for it. Where they cannot be, or uv fails, pip
installs the same files. A file with the wrong hash fails the install with either.

plyvel has no wheel, so a lock that names it needs a compiler and headers. On Debian, missing ones are installed first.

This runs before anything is installed, so it uses only the standard library. An older Python must be able to parse it,
to say that it is too old.
"""

from __future__ import annotations

import argparse
import configparser
import contextlib
import fcntl
import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import zipfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

_ROOT = Path(__file__).resolve().parent.parent
# The oldest supported Python.
_PYTHON = (3, 14)
# The top-level folders to which `comity` has symbolic links.
LINKED_PACKAGES = ("api", "consensus", "contracts", "ledger", "nodes")

# pip's settings that uv takes unchanged, and its variables for each. Unlike arguments, variables do not show a
# password in the list of processes.
_UV_VARIABLES = {
    "index-url": ("UV_DEFAULT_INDEX",),
    "extra-index-url": ("UV_INDEX",),
    "trusted-host": ("UV_INSECURE_HOST",),
    "client-cert": ("SSL_CLIENT_CERT",),
    "proxy": ("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"),
    "retries": ("UV_HTTP_RETRIES",),
}
# pip's settings that have no effect on which files are installed, or on how they are fetched.
_IRRELEVANT_SETTINGS = frozenset(
    {
        "break-system-packages",
        "cache-dir",
        "compile",
        "config-file",
        "disable-pip-version-check",
        "no-color",
        "no-compile",
        "no-input",
        "no-python-version-warning",
        "no-warn-script-location",
        "prefer-binary",
        "progress-bar",
        "quiet",
        "require-hashes",
        "require-virtualenv",
        "root-user-action",
        "verbose",
    }
)
_SETTING_ALIASES = {"default-timeout": "timeout", "pypi-url": "index-url"}
_TRUE = ("1", "on", "t", "true", "y", "yes")
_HASH_MISMATCH = re.compile(r"Hash mismatch|DO NOT MATCH THE HASHES")
_CREDENTIALS = re.compile(r"(?<=://)[^/\s]*@")
_BUILD_SETTINGS = "import sysconfig as s; print(s.get_config_var('CXX'), s.get_config_var('INCLUDEPY'), sep='\\n')"


class _Prerequisite(NamedTuple):
    """Something that compiling plyvel needs, and its packages."""

    name: str
    debian: str
    fedora: str


_COMPILER = _Prerequisite("a C++ compiler", "g++", "gcc-c++")
_LEVELDB = _Prerequisite("LevelDB's headers", "libleveldb-dev", "leveldb-devel")


class _InstallFailed(Exception):
    """An installer could not do its work. The message is safe to print."""


class _WrongHash(Exception):
    """A downloaded file is not the one that the lock names. No other installer is tried."""


def _pip_config_files(environment: Path, variables: Mapping[str, str]) -> list[Path]:
    """Return pip's configuration files on Linux. Later ones override earlier ones."""
    named = variables.get("PIP_CONFIG_FILE")
    if named == os.devnull:
        return []
    shared = (variables.get("XDG_CONFIG_DIRS") or "/etc/xdg").split(os.pathsep)
    files = [*(Path(folder, "pip/pip.conf") for folder in shared), Path("/etc/pip.conf")]
    if not (named and os.path.exists(named)):
        home = Path(os.path.expanduser("~"))
        files += [home / ".pip/pip.conf", Path(variables.get("XDG_CONFIG_HOME") or home / ".config", "pip/pip.conf")]
    return [*files, environment / "pip.conf", *([Path(named)] if named else [])]


def _pip_settings(environment: Path, variables: Mapping[str, str]) -> dict[str, str]:
    """Return the settings that `pip install` would use: [global], then [install], then the PIP_ variables.

    `pip config list` cannot replace this, because it prints nothing if one of the settings is `quiet`.
    """
    config = configparser.RawConfigParser()
    try:
        config.read(_pip_config_files(environment, variables))
    except (configparser.Error, UnicodeError) as error:
        # The error quotes the line, which may hold a password.
        raise _InstallFailed("one of pip's configuration files cannot be parsed") from error
    found = [item for section in ("global", "install") if config.has_section(section) for item in config.items(section)]
    found += [(name.removeprefix("PIP_"), value) for name, value in variables.items() if name.startswith("PIP_")]
    names = ((name.lower().replace("_", "-").removeprefix("--"), value) for name, value in found if value)
    return {_SETTING_ALIASES.get(name, name): " ".join(value.split()) for name, value in names}


def _uv_settings(settings: Mapping[str, str], variables: Mapping[str, str]) -> tuple[list[str], dict[str, str]]:
    """Return the options and variables that make uv follow pip's settings. Raises _InstallFailed if none can."""
    # pip looks in every index, and uv by default only in the first that has the name. The hashes make that safe.
    options = ["--no-config", "--index-strategy", "unsafe-best-match"]
    # Both installers must use the same sources, so of the user's settings for uv only those of its cache apply.
    result = {name: value for name, value in variables.items() if not name.startswith("UV_") or "CACHE" in name}
    result["UV_SYSTEM_CERTS"] = "1"
    bundle = variables.get("REQUESTS_CA_BUNDLE") or variables.get("CURL_CA_BUNDLE")
    for name, value in {**({"cert": bundle} if bundle else {}), **settings}.items():
        if name in _UV_VARIABLES:
            result.update(dict.fromkeys(_UV_VARIABLES[name], value))
        elif name == "cert":
            options += ["--cert", os.path.expanduser(value)]
        elif name == "find-links":
            result["UV_FIND_LINKS"] = ",".join(map(os.path.expanduser, value.split()))
        elif name == "timeout":
            result["UV_HTTP_TIMEOUT"] = value.partition(".")[0]  # uv takes whole seconds
        elif name == "no-index":
            options += ["--no-index"] if value.lower() in _TRUE else []
        elif name == "no-cache-dir":
            result["UV_NO_CACHE"] = "1"  # pip disables its cache whatever the value is
        elif name not in _IRRELEVANT_SETTINGS:
            raise _InstallFailed(f"it cannot follow pip's setting {name}")
    return options, result


def _run(command: Sequence[str | Path], variables: Mapping[str, str] | None = None) -> None:
    """Run an installer. Its output is shown only if it fails, and then without the credentials of any URL."""
    try:
        done = subprocess.run(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    except OSError as error:
        raise _InstallFailed(f"{command[0]}: {error.strerror}") from error
    if done.returncode:
        output = _CREDENTIALS.sub("****@", done.stdout.decode(errors="replace").strip())
        failure = _WrongHash if _HASH_MISMATCH.search(output) else _InstallFailed
        raise failure(output or f"{command[0]} exited with status {done.returncode}")


def _create_environment(environment: Path) -> None:
    """Create the virtual environment with the pip that Python ships, unless it exists.

    `python -m venv` spends seconds on compiling all of pip and setuptools. Unpacking pip's wheel takes a tenth of that.
    """
    python, script = environment / "bin/python", environment / "bin/pip"
    if python.exists() and script.exists():
        return
    folders = (sysconfig.get_config_var("WHEEL_PKG_DIR"), Path(sysconfig.get_path("stdlib"), "ensurepip/_bundled"))
    wheels = [wheel for folder in folders if folder for wheel in sorted(Path(folder).glob("pip-*.whl"))]
    # A version manager links to Python from a home folder, which the accounts of services cannot enter.
    create = [os.path.realpath(sys.executable), "-m", "venv"]
    if not wheels:
        _run([*create, environment])  # which also says what to install, if pip is missing
        return
    _run([*create, "--without-pip", environment])
    with zipfile.ZipFile(wheels[0]) as wheel:
        wheel.extractall(sysconfig.get_path("purelib", "venv", {"base": str(environment)}))
    script.write_text('#!/bin/sh\nexec "$(dirname "$0")/python" -m pip "$@"\n')
    script.chmod(0o755)


def _pip_install(environment: Path, arguments: Sequence[str | Path]) -> None:
    # No precompilation: it would double the time, mostly for modules that are never imported.
    options = ["--quiet", "--disable-pip-version-check", "--no-compile"]
    _run([environment / "bin/python", "-m", "pip", "install", *options, *arguments])


def _fetch_uv(environment: Path) -> Path:
    """Return the pinned uv. It is kept outside the environments, which share it and do not need it to run."""
    lock = _ROOT / "requirements/uv.txt"
    folder = _ROOT / "build/uv" / hashlib.sha256(lock.read_bytes()).hexdigest()[:12]
    if not (folder / "bin/uv").exists():
        # Without a wheel for this machine, building uv would take far longer than pip does.
        _pip_install(environment, ["--require-hashes", "--only-binary=:all:", "-r", lock, "-U", "--target", folder])
    return folder / "bin/uv"


def _install_with_uv(environment: Path, steps: Sequence[Sequence[str]]) -> None:
    if sys.platform != "linux":
        raise _InstallFailed("pip's settings are read only on Linux")
    options, variables = _uv_settings(_pip_settings(environment, os.environ), os.environ)
    command = [_fetch_uv(environment), "pip", "install", "--quiet", "--python", environment / "bin/python", *options]
    for arguments in steps:
        # uv keeps a project's wheel until pyproject.toml changes, even if the sources have.
        _run([*map(str, command), "--reinstall-package", "comity", *arguments], variables)


def restore_links(root: Path) -> None:
    """Restore the links in `comity`. Some unzip programs leave a link out, or write its target into a plain file."""
    for package in LINKED_PACKAGES:
        link = root / "comity" / f"_{package}"
        target = f"../{package}"
        if link.is_dir():
            continue
        try:
            if link.is_file() and link.read_bytes() == target.encode():
                link.unlink()
            link.symlink_to(target)
        except OSError as error:
            raise _InstallFailed(
                f"{link} must be a symbolic link to {target}, and cannot be made one: {error.strerror}. "
                "Unpack the sources again, on a file system that has symbolic links."
            ) from error


@contextlib.contextmanager
def _compiling_checkout(environment: Path) -> Iterator[None]:
    """Compile Comity's modules while the packages download. Otherwise servers that start together each compile them."""
    # The folders are named one by one, because compileall follows no links below the folders that it is given.
    folders = sorted((_ROOT / "comity").iterdir())
    # A failure does no harm: the module is then compiled when it is imported.
    with subprocess.Popen([environment / "bin/python", "-S", "-m", "compileall", "-qq", *folders]):
        yield


def _install(environment: Path, steps: Sequence[Sequence[str]]) -> None:
    try:
        _install_with_uv(environment, steps)
    except _InstallFailed as error:
        sys.stderr.write(f"Using pip, which is slower, instead of uv: {error}\n")
        for arguments in steps:
            _pip_install(environment, arguments)


def _needs_plyvel(locks: Sequence[str]) -> bool:
    return any(re.search(r"(?m)^plyvel==", Path(lock).read_text(encoding="utf-8")) for lock in locks)


def _succeeds(command: Sequence[str | Path], text: str = "") -> bool:
    try:
        return subprocess.run(command, input=text.encode(), capture_output=True, check=False).returncode == 0
    except FileNotFoundError:
        return False


def _missing_prerequisites(environment: Path) -> list[_Prerequisite]:
    """Return what this machine lacks to compile plyvel for the environment's Python, unless that has it already."""
    python = environment / "bin/python"
    if _succeeds([python, "-I", "-c", "import plyvel"]):
        return []
    command = [str(python) if python.exists() else sys.executable, "-c", _BUILD_SETTINGS]
    default_compiler, headers = subprocess.check_output(command, text=True).splitlines()
    # The compiler is asked, because only it knows all the folders that it searches.
    compiler = shlex.split(os.environ.get("CXX") or default_compiler)
    flags = shlex.split(" ".join(os.environ.get(name, "") for name in ("CPPFLAGS", "CXXFLAGS")))
    preprocess = [*compiler, *flags, "-E", "-x", "c++", "-"]
    if _succeeds(preprocess):
        missing = [] if _succeeds(preprocess, "#include <leveldb/db.h>\n") else [_LEVELDB]
    else:
        missing = [_COMPILER] if os.path.exists("/usr/include/leveldb/db.h") else [_COMPILER, _LEVELDB]
    if not os.path.exists(os.path.join(headers, "Python.h")):
        name = "python{}.{}".format(*_python_version(environment))
        if not headers.startswith("/usr/include/"):
            raise _InstallFailed(f"{headers} has no Python.h, which plyvel needs. Use a {name} that has its headers.")
        missing.append(_Prerequisite("Python's headers", f"{name}-dev", f"{name}-devel"))
    return missing


def _install_prerequisites(environment: Path) -> None:
    """Install with apt-get what compiling plyvel needs. Anybody but root is asked first."""
    missing = _missing_prerequisites(environment)
    if not missing:
        return
    names = " and ".join(each.name for each in missing)
    sys.stderr.write(f"plyvel, the binding of LevelDB, is compiled here, and this machine lacks {names}.\n")
    packages = [each.debian for each in missing]
    if not shutil.which("apt-get"):
        raise _InstallFailed(
            f"Install your system's packages, and run this again. Debian's are {' '.join(packages)}, "
            f"and Fedora's are {' '.join(each.fedora for each in missing)}."
        )
    sudo = [] if os.geteuid() == 0 else ["sudo"]
    update = [*sudo, "apt-get", "update", "-qq"]
    install = [*sudo, "apt-get", "install", "-y", "-qq", "--no-install-recommends", *packages]
    line = f"{shlex.join(update)} && {shlex.join(install)}"
    if sudo and not shutil.which("sudo"):
        raise _InstallFailed(f"Run this as root, and then try again:\n  {line.replace('sudo ', '')}")
    if sudo and not (sys.stdin.isatty() and _agrees(f"  {line}\nRun this now?")):
        raise _InstallFailed(f"Run this, and then try again:\n  {line}")
    sys.stderr.write(f"Installing {' '.join(packages)} with apt-get.\n")
    # One unreachable source fails the update, although the others may have the packages.
    with contextlib.suppress(_InstallFailed):
        _run(update)
    _run(install, {**os.environ, "DEBIAN_FRONTEND": "noninteractive"})
    if missing := _missing_prerequisites(environment):
        names = " and ".join(each.name for each in missing)
        raise _InstallFailed(f"The build still cannot find {names}. Name the system's compiler, as in CXX=/usr/bin/g++")


def _agrees(question: str) -> bool:
    sys.stderr.write(f"{question} [y/N] ")
    sys.stderr.flush()
    return sys.stdin.readline().strip().lower() in ("y", "yes")


def _unsupported(version: tuple[int, ...]) -> str | None:
    if version >= _PYTHON:
        return None
    wanted = ".".join(map(str, _PYTHON))
    got = f"got {version[0]}.{version[1]}"
    return f"Comity needs Python {wanted} or later, {got}. Name it, as in `make demo PYTHON=python{wanted}`"


def _python_version(environment: Path) -> tuple[int, ...]:
    """Return the version that an existing environment has, or else the one that a new one will have."""
    with contextlib.suppress(OSError):
        settings = (environment / "pyvenv.cfg").read_text(encoding="utf-8")
        if found := re.search(r"(?m)^version(?:_info)? = (\d+)\.(\d+)", settings):
            return int(found[1]), int(found[2])
    return sys.version_info[:2]


def _main() -> None:
    parser = argparse.ArgumentParser(description="Install lock files into a virtual environment.")
    parser.add_argument("environment", type=Path, help="created if it does not exist")
    parser.add_argument("locks", nargs="+", metavar="lock", help="a requirements file with hashes")
    parser.add_argument("--checkout", choices=("editable", "copy"), help="also install Comity from this checkout")
    arguments = parser.parse_args()
    if reason := _unsupported(_python_version(arguments.environment)):
        stale = f". First remove {arguments.environment}" if arguments.environment.exists() else ""
        sys.exit(f"error: {reason}{stale}")
    steps = [["--require-hashes", *(f"--requirement={lock}" for lock in arguments.locks)]]
    if needs_plyvel := _needs_plyvel(arguments.locks):
        # An isolated build would fetch the newest setuptools, and check no hash.
        steps[0].append("--no-build-isolation")
        steps.insert(0, ["--require-hashes", f"--requirement={_ROOT / 'requirements/setuptools.txt'}"])
    environment, editable = arguments.environment.absolute(), arguments.checkout == "editable"
    if arguments.checkout:
        steps.append(["--no-deps", "--no-build-isolation", *(["--editable"] if editable else []), str(_ROOT)])
    try:
        with open(__file__, "rb") as script:
            fcntl.flock(script, fcntl.LOCK_EX)  # `make -j` may run several installs at once
            if arguments.checkout:
                restore_links(_ROOT)
            if needs_plyvel:
                _install_prerequisites(environment)
            _create_environment(environment)
            with _compiling_checkout(environment) if editable else contextlib.nullcontext():
                _install(environment, steps)
    except (_InstallFailed, _WrongHash) as error:
        sys.exit(f"{error}\nerror: could not install {', '.join(arguments.locks)}")


if __name__ == "__main__":
    _main()
