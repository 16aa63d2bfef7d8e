"""The description allows unknown members, for the sake of generated clients. Tests allow none."""

import functools
import json

from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.pool import ValidatorPool


def closed(schemas):
    def close(each):
        return (
            {"additionalProperties": False, **each} if each.get("type") == "object" and "properties" in each else each
        )

    return json.loads(json.dumps(schemas), object_hook=close)


@functools.cache
def openapi():
    """Return the gateway's OpenAPI description."""
    config = GatewayConfig("kz-kgd-gateway-1", "kz-kgd", "comity.example/test", ())
    return create_app(Gateway(config, ValidatorPool((), None))).openapi()
