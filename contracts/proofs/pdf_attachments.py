"""Attaches a proof and its disclosures to a PDF, and reads them back.

They are embedded files (ISO 32000-2, 7.11.4), and are known by their suffixes. No page is ever parsed.
`api/verify/pdf_attachments.js` reads them too.
"""

import logging
from collections.abc import Sequence
from io import BytesIO
from typing import NamedTuple

from pypdf import PdfReader, PdfWriter, apply_configuration
from pypdf.generic import ArrayObject, NameObject, TextStringObject

from comity._ledger.errors import Malformed, Misuse

# The file, each stream that is unpacked, and all attachments together.
MAX_PDF_BYTES = 24 * 1024 * 1024
MAX_PDF_ATTACHMENTS = 256
_PROOF_SUFFIXES = (".crossing", ".journey")
_DISCLOSURE_SUFFIX = ".disclosure"
_END_WITHIN_BYTES = 1024
_FILTERS = ("zlib", "lzw", "run_length", "brotli", "ascii85")

# Otherwise the library's warnings about a damaged file reach the terminal, beside the report that explains it.
logging.getLogger("pypdf").addHandler(logging.NullHandler())


class Attachments(NamedTuple):
    proof: bytes | None
    disclosures: list[bytes]


def with_attachments(pdf: bytes, name: str, proof: bytes, disclosures: Sequence[bytes]) -> bytes:
    """Return the PDF with the proof under `name`. Raises Misuse if a verifier would refuse it for its size."""
    files = {name: proof} | {f"{number}{_DISCLOSURE_SUFFIX}": raw for number, raw in enumerate(disclosures, 1)}
    writer = PdfWriter(clone_from=BytesIO(pdf))
    writer.pdf_header = "%PDF-1.7"
    associated = ArrayObject()
    for file_name, content in files.items():
        attached = writer.add_attachment(file_name, content)
        attached.alternative_name = TextStringObject(file_name)
        attached.subtype = NameObject("/application/cbor")
        attached.associated_file_relationship = NameObject("/Source")
        associated.append(attached.pdf_object.indirect_reference)
    writer.root_object[NameObject("/AF")] = associated
    out = BytesIO()
    writer.write(out)
    if len(files) > MAX_PDF_ATTACHMENTS or out.tell() > MAX_PDF_BYTES:
        raise Misuse(
            f"too large for one PDF: expected at most {MAX_PDF_ATTACHMENTS} attachments and {MAX_PDF_BYTES} bytes, "
            f"got {len(files)} and {out.tell()}; give fewer disclosures"
        )
    return out.getvalue()


def read_attachments(pdf: bytes) -> Attachments:
    """Return the proof and the disclosures, unverified. Raises Malformed."""
    if len(pdf) > MAX_PDF_BYTES:
        raise Malformed("too_large", f"expected a PDF of at most {MAX_PDF_BYTES} bytes, got more")
    pdf = pdf.rstrip(b"\0")  # some transfers pad a file
    if b"%%EOF" not in pdf[-_END_WITHIN_BYTES:]:
        raise Malformed("bad_pdf", "the end of the PDF is missing")
    limits = {f"{name}_maximum_output_length": MAX_PDF_BYTES for name in _FILTERS}
    try:
        with apply_configuration(None, jbig2dec_binary=None, zlib_maximum_recovery_input_length=1024, **limits):
            # Strict, because repairing a large file takes long.
            return _attachments_of(PdfReader(BytesIO(pdf), strict=True))
    except Malformed, ImportError:
        raise
    except Exception as error:  # on a damaged file, the library also raises many of Python's own errors
        raise Malformed("bad_pdf", f"the PDF cannot be read: {str(error)[:200]}") from error


def _attachments_of(reader: PdfReader) -> Attachments:
    proofs: list[bytes] = []
    disclosures: list[bytes] = []
    room_bytes = MAX_PDF_BYTES
    for count, attached in enumerate(reader.attachment_list, 1):
        if count > MAX_PDF_ATTACHMENTS:
            raise Malformed("too_large", f"expected at most {MAX_PDF_ATTACHMENTS} attachments")
        name = attached.alternative_name or ""
        if name.endswith((*_PROOF_SUFFIXES, _DISCLOSURE_SUFFIX)):
            content = attached.content
            room_bytes -= len(content)
            if room_bytes < 0:
                raise Malformed("too_large", f"expected attachments of at most {MAX_PDF_BYTES} bytes")
            (proofs if name.endswith(_PROOF_SUFFIXES) else disclosures).append(content)
    if len(proofs) > 1:
        raise Malformed("bad_pdf", f"expected one attached proof, got {len(proofs)}: verify each original PDF")
    return Attachments(proofs[0] if proofs else None, disclosures)
