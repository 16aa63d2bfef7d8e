"""What a fork server loads once, so that each connector that it starts can work at once."""

import importlib

from comity.nodes.cli._connect.commands import run

for module in ("comity.api.connect._service", "comity.nodes.config._connect"):
    importlib.import_module(module)


def run_connector(config):
    run([str(config)])
