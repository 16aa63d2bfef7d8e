"""Sealed documents: only recipients read them, all read the same, and nothing altered or moved opens."""

import hashlib

import pytest
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from hypothesis import given, settings
from hypothesis import strategies as st
from nacl.public import SealedBox

from comity._api.documents.attachments import documents
from comity._api.documents.attachments.documents import (
    MAX_DOCUMENT_BYTES,
    MAX_HEAD_BYTES,
    MAX_SEALED_DOCUMENT_BYTES,
    Document,
    check_sealed_document,
    describe_document,
    media_type_of,
    open_document,
    parse_document_header,
    read_document,
    safe_file_name,
    seal_document,
)
from comity._api.documents.attachments.envelope import EnvelopePrivateKey, seal_boxes
from comity._ledger.cbor import encode
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue

KZ, CN, TRADER, STRANGER = (EnvelopePrivateKey.generate() for _ in range(4))
KEYS = {"kz-kgd": KZ.public, "cn-gacc": CN.public}
UCR = "KZ26-000001"
INVOICE = Document("Счёт 发票.pdf", "application/pdf", b"%PDF-1.7 price 594000 USD")


def with_header(raw, **changes):
    """The same file with members of its header replaced."""
    header = parse_document_header(raw)
    boxes = [(box.authority, box.kid, box.sealed) for box in changes.get("boxes", header.boxes)]
    encoded = encode((changes.get("subject", header.subject), header.key_commitment, boxes, header.sealed_description))
    return b"comity document 1\n" + len(encoded).to_bytes(2, "big") + encoded + raw[header.body_start :]


def test_both_authorities_and_the_declarant_open_it_and_nobody_else():
    sealed = seal_document(UCR, INVOICE, KEYS, TRADER.public)
    assert sealed.sha256 == hashlib.sha256(sealed.raw).digest()
    for key in (KZ, CN, TRADER):
        assert open_document(sealed.raw, [STRANGER, key], UCR) == INVOICE
    with pytest.raises(Untrue, match="not_for_this_key"):
        open_document(sealed.raw, [STRANGER])


def test_the_sealed_file_shows_neither_name_nor_content_nor_exact_size():
    sealed = seal_document(UCR, INVOICE, KEYS)
    for secret in (b"594000", b"pdf", INVOICE.name.encode(), hashlib.sha256(INVOICE.data).digest()):
        assert secret not in sealed.raw
    assert len(seal_document(UCR, Document("a", "text/csv", bytes(4000)), KEYS).raw) == len(sealed.raw)
    assert seal_document(UCR, INVOICE, KEYS).sha256 != sealed.sha256


@settings(max_examples=25, derandomize=True, deadline=None)
@given(
    name=st.text(min_size=1, max_size=60), size=st.sampled_from([1, 4095, 4096, 4097, 8192]), fill=st.binary(min_size=1)
)
def test_any_name_and_size_comes_back(name, size, fill):
    document = Document(name, "image/png", (fill * size)[:size])
    raw = seal_document(UCR, document, KEYS).raw
    assert open_document(raw, [CN]) == document
    described = describe_document(parse_document_header(raw[:MAX_HEAD_BYTES]), [KZ])
    assert (described.name, described.size_bytes) == (name, size)
    assert described.sha256 == hashlib.sha256(document.data).digest()


def test_the_largest_document_with_the_longest_header_is_within_the_limit():
    keys = {str(number) * 64: KZ.public for number in range(4)}
    document = Document("я" * 127, "a" * 40 + "/" + "b" * 100, bytes(MAX_DOCUMENT_BYTES))
    raw = seal_document("文" * 64, document, keys, TRADER.public).raw
    assert len(raw) <= MAX_SEALED_DOCUMENT_BYTES
    assert open_document(raw, [TRADER]) == document


def test_no_altered_or_truncated_file_opens():
    raw = seal_document(UCR, INVOICE, {"kz-kgd": KZ.public}).raw
    label = raw.index(b"kz-kgd")  # only a label: the key id selects the box
    for position in set(range(0, len(raw), 7)) - set(range(label, label + 6)):
        with pytest.raises(LedgerError):
            open_document(raw[:position] + bytes([raw[position] ^ 1]) + raw[position + 1 :], [KZ])
    for length in (0, 10, 19, 300, len(raw) - 4096, len(raw) - 1):
        with pytest.raises(Malformed):
            check_sealed_document(raw[:length])


