"""The TypeScript package's `lodge` seals, and is safe to repeat. lodging.test.mjs has the calls."""

import json
import os
import shutil
from pathlib import Path

import pytest

from tests.support.harnesses.connector_network import KZ, TRADER, ConnectorNetwork
from tests.support.releases import installed_typescript


@pytest.mark.processes
def test_typescript_lodges_once_and_publishes_no_party_or_price(tmp_path):
    installed_typescript.project(tmp_path, tools=False)
    shutil.copy(Path(__file__).with_name("lodging.test.mjs"), tmp_path)
    with ConnectorNetwork(tmp_path).running() as network:

        def options(who):
            return {"participant": who, "key": network.key(who).read_text(), "trust": network.trust(KZ).read_text()}

        given = {"url": network.urls[KZ], "trader": options(TRADER), "officer": options(f"{KZ}/officer")}
        installed_typescript.run(tmp_path, "node", "lodging.test.mjs", env=os.environ | {"GIVEN": json.dumps(given)})

        kinds = ["lodge", "register", "accept", "request_amendment", "refuse_amendment", "release", "correct"]
        assert network.kinds("KZ26-TS-LODGE") == kinds
        assert network.kinds("KZ26-TS-RACE") == ["lodge"]
        assert network.kinds("KZ26-TS-LOST") == ["lodge"]
        officer = network.client(f"{KZ}/officer")
        lodged = officer.statement(network.record("KZ26-TS-LODGE")["lodged"]["statement"]).raw
        corrected = officer.statement(network.record("KZ26-TS-LODGE")["content_statement"]).raw
    for statement in (lodged, corrected):
        assert b"Canary" not in statement
        assert b"USD" not in statement
