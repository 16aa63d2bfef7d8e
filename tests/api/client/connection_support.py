"""Connections to a running `ConnectorNetwork`, and a link that alters its answers."""

import httpx

from comity.client import connect
from tests.support.commands import run_command
from tests.support.harnesses.connector_network import side_of
from tests.support.waiting import PATIENCE_S


class AlteringTransport(httpx.BaseTransport):
    """Passes requests on. `alter` gets each request whose path ends in `ending`, and its real response."""

    def __init__(self, ending, alter):
        self.ending, self.alter, self.submitted, self._real = ending, alter, [], httpx.HTTPTransport()

    def handle_request(self, request):
        if request.method == "POST":
            self.submitted.append(request.read())
        response = self._real.handle_request(request)
        if not request.url.path.endswith(self.ending):
            return response
        return httpx.Response(response.status_code, content=self.alter(response.read()))


def connected(world, who, how=connect, url=None, **options):
    side = side_of(who)
    options = {"timeout_s": PATIENCE_S, "key": world.key(who), "trust": world.trust(side), **options}
    return how(url or world.urls[side], participant=who, **options)


def lose(_):
    raise httpx.ReadError("the answer was lost")


def command(world, who, *words, status=0):
    identity = ("--gateway", world.urls[side_of(who)], "--as", who, "--key", str(world.key(who)))
    return run_command(*map(str, words), *identity, status=status)
