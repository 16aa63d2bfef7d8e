"""The permission table of `document`, for `test_matrix`. The document is an inspection result issued at home.

Agencies are not among the matrix's senders; `official_documents/test_lifecycle.py` covers them.
"""

STATES = "- valid recognised refused paused dropped suspended withdrawn replaced expired"
# `paused` and `dropped` are valid, with their recognition suspended and withdrawn. The last four are not recognised.
_VALID = "valid recognised refused paused dropped"

TAKEN = f"""
issue                 customs@home                        -
renew                 customs@home                        {_VALID} expired
suspend               customs@home                        {_VALID}
resume                customs@home                        suspended
withdraw              customs@home                        {_VALID} suspended
present               customs@either carrier@holder declarant@holder
acknowledge           customs@either
note                  customs@either                      {STATES[2:]}
recognise             customs@partner                     valid refused dropped suspended
waive                 customs@partner                     valid recognised
refuse                customs@partner                     valid suspended
suspend_recognition   customs@partner                     recognised
resume_recognition    customs@partner                     paused
withdraw_recognition  customs@partner                     recognised paused
"""
FACTS = f"""
issue        -@partner                               document_id_differs
present      {_VALID}                                document_already_presented
acknowledge  {_VALID} suspended withdrawn expired    nothing_to_acknowledge
recognise    withdrawn replaced expired              document_has_ended
refuse       withdrawn replaced expired              document_has_ended
waive        suspended withdrawn replaced expired    inspection_not_waivable
"""
