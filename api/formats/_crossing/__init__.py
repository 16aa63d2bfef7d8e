"""A crossing certificate of another ledger, read as the declaration with which its goods go on."""

from comity.api._messages import Message
from comity.api.formats._crossing.reader import detect, read
from comity.api.formats.interface import Format

FORMAT = Format(name="comity-crossing", title=Message("import.crossing"), detect=detect, read=read)
