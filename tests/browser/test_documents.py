"""An officer downloads, at the console of the other side, a document that a declarant has attached."""

from __future__ import annotations

import time

from comity.api.attachments.documents import Document, seal_document
from comity.api.attachments.kinds import DOCUMENT
from comity.api.client.http import Client, TokenSigner
from tests.browser.corridor import CN, KZ, come_in, go

NAME = "<img src=x onerror=alert(1)> счёт.html"
PAGE = b"<script>document.title = 'ran'</script>"


def test_a_document_is_listed_as_text_and_saved_as_a_file(corridor, browser, tmp_path):
    trip, running = corridor.trip(), corridor.running
    corridor.do(trip.declare())
    declarant = corridor.do(running.traffic.record(KZ, "declarations", trip.ucr))["declarant"]
    signer = TokenSigner(running.keys[declarant], participant=declarant, origin=running.scenario.origin, authority=KZ)
    with Client(running.running.url(KZ), signer=signer) as client:
        published = client.envelope_keys()["authorities"]
        keys = {each["authority"]: bytes.fromhex(each["keys"][-1]["public"]) for each in published}
        sealed = seal_document(trip.ucr, Document(NAME, "text/html", PAGE), keys)
        client.put_attachment(DOCUMENT.media_type, sealed.raw)
    corridor.do(running.traffic.say(declarant, KZ, "declaration.attach", trip.ucr, {"attachments": [sealed.sha256]}))

    officer = come_in(browser, corridor, CN)
    officer.ask("Page.setDownloadBehavior", behavior="allow", downloadPath=str(tmp_path))
    go(officer, f"#/declaration/{trip.ucr.replace('/', '%2F')}")
    officer.until_text("Attached documents: 1")
    deadline_s = time.monotonic() + 60
    while not officer.run("Boolean(document.querySelector('#documents .download'))"):  # until it has been copied
        assert time.monotonic() < deadline_s, officer.text("#documents")
        officer.click("#documents .list")
        time.sleep(0.5)
    assert NAME in officer.text("#documents")
    assert officer.run("document.querySelectorAll('#documents img').length") == 0
    officer.click("#documents .download")
    officer.until_text("Saved among your downloads")
    while not (files := list(tmp_path.glob("*.html"))):
        assert time.monotonic() < deadline_s + 60
        time.sleep(0.1)
    assert files[0].read_bytes() == PAGE
    assert officer.run("document.title") != "ran"
