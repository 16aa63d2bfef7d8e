"""However `comity up` is ended, and whenever, it leaves no server running. It also names a server that ends."""

import os
import pty
import signal
import subprocess
from contextlib import contextmanager

import psutil
import pytest

from comity._nodes.demo.processes import NodeProcess, NodeProcesses, comity_command, is_alive
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes

SMALL = ("--validators", "1", "--trucks", "0")
SERVERS = 4


@contextmanager
def started(folder, *options, output=subprocess.PIPE):
    with subprocess.Popen(
        comity_command("up", *SMALL, *options),
        stdout=output,
        stderr=output,
        text=True,
        env={**os.environ, "TMPDIR": str(folder)},
        preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL),  # the tests may run under nohup
    ) as up:
        try:
            yield up
        finally:
            up.kill()


def servers_of(up):
    wait_until(lambda: len(psutil.Process(up.pid).children()) >= SERVERS)
    return psutil.Process(up.pid).children()


def read_until(up, text):
    printed = ""
    while text not in printed:
        line = up.stdout.readline()
        assert line, printed + up.stderr.read()
        printed += line
    return printed


def assert_clean_end(up, servers):
    assert up.wait(PATIENCE_S) == 0
    assert [each for each in servers if is_alive(each.pid)] == []


@pytest.mark.parametrize("ending", ["SIGHUP", "SIGTERM", "SIGINT", "SIGQUIT", "closed output"])
def test_an_ending_during_the_start_leaves_no_server_and_no_file(tmp_path, ending):
    with started(tmp_path, "--history", "0") as up:
        servers = servers_of(up)
        if ending == "closed output":
            up.stdout.close()
        else:
            up.send_signal(signal.Signals[ending])
        assert_clean_end(up, servers)
        assert up.stderr.read() == ""
    assert list(tmp_path.iterdir()) == []


def test_a_closed_terminal_ends_it_even_without_a_signal(tmp_path):
    window, terminal = pty.openpty()
    with started(tmp_path, "--history", "0", output=terminal) as up:
        os.close(terminal)
        servers = servers_of(up)
        os.close(window)
        assert_clean_end(up, servers)
    assert list(tmp_path.iterdir()) == []


def test_a_network_that_did_not_get_its_whole_history_is_not_kept(tmp_path):
    with started(tmp_path, "--history", "1", "--keep", str(tmp_path / "kept")) as up:
        servers = servers_of(up)
        up.terminate()
        assert_clean_end(up, servers)
    assert not (tmp_path / "kept/network").exists()


def test_a_running_network_names_ended_servers_refuses_a_second_start_and_ends_on_a_hang_up(tmp_path):
    options = ("--history", "0", "--quiet", "--keep", str(tmp_path))
    with started(tmp_path, *options) as up:
        printed = read_until(up, "Ctrl-C")
        assert (printed.count("/docs\n"), printed.count("  gRPC          127.0.0.1:")) == (2, 2)
        servers = servers_of(up)
        with started(tmp_path, *options) as second:
            assert (second.wait(PATIENCE_S), "`comity up` already runs" in second.stderr.read()) == (3, True)
        next(each for each in servers if "validator" in each.cmdline() and "cn-gacc" in each.cmdline()[-1]).kill()
        printed = read_until(up, "cn-gacc has no validator left")
        assert f"cn-gacc-1 was ended by signal 9. Its log: {tmp_path / 'logs/cn-gacc-1.log'}\n" in printed
        up.send_signal(signal.SIGHUP)
        assert_clean_end(up, servers)
        assert up.stdout.read() == "Ending.\n"
    assert (tmp_path / "network").exists()


def test_the_guard_ends_a_server_that_has_ignored_the_request_to_stop(tmp_path):
    log = tmp_path / "log"
    server = NodeProcess("stubborn", ("/bin/sh", "-c", 'trap "" TERM; sleep 0.5; echo ready; exec sleep 600'), log)
    with NodeProcesses([server]):
        server.start()
        wait_until(lambda: "ready" in log.read_text(), "the server's start")
        server.terminate()
        server._release_guard()  # as the system does when the command is killed
        wait_until(lambda: not server.running, "the server's end")
