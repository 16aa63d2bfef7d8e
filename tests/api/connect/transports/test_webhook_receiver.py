"""The manual's receiver, which uses the official library for JavaScript, takes what the connector sends."""

import json
import shutil
import subprocess
from contextlib import closing

import pytest

from comity._api.connect.config import Webhook
from comity._api.connect.errors import NotTakenError
from comity._api.connect.message import Message
from comity._api.connect.transports.webhooks import WebhookSender
from tests.support.connectors.receiver import SECRET
from tests.support.paths import ROOT

XML = Message(
    {"id": "1", "type": "comity.declaration.lodge"}, "1.xml", "application/xml", "<a>Бақты 巴克图</a>".encode()
)


@pytest.mark.skipif(
    shutil.which("node") is None or not (ROOT / "node_modules/standardwebhooks").exists(),
    reason="Node.js or the pages' tools are not installed: make web-tools",
)
def test_the_example_takes_signed_xml_and_refuses_another_secret(tmp_path):
    (tmp_path / "secret").write_text(f"{SECRET}\n")
    command = ["node", ROOT / "docs/examples/webhook-receiver.mjs", tmp_path / "secret", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, encoding="utf-8") as receiver:
        try:
            url = f"http://127.0.0.1:{int(receiver.stdout.readline().split()[-1])}/"
            stranger = WebhookSender(Webhook(url, (SECRET.replace("c2Vj", "AAAA"),)))
            with closing(stranger), pytest.raises(NotTakenError, match="answered 401"):
                stranger.send(XML)
            with closing(WebhookSender(Webhook(url, (SECRET,)))) as sender:
                sender.send(XML)
            assert json.loads(receiver.stdout.readline()) == {"id": "1", "body": XML.body.decode()}
        finally:
            receiver.terminate()
