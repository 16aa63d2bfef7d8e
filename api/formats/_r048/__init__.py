"""The EAEU transit declaration R.048, version 1.0.0, bare or in a wrapper. It shares R.055's data model."""

from comity.api._messages import Message
from comity.api.formats._r048.reader import detect, read
from comity.api.formats.interface import Format

FORMAT = Format(name="eaeu-r048", title=Message("import.transit_declaration"), detect=detect, read=read)
