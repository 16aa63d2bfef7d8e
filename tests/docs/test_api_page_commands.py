"""Somebody who has only `comity up` and its output appends a truck's event, and fetches its proof as the carrier."""

import html
import re

import httpx
import pytest

from comity._api.gateway.routes.pages.api_description import ROLE_GROUPS, curl_line
from tests.support.manual.tutorial import terminals
from tests.tools.docgen.http_reference import operations


@pytest.mark.processes
def test_the_output_of_comity_up_leads_to_a_trucks_event_and_a_carriers_proof(tmp_path):
    with terminals(tmp_path) as reader, httpx.Client(trust_env=False) as http:
        printed = (tmp_path / "up.log").read_text()
        reader.run("".join(re.findall(r"(?m)^  ((?:export|comity) .*\n)", printed)))
        page = http.get(re.search(r"http://\S+/docs", printed)[0]).text
        _, sent, receipt, certificate = (
            reader.run(f"{html.unescape(block)}\necho\n") for block in re.findall(r"(?s)<pre>(.*?)</pre>", page)
        )
        assert '"state":"final"' in sent
        assert "Authentic: Yes." in receipt
        assert "Authentic: Yes." in certificate
        assert "In order:  NOT YET." in certificate

        # These would need a photo, or would never end.
        left_out = {"putAttachment", "getEvents"}
        described = {
            each[2]["operationId"]: each for each in operations(http.get(f"{reader.gateways[0]}/openapi.json").json())
        }
        reader.run("KIND=escort.position; cp fix.cose statement.cose\n")
        for role, group in ROLE_GROUPS.items():
            reader.run(f"comity context use kz-{role}\n")
            for method, path, operation in (described[each] for each in group.operation_ids if each not in left_out):
                reader.run(f"{curl_line(method.lower(), path, operation)}\necho\n")
