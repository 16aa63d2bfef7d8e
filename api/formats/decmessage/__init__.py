"""China's single-window customs declaration, `DecMessage`, and the receipts that answer it.

No official schema is public. The mapping rests on third parties' samples; docs/reference/decmessage.md lists what to
confirm.
"""

from comity.api._messages import Message
from comity.api.formats.decmessage._form import CHINA, ROOT
from comity.api.formats.decmessage._profile import PROFILE
from comity.api.formats.decmessage._reader import read
from comity.api.formats.decmessage._writer import write
from comity.api.formats.decmessage.receipts import is_receipt, message_references, read_receipts
from comity.api.formats.interface import Format, _NumberForm, _ReceiptForm
from comity.contracts.identify import KINDS

FORMAT = Format(
    name="cn-decmessage",
    title=Message("import.decmessage"),
    detect=lambda file: file.has_element(ROOT),
    read=read,
    write=write,
    country=CHINA,
    document_table="cn-documents",
    profile=PROFILE,
    short_name="DecMessage",
    countries=(CHINA,),
    numbers=(_NumberForm(CHINA, KINDS["cn_number"], "940520261000000123"),),
    receipts=_ReceiptForm(is_receipt, read_receipts, message_references),
)
