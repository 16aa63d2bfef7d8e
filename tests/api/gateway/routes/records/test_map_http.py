"""The map's tile server: only the operator names one, and the page's security policy admits nothing else."""

from dataclasses import replace

import pytest

from comity._api.gateway.config import MapSettings
from comity._nodes.config import ConfigError, load_gateway_config
from comity._nodes.setup.provisioning.rehearsal_network import init_network

TILES = "https://tiles.example:8443/{z}/{x}/{y}.png"


async def test_the_policy_admits_images_from_the_configured_server_only(running):
    before = (await running.http.get("/console/")).headers["content-security-policy"]
    assert "http" not in before
    assert (await running.http.get("/v1/map")).json() == {"tiles": None, "attribution": "", "places": []}
    running.gateway.config = replace(running.gateway.config, map=MapSettings(TILES))
    after = (await running.http.get("/console/")).headers["content-security-policy"]
    assert after == before.replace("img-src 'self'", "img-src 'self' https://tiles.example:8443")
    assert (await running.http.get("/v1/map")).json()["tiles"] == TILES


def test_a_template_that_would_change_the_policy_is_refused(tmp_path):
    network = init_network(
        tmp_path / "network", origin="example/log", authorities=[("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    )
    path = network.gateways[0].config
    plain = path.read_text()
    place = "[[map.places]]\ncode = 'CNBKT'\nlatitude = 46.697\nlongitude = 82.815\n"
    path.write_text(f"{plain}\n[map]\ntiles = '{TILES}'\n{place}")
    assert load_gateway_config(path).map == MapSettings(TILES, "", {"CNBKT": (46_697_000, 82_815_000)})
    for start in ("https://a.example; script-src *", "https://*", "//a.example", "data:", "https://{s}.example"):
        path.write_text(f"{plain}\n[map]\ntiles = '{start}/{{z}}/{{x}}/{{y}}'\n")
        with pytest.raises(ConfigError, match="URL template"):
            load_gateway_config(path)
