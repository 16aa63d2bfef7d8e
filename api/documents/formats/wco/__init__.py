"""WCO Data Model XML: reads declarations, and exports notifications.

The package needs only the light install, except that `schemas`, which validates documents against an operator's
XML Schemas, needs lxml (extra `wco`).
"""

from comity._api.documents.formats.interface import Format
from comity._api.documents.formats.preparing import WCO
from comity._api.documents.formats.wco.reader import detect, read

FORMAT = Format(name=WCO, title="WCO XML", detect=detect, read=read)
