"""The installer gets what compiling plyvel needs. Stand-ins on the PATH play the compiler, apt-get and sudo."""

import io
import os
import sys

import pytest

from requirements import install
from tests.support.paths import ROOT

# It finds LevelDB's header only after that has been installed.
COMPILER = 'read -r line; [ -z "$line" ] || [ -e "$STATE/libleveldb-dev" ]'
APT_GET = """echo "apt-get $*" >>"$STATE/log"
[ "$1" = install ] || exit "${UPDATE_STATUS:-0}"
for word; do case $word in -*) ;; *) : >"$STATE/$word" ;; esac; done"""
SUDO = 'printf "sudo " >>"$STATE/log"; exec "$@"'
COMMANDS = ["apt-get update -qq", "apt-get install -y -qq --no-install-recommends libleveldb-dev"]


class Terminal(io.StringIO):
    def isatty(self):
        return True


class Machine:
    """Root's session on a Debian that has a compiler and Python's headers, but no LevelDB."""

    def __init__(self, folder, monkeypatch):
        self.folder, self._monkeypatch = folder, monkeypatch
        for name, script in {"bin/c++": COMPILER, "bin/apt-get": APT_GET, "bin/sudo": SUDO}.items():
            self.write(name, script)
        self.write("Python.h", "")
        self.write("env/pyvenv.cfg", "version = 3.15.1")
        self.python_has_headers_in(folder)
        monkeypatch.setenv("PATH", str(folder / "bin"))
        monkeypatch.setenv("STATE", str(folder))
        monkeypatch.delenv("CXX", raising=False)
        monkeypatch.setattr(os, "geteuid", lambda: 0)

    def write(self, name, script):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def python_has_headers_in(self, folder):
        self.write("env/bin/python", f'case $* in *plyvel) exit 1 ;; esac; echo "c++ -pthread"; echo {folder}')

    def log_in(self, stdin):
        self._monkeypatch.setattr(os, "geteuid", lambda: 1000)
        self._monkeypatch.setattr(sys, "stdin", stdin)

    def prepare(self):
        install._install_prerequisites(self.folder / "env")

    def refusal(self):
        with pytest.raises(install._InstallFailed) as refused:
            self.prepare()
        return str(refused.value)

    def commands(self):
        log = self.folder / "log"
        return log.read_text().splitlines() if log.exists() else []


@pytest.fixture
def machine(tmp_path, monkeypatch):
    return Machine(tmp_path, monkeypatch)


@pytest.mark.parametrize("update_status", ["0", "100"])
def test_root_installs_what_is_missing_once_and_says_so(machine, capsys, monkeypatch, update_status):
    monkeypatch.setenv("UPDATE_STATUS", update_status)
    machine.prepare()
    machine.prepare()
    assert machine.commands() == COMMANDS
    assert capsys.readouterr().err.count("lacks LevelDB's headers") == 1


def test_a_user_who_agrees_installs_with_sudo(machine, capsys):
    machine.log_in(Terminal("y\n"))
    machine.prepare()
    assert machine.commands() == [f"sudo {each}" for each in COMMANDS]
    assert f"sudo {COMMANDS[1]}\nRun this now?" in capsys.readouterr().err


@pytest.mark.parametrize(
    "stdin", [Terminal("n\n"), Terminal("\n"), Terminal(), io.StringIO("y\n")], ids=["no", "enter", "end", "pipe"]
)
def test_without_a_yes_at_a_terminal_the_line_is_only_printed(machine, stdin):
    machine.log_in(stdin)
    assert f"sudo {COMMANDS[0]} && sudo {COMMANDS[1]}" in machine.refusal()
    assert machine.commands() == []


def test_without_sudo_a_user_gets_the_line_for_root(machine):
    machine.log_in(Terminal("y\n"))
    (machine.folder / "bin/sudo").unlink()
    assert f"as root, and then try again:\n  {' && '.join(COMMANDS)}" in machine.refusal()
    assert machine.commands() == []


def test_another_system_is_told_the_packages(machine):
    for name in ("apt-get", "c++"):
        (machine.folder / "bin" / name).unlink()
    refusal = machine.refusal()
    assert "Debian's are g++" in refusal
    assert "Fedora's are gcc-c++" in refusal


def test_the_headers_of_debians_python_are_a_package_and_those_of_another_are_not(machine):
    machine.python_has_headers_in("/usr/include/python-that-is-absent")
    assert [each.debian for each in install._missing_prerequisites(machine.folder / "env")] == [
        "libleveldb-dev",
        "python3.15-dev",
    ]
    machine.python_has_headers_in(machine.folder / "absent")
    assert "has no Python.h" in machine.refusal()
    assert machine.commands() == []


@pytest.mark.parametrize(("script", "reason"), [("echo no space; exit 100", "no space"), (":", "still cannot find")])
def test_an_installation_that_fails_or_does_not_help_stops_before_the_build(machine, script, reason):
    machine.write("bin/apt-get", script)
    assert reason in machine.refusal()


def test_an_environment_that_has_plyvel_needs_no_compiler(machine):
    machine.write("env/bin/python", ":")
    (machine.folder / "bin/c++").unlink()
    machine.prepare()
    assert machine.commands() == []


def test_only_the_locks_with_a_validator_need_a_compiler():
    compiled = {lock.stem for lock in (ROOT / "requirements").glob("*.txt") if install._needs_plyvel([lock])}
    assert compiled == {"bundle", "demo", "dev", "image", "node"}
