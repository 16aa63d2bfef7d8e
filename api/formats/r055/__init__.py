"""The EAEU goods declaration R.055, versions 1.0.0 to 1.2.0, bare or in the wrapper of Kazakhstan's system KEDEN."""

from comity.api._messages import Message
from comity.api.formats.interface import Format
from comity.api.formats.r055._numbers import NUMBERS
from comity.api.formats.r055._profile import PROFILE
from comity.api.formats.r055._reader import detect, read
from comity.api.formats.r055._schema import DOCUMENT_TABLE, MEMBER_STATES, WRITTEN_VERSIONS
from comity.api.formats.r055._writer import write

FORMAT = Format(
    name="eaeu-r055",
    title=Message("import.r055"),
    detect=detect,
    read=read,
    write=write,
    versions=tuple(WRITTEN_VERSIONS),
    country="KZ",
    document_table=DOCUMENT_TABLE,
    profile=PROFILE,
    short_name="R.055",
    countries=MEMBER_STATES,
    numbers=NUMBERS,
)