def test_a_document_cannot_be_moved_to_another_declaration():
    raw = seal_document(UCR, INVOICE, KEYS).raw
    with pytest.raises(Untrue, match="document_of_other_subject"):
        open_document(raw, [KZ], "KZ26-000002")
    with pytest.raises(Untrue, match="document_does_not_open"):
        open_document(with_header(raw, subject="KZ26-000002"), [KZ], "KZ26-000002")


def test_one_authority_cannot_be_given_another_file_key():
    raw = seal_document(UCR, INVOICE, KEYS).raw
    boxes = (*seal_boxes(bytes(32), {"cn-gacc": CN.public}), parse_document_header(raw).boxes[1])
    assert open_document(with_header(raw, boxes=boxes), [KZ]) == INVOICE
    with pytest.raises(Untrue, match="not the one in the header"):
        open_document(with_header(raw, boxes=boxes), [CN])


def test_a_header_that_lies_about_the_file_is_found_out(monkeypatch):
    real = documents._sha256
    monkeypatch.setattr(documents, "_sha256", lambda data: bytes(32) if data == INVOICE.data else real(data))
    raw = seal_document(UCR, INVOICE, KEYS).raw
    monkeypatch.undo()
    with pytest.raises(Untrue, match="not the one that its header describes"):
        open_document(raw, [KZ])


def hchacha20(key, nonce):
    """The subkey of XChaCha20: one ChaCha20 block from OpenSSL, with the final addition undone."""
    from cryptography.hazmat.primitives.ciphers import Cipher, algorithms

    block = Cipher(algorithms.ChaCha20(key, nonce), None).encryptor().update(bytes(64))
    state = b"expand 32-byte k" + key + nonce
    words = [
        int.from_bytes(block[at : at + 4], "little") - int.from_bytes(state[at : at + 4], "little")
        for at in range(0, 64, 4)
    ]
    return b"".join((word % 2**32).to_bytes(4, "little") for word in words[:4] + words[12:])


def test_another_implementation_decrypts_the_body():
    raw = seal_document(UCR, INVOICE, KEYS).raw
    header = parse_document_header(raw)
    file_key = SealedBox(CN.secret).decrypt(header.boxes[0].sealed)
    nonce, body = raw[header.body_start :][:24], raw[header.body_start + 24 :]
    associated = encode((b"comity document 1\n", "body", UCR))
    padded = ChaCha20Poly1305(hchacha20(file_key, nonce[:16])).decrypt(bytes(4) + nonce[16:], body, associated)
    assert padded.rstrip(b"\0") == INVOICE.data + b"\x80"


@pytest.mark.parametrize(
    ("document", "message"),
    [
        (Document("a.pdf", "application/pdf", b""), "is empty"),
        (Document("a.pdf", "application/pdf", bytes(MAX_DOCUMENT_BYTES + 1)), "16 MiB"),
        (Document("", "application/pdf", b"x"), "file name"),
        (Document("я" * 128, "application/pdf", b"x"), "file name"),
        (Document("a.pdf", "text/html\r\nSet-Cookie: a", b"x"), "media type"),
    ],
    ids=["empty", "too large", "no name", "long name", "header in the type"],
)
def test_a_document_outside_the_limits_is_refused(document, message):
    with pytest.raises(Misuse, match=message):
        seal_document(UCR, document, KEYS)


@pytest.mark.parametrize(
    ("name", "safe"),
    [
        ("Счёт 发票.pdf", "Счёт 发票.pdf"),
        ("../../.ssh/authorized_keys", "authorized_keys"),
        ("C:\\Windows\\win.ini", "win.ini"),
        ("..", "document"),
        (".bashrc", "bashrc"),
        ("-rf", "rf"),
        ("NUL.txt", "_NUL.txt"),
        ('a"\r\nX: 1\0.pdf', "a___X_ 1_.pdf"),
        ("invoice\u202efdp.exe", "invoice_fdp.exe"),
    ],
)
def test_a_hostile_name_becomes_one_harmless_path_component(name, safe):
    assert safe_file_name(name) == safe


def test_a_file_is_read_with_its_name_and_type(tmp_path):
    (tmp_path / "PACKING.XLSX").write_bytes(b"PK")
    assert read_document(tmp_path / "PACKING.XLSX").media_type.endswith("spreadsheetml.sheet")
    assert [media_type_of(name) for name in ("a.Pdf", "a.xml", "a.jpeg", "a")] == [
        "application/pdf",
        "application/xml",
        "image/jpeg",
        "application/octet-stream",
    ]
