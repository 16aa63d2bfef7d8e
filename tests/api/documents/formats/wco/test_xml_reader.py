"""Any input gives either a tree within the limits, or a refusal with reason and position."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._api.documents.formats import xml
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.wco.reader import DECLARATION_NAMESPACE, METADATA_NAMESPACE
from tests.support.formats.wco import LODGED, ROOT, import_wco, lodged


def read_document(raw: bytes) -> xml.Element:
    return xml.parse(raw, Report(), namespaces=(METADATA_NAMESPACE, DECLARATION_NAMESPACE))


def code_of(raw: bytes) -> str:
    with pytest.raises(FormatError) as caught:
        read_document(raw)
    return caught.value.code


def wrapped(inside: str, before: str = "") -> bytes:
    return f"{before}{ROOT}{inside}</md:MetaData>".encode()


BILLION_LAUGHS = (
    '<!DOCTYPE m [<!ENTITY a "ha"><!ENTITY b "&a;&a;&a;&a;&a;&a;&a;&a;"><!ENTITY c "&b;&b;&b;&b;&b;&b;&b;&b;">]>'
)


@pytest.mark.parametrize(
    ("raw", "code"),
    [
        pytest.param(wrapped("&c;", BILLION_LAUGHS), "doctype", id="entities within entities"),
        pytest.param(wrapped("&a;" * 99, f'<!DOCTYPE m [<!ENTITY a "{"x" * 999}">]>'), "doctype", id="one long entity"),
        pytest.param(
            wrapped("&a;", '<!DOCTYPE m [<!ENTITY a SYSTEM "file:///etc/passwd">]>'), "doctype", id="external entity"
        ),
        pytest.param(
            wrapped("", '<!DOCTYPE m [<!ENTITY % a SYSTEM "http://127.0.0.1/a"> %a;]>'),
            "doctype",
            id="parameter entity",
        ),
        pytest.param(wrapped("", '<!DOCTYPE m SYSTEM "http://127.0.0.1/a.dtd">'), "doctype", id="external DTD"),
        pytest.param(wrapped("&a;"), "malformed", id="entity of nowhere"),
        pytest.param(
            wrapped('<xi:include xmlns:xi="http://www.w3.org/2001/XInclude" href="file:///etc/passwd"/>'),
            "namespace",
            id="xinclude",
        ),
        pytest.param(wrapped('<x xmlns=""/>'), "namespace", id="no namespace"),
        pytest.param(b"<MetaData/>", "namespace", id="root without namespace"),
        pytest.param(wrapped("", '<?xml-stylesheet href="http://127.0.0.1/"?>'), "instruction", id="instruction"),
        pytest.param(wrapped("", '<?xml version="1.0" encoding="UTF-7"?>'), "encoding", id="utf-7 declared"),
        pytest.param(wrapped("", '<?xml version="1.0" encoding="rot13"?>'), "encoding", id="no encoding of text"),
        pytest.param(b"+ADw-MetaData+AD4-", "malformed", id="utf-7"),
        pytest.param(wrapped("").replace(b"urn", b"\xff"), "encoding", id="no utf-8"),
        pytest.param(wrapped("<Declaration>text<ID>1</ID></Declaration>"), "mixed", id="text beside elements"),
        pytest.param(wrapped("<ID>1</ID>text"), "mixed", id="text after elements"),
        pytest.param(wrapped("<!-- a -- b -->"), "malformed", id="two hyphens in a comment"),
        pytest.param(wrapped("<ID>&#0;</ID>"), "malformed", id="character that is none"),
        pytest.param(wrapped("<ID a='1' a='2'/>"), "malformed", id="attribute twice"),
        pytest.param(b"", "malformed", id="nothing"),
        pytest.param(wrapped("")[:-3], "malformed", id="cut short"),
        pytest.param(wrapped("") + b"<a/>", "malformed", id="two roots"),
    ],
)
def test_an_unacceptable_document_is_refused_with_a_code(raw: bytes, code: str) -> None:
    assert code_of(raw) == code


@pytest.mark.parametrize(
    ("raw", "code"),
    [
        (b" " * (xml.MAX_XML_BYTES + 1), "too_large"),
        (wrapped("<ID>" * xml.MAX_DEPTH + "</ID>" * xml.MAX_DEPTH), "too_deep"),
        (wrapped(f"<ID>{'x' * (xml.MAX_TEXT_CHARS + 1)}</ID>"), "too_large"),
        (wrapped("<ID>" + "<!-- -->".join("x" * 999 for _ in range(99)) + "</ID>"), "too_large"),
        (wrapped(f'<ID a="{"x" * (xml.MAX_TEXT_CHARS + 1)}"/>'), "too_large"),
        (wrapped("<ID" + "".join(f" a{n}='1'" for n in range(xml.MAX_ATTRIBUTES + 1)) + "/>"), "too_many"),
        (wrapped(f"<ID xmlns:a='{'x' * xml.MAX_PATH_CHARS}'/>"), "too_large"),
    ],
    ids=["bytes", "depth", "text", "text in pieces", "attribute", "attributes", "namespace"],
)
def test_one_more_than_each_limit_is_refused(raw: bytes, code: str) -> None:
    assert code_of(raw) == code


def test_as_much_as_each_limit_allows_is_read() -> None:
    within = xml.MAX_DEPTH - 1
    assert read_document(wrapped("<ID>" * within + "</ID>" * within)).name == "MetaData"
    text = "x" * xml.MAX_TEXT_CHARS
    assert read_document(wrapped(f"<ID>{text}</ID>")).children[0].text == text


def test_a_refusal_says_the_line_and_a_comment_left_open_is_named() -> None:
    raw = wrapped("\n<!-- one >\n<ID>1</ID>\n<!-- two -->")
    with pytest.raises(FormatError, match=r"line 4, column \d+: .*the comment that begins in line 2 is not closed"):
        read_document(raw)


def test_paths_count_siblings_of_one_name_and_lines_are_the_documents() -> None:
    root = read_document(wrapped("\n<Declaration>\n<ID>a</ID><Agent/>\n<ID> b </ID></Declaration>"))
    found = [(element.path, element.line, element.text) for element in root.walk() if not element.children]
    assert found == [
        ("/MetaData/Declaration/ID[1]", 3, "a"),
        ("/MetaData/Declaration/Agent", 3, ""),
        ("/MetaData/Declaration/ID[2]", 4, "b"),
    ]


@pytest.mark.parametrize(
    ("name", "codec", "declared"),
    [
        ("Астык Агро", "utf-8", "UTF-8"),
        ("Астык Агро", "utf-8-sig", "UTF-8"),
        ("Астык Агро", "utf-16", "UTF-16"),
        # Saved again by an editor that leaves the first line alone: its mark says what it is.
        ("Астык Агро", "utf-8-sig", "windows-1251"),
        ("Астык Агро", "utf-16", "UTF-8"),
        ("Астык Агро", "cp1251", "Windows-1251"),
        ("Астык Агро", "koi8-r", "KOI8-R"),
        ("塔城面粉厂", "gb18030", "GB18030"),
        ("塔城面粉厂", "gbk", "GB2312"),
        ("Müller", "latin-1", "ISO-8859-1"),
        # What Windows calls ISO-8859-1 has dashes and the euro where the standard has controls.
        ("Müller – 5 €", "cp1252", "ISO-8859-1"),
    ],
)
def test_a_document_is_read_in_the_encoding_that_it_has(name: str, codec: str, declared: str) -> None:
    text = f'<?xml version="1.0" encoding="{declared}"?>{ROOT}\r\n<Name>{name}</Name></md:MetaData>'
    (element,) = read_document(text.encode(codec)).children
    assert (element.text, element.line) == (name, 2)


@pytest.mark.parametrize(
    ("codec", "declared", "says"),
    [
        ("utf-8", "windows-1251", "line 2, column 1: is stated to be CP1251, but is also valid UTF-8"),
        ("cp1251", "UTF-8", "line 2, column 1: is not UTF-8: save it as UTF-8"),
        ("utf-16-le", "UTF-16", "is not UTF-8: save it as UTF-8"),
        ("utf-8", "EBCDIC-CP-US", "expected one of the encodings UTF-8, UTF-16, .*got 'ebcdic-cp-us'"),
        ("cp1251", "ISO-8859-5", "line 2, .*the wrong encoding"),
    ],
)
def test_an_ambiguous_encoding_is_not_guessed(codec: str, declared: str, says: str) -> None:
    text = f'<?xml version="1.0" encoding="{declared}"?>{ROOT}\n<Name>Астык – Агро</Name></md:MetaData>'
    with pytest.raises(FormatError, match=says):
        read_document(text.encode(codec))


@pytest.mark.parametrize("inside", ["<Name>{}</Name>", '<Name languageID="{}">Astyk</Name>'])
def test_text_that_a_program_has_converted_wrongly_is_refused(inside: str) -> None:
    for written in ("Астык – Агро".encode().decode("latin-1"), "Astyk &#150; Agro"):
        with pytest.raises(FormatError, match="the wrong encoding") as caught:
            read_document(wrapped("\n" + inside.format(written)))
        assert (caught.value.code, caught.value.where.partition(",")[0]) == ("encoding", "line 2")


def test_text_in_character_data_and_references_is_text() -> None:
    assert read_document(wrapped("<ID><![CDATA[a<b]]>&amp;&#x43;</ID>")).children[0].text == "a<b&C"


def read_or_refuse(raw: bytes) -> None:
    try:
        imported = import_wco(raw, ImportOptions(home="kz-kgd", partner="cn-gacc"))
    except FormatError:
        return
    assert sum(imported.counts.values()) == len(imported.values)


@given(st.binary(max_size=200))
def test_any_bytes_are_read_or_refused(raw: bytes) -> None:
    read_or_refuse(raw)


@given(
    st.lists(
        st.tuples(
            st.integers(0, len(LODGED) - 1),
            st.integers(0, 40),
            st.sampled_from(["", "<", ">", "&", "--", "]]>", "<ID>", "</ID>", "\0", "é", "<!--", "9" * 40, '"', "9"]),
        ),
        min_size=1,
        max_size=6,
    )
)
def test_a_document_with_pieces_cut_out_and_put_in_is_read_or_refused(cuts: list[tuple[int, int, str]]) -> None:
    text = LODGED
    for start, length, put in cuts:
        text = text[:start] + put + text[start + length :]
    read_or_refuse(text.encode())


@given(st.permutations(range(12)), st.integers(0, 3))
def test_elements_in_any_order_and_number_are_read_or_refused(order: list[int], copies: int) -> None:
    names = "Exporter Consignee GoodsShipment Consignment Destination ID TypeCode FunctionCode Seal UCR Amendment Agent"
    chosen = [names.split()[n] for n in order]
    inside = "".join(f"<{name}>{'<ID>1</ID>' * copies}</{name}>" for name in chosen)
    read_or_refuse(lodged(("<FunctionCode>9</FunctionCode>", f"<FunctionCode>9</FunctionCode>{inside}")))
