"""The certificate of a truck with a dismissed alarm, a confirmed one, and a lifted hold."""

from comity._contracts.kernel.note_roles import lifting_note
from tests.support.certificates.form import NamedPost
from tests.support.harnesses.memory_post import GATE, KZ, WHY


def certificate_with_alarms():
    post = NamedPost()
    mrn = post.trip(post.declare(), "started")
    for number, verdict in enumerate(("misread", "confirmed"), 1):
        post.do("read", GATE, mrn, {"found": [f"alarm of portal-{number}"]})
        post.do("answer", KZ, mrn, {"findings": [number], "verdict": verdict, **WHY})
    post.do("note", KZ, mrn, lifting_note(KZ))
    return post.certificate(mrn)
