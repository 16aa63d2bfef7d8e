"""A crossing certificate of another ledger, read as the declaration with which its goods go on.

## Start the next leg

`comity import` turns the crossing certificate of the previous leg into the onward declaration. That has the same
parties, goods and documents, the vehicle and containers that crossed, the procedure `transit`, and the citation. Tariff
codes are cut to six digits. The earlier number, offices, national fields and files are left out. If only a part of the
goods arrived on this truck, the items' masses, quantities and values are left out too.

Give the earlier ledger's trust file as `--other-ledger`, and the files that open the sealed fields as `--opened-by`.
The import warns of each [difference](#what-is-compared), of adverse facts on the cited leg, and of goods that have
already reached their country of destination. Trailer, weighing and times are compared later, once there is a movement.

In the console, drop the certificate on the lodging form, together with the file that **Next leg** saves on the earlier
declaration's page. That file has the sealed values in the clear, and the gateway cannot check them against the
certificate.
"""

from comity._api.documents.formats.crossing.reader import detect, read
from comity._api.documents.formats.interface import Format
from comity._api.messages import Message

FORMAT = Format(name="comity-crossing", title=Message("import.crossing"), detect=detect, read=read)
