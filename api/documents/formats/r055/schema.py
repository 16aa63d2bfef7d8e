"""Facts of the R.055 schema that reader and writer share."""

NAMESPACE_PREFIX = "urn:EEC:R:055:GoodsDeclaration:v"
READ_VERSIONS = ("1.0.0", "1.1.0", "1.2.0")
# For each version, those of the common data model and of the customs one.
WRITTEN_VERSIONS = {"1.2.0": ("0.4.16", "1.10.4"), "1.0.0": ("0.4.14", "1.8.1")}

MEMBER_STATES = ("KZ", "AM", "BY", "KG", "RU")
DIRECTIONS = {"ЭК": "export", "ИМ": "import"}
TEXT_LINE_CHARS = 250

DOCUMENT_TABLE = "eaeu-documents"
UNIT_TABLE = "eaeu-units"
TRANSPORT_TABLE = "eaeu-transport-modes"
CODE_LIST_TABLE = "eaeu-code-lists"


def namespaces(version: str) -> dict[str, str]:
    """Return the namespaces of a version by their customary prefixes."""
    common, customs = WRITTEN_VERSIONS[version]
    return {
        "gd": f"{NAMESPACE_PREFIX}{version}",
        "csdo": f"urn:EEC:M:SimpleDataObjects:v{common}",
        "ccdo": f"urn:EEC:M:ComplexDataObjects:v{common}",
        "casdo": f"urn:EEC:M:CA:SimpleDataObjects:v{customs}",
        "cacdo": f"urn:EEC:M:CA:ComplexDataObjects:v{customs}",
    }


def join_lines(lines: list[str]) -> str:
    """Join the lines of a long text. A full line was cut inside a word; any other ends at a space."""
    return "".join(line if len(line) == TEXT_LINE_CHARS else f"{line} " for line in lines if line).rstrip()


def split_lines(text: str, most: int | None = None) -> list[str]:
    """Split a text so that `join_lines` restores it: at spaces, or inside words if it would exceed `most` lines."""
    lines = _split(" ".join(text.split()), inside_words=False)
    return lines if most is None or len(lines) <= most else _split(" ".join(text.split()), inside_words=True)


def _split(text: str, *, inside_words: bool) -> list[str]:
    lines = []
    while len(text) > TEXT_LINE_CHARS:
        space = text.rfind(" ", 0, TEXT_LINE_CHARS)
        at_boundary = " " in text[TEXT_LINE_CHARS - 1 : TEXT_LINE_CHARS + 1]
        cut = space if space > 0 and (at_boundary or not inside_words) else TEXT_LINE_CHARS
        lines.append(text[:cut])
        text = text[cut:].lstrip()
    return [*lines, text] if text else lines
