"""Runs a RabbitMQ of its own on loopback, with all its files in one folder."""

import os
import shutil
from contextlib import contextmanager
from pathlib import Path

from comity._nodes.demo.processes import NodeProcess, NodeProcesses, Port, is_listening
from tests.support.paths import ROOT
from tests.support.ports import free_port
from tests.support.waiting import wait_until

# Where .ci/run puts conda-forge's build, and where Debian has its own.
_PLACES = (ROOT / "build/rabbitmq/lib/rabbitmq/sbin", Path("/usr/lib/rabbitmq/bin"))
SERVER = next((place / "rabbitmq-server" for place in _PLACES if (place / "rabbitmq-server").exists()), None)
USER, PASSWORD = "customs", "p@ss word/1"


class RabbitMq:
    def __init__(self, folder):
        folder.mkdir()
        self.port, epmd_port = free_port(), free_port()
        self.url = f"amqp://{USER}@127.0.0.1:{self.port}/%2F"
        (folder / "rabbitmq.conf").write_text(
            f"listeners.tcp.default = 127.0.0.1:{self.port}\ndistribution.listener.interface = 127.0.0.1\n"
            f"default_user = {USER}\ndefault_pass = {PASSWORD}\ndisk_free_limit.absolute = 1MB\n"
            # The user may neither write nor read what begins with a capital Z.
            "default_permissions.configure = .*\ndefault_permissions.write = ^[^Z]\ndefault_permissions.read = ^[^Z]\n"
        )
        (folder / "plugins").write_text("[].")
        path = f"{SERVER.parents[3] / 'bin'}:{os.environ['PATH']}"
        settings = {
            "PATH": path,
            "HOME": folder,
            "ERL_CRASH_DUMP": folder / "erl_crash.dump",
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": epmd_port,
            "RABBITMQ_NODENAME": "comity-test@localhost",
            "RABBITMQ_DIST_PORT": free_port(),
            "RABBITMQ_CONFIG_FILE": folder / "rabbitmq.conf",
            "RABBITMQ_ENABLED_PLUGINS_FILE": folder / "plugins",
            "RABBITMQ_MNESIA_BASE": folder / "data",
            "RABBITMQ_LOG_BASE": folder / "logs",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+S 1 +sbwt none +sbwtdcpu none +sbwtdio none",
        }
        with_settings = ["env", *(f"{name}={value}" for name, value in settings.items())]
        # Erlang's port mapper is started here, because it would otherwise detach itself and stay.
        self._epmd_port = Port("127.0.0.1", epmd_port)
        self._epmd = NodeProcess("epmd", [*with_settings, shutil.which("epmd", path=path)], folder / "epmd.log")
        self.server = NodeProcess("rabbitmq", [*with_settings, str(SERVER)], folder / "server.log")

    def start(self):
        self.server.start()
        wait_until(lambda: not self.server.running or is_listening(Port("127.0.0.1", self.port)), "RabbitMQ")
        assert self.server.running, self.server.log_tail()

    @contextmanager
    def prepared(self):
        with NodeProcesses([self.server, self._epmd]):
            self._epmd.start()
            wait_until(lambda: is_listening(self._epmd_port), "epmd")
            yield self
