"""Hand-written permission tables for version 2 of `declaration`, like those in `matrix`.

In `exited`, a movement has carried uncounted goods across the border, and the rule of version 1 applies to them.
"""

TAKEN = """
lodge                 declarant@home    -
register              customs@home      lodged lodged+invalidation
reject                customs@home      lodged lodged+invalidation registered registered+amendment
reject                customs@home      registered+invalidation
accept                customs@home      registered registered+amendment registered+invalidation
control               customs@home      accepted accepted+amendment accepted+invalidation
control_result        customs@home      under_control under_control+invalidation
refuse                customs@home      under_control under_control+invalidation accepted accepted+amendment
refuse                customs@home      accepted+invalidation
request_amendment     declarant@lodger  registered registered+invalidation accepted accepted+invalidation
request_amendment     declarant@lodger  released recognised unrecognised suspended withdrawn moving exited returned
request_amendment     declarant@lodger  cleared released+invalidation
accept_amendment      customs@home      registered+amendment accepted+amendment released+amendment cleared+amendment
refuse_amendment      customs@home      registered+amendment accepted+amendment released+amendment cleared+amendment
correct               customs@home      released recognised unrecognised suspended withdrawn moving exited returned
correct               customs@home      cleared released+amendment released+invalidation cleared+amendment
release               customs@home      accepted
clear                 customs@home      released recognised unrecognised suspended withdrawn exited returned
clear                 customs@home      released+amendment released+invalidation
request_invalidation  declarant@lodger  lodged registered registered+amendment accepted accepted+amendment under_control
request_invalidation  declarant@lodger  released recognised unrecognised suspended withdrawn moving exited returned
request_invalidation  declarant@lodger  released+amendment
invalidate            customs@home      lodged+invalidation registered+invalidation accepted+invalidation
invalidate            customs@home      under_control+invalidation released+amendment released+invalidation
invalidate            customs@home      released recognised unrecognised suspended withdrawn returned
refuse_invalidation   customs@home      lodged+invalidation registered+invalidation accepted+invalidation
refuse_invalidation   customs@home      under_control+invalidation released+invalidation
reopen                customs.officer@home  rejected refused invalidated cleared cleared+amendment returned
reopen                customs.officer@home  released released+amendment released+invalidation
reopen                customs.officer@home  recognised unrecognised suspended withdrawn
correct_number        customs@home customs@partner  accepted accepted+amendment accepted+invalidation
correct_number        customs@home customs@partner  under_control under_control+invalidation refused
correct_number        customs@home customs@partner  released released+amendment released+invalidation
correct_number        customs@home customs@partner  recognised unrecognised suspended withdrawn
correct_number        customs@home customs@partner  moving exited returned cleared cleared+amendment
name_carrier          declarant@lodger customs@home  lodged lodged+invalidation registered registered+amendment
name_carrier          declarant@lodger customs@home  registered+invalidation accepted accepted+amendment
name_carrier          declarant@lodger customs@home  accepted+invalidation under_control under_control+invalidation
name_carrier          declarant@lodger customs@home  released released+amendment released+invalidation recognised
name_carrier          declarant@lodger customs@home  unrecognised suspended withdrawn moving exited returned
name_carrier          declarant@lodger customs@home  cleared cleared+amendment rejected refused invalidated
recognise             customs@partner   accepted accepted+amendment accepted+invalidation under_control released
recognise             customs@partner   under_control+invalidation released+amendment released+invalidation
recognise             customs@partner   unrecognised withdrawn cleared cleared+amendment
refuse_recognition    customs@partner   accepted accepted+amendment accepted+invalidation under_control released
refuse_recognition    customs@partner   under_control+invalidation released+amendment released+invalidation
refuse_recognition    customs@partner   cleared cleared+amendment
suspend_recognition   customs@partner   recognised moving exited returned
resume_recognition    customs@partner   suspended
withdraw_recognition  customs@partner   recognised moving exited returned suspended
"""
FACTS = """
request_amendment     registered+amendment accepted+amendment                             amendment_pending
request_amendment     released+amendment cleared+amendment                                amendment_pending
accept_amendment      registered registered+invalidation accepted accepted+invalidation   amendment_not_pending
accept_amendment      released released+invalidation recognised unrecognised suspended    amendment_not_pending
accept_amendment      withdrawn moving exited returned cleared                            amendment_not_pending
refuse_amendment      registered registered+invalidation accepted accepted+invalidation   amendment_not_pending
refuse_amendment      released released+invalidation recognised unrecognised suspended    amendment_not_pending
refuse_amendment      withdrawn moving exited returned cleared                            amendment_not_pending
release               accepted+amendment                                                  amendment_pending
release               accepted+invalidation                                               invalidation_pending
request_invalidation  lodged+invalidation registered+invalidation released+invalidation   invalidation_pending
request_invalidation  accepted+invalidation under_control+invalidation                    invalidation_pending
invalidate            lodged registered registered+amendment accepted accepted+amendment  invalidation_not_requested
invalidate            under_control                                                       invalidation_not_requested
refuse_invalidation   lodged registered registered+amendment accepted accepted+amendment  invalidation_not_requested
refuse_invalidation   under_control released released+amendment recognised unrecognised   invalidation_not_requested
refuse_invalidation   suspended withdrawn moving exited returned                          invalidation_not_requested
clear                 moving                                                              declaration_in_movement
invalidate            moving                                                              declaration_in_movement
invalidate            exited                                                              declaration_has_exited
reopen                moving                                                              declaration_in_movement
reopen                exited                                                              declaration_has_exited
correct_number        registered registered+amendment registered+invalidation             declaration_number_not_its_own
correct_number        invalidated                                                         declaration_number_not_its_own
recognise             lodged lodged+invalidation registered registered+amendment          declaration_not_accepted
recognise             registered+invalidation rejected refused invalidated                declaration_not_accepted
refuse_recognition    lodged lodged+invalidation registered registered+amendment          declaration_not_accepted
refuse_recognition    registered+invalidation rejected refused invalidated                declaration_not_accepted
"""
# The number that is put right is the home authority's.
_NUMBERED = """accepted accepted+amendment accepted+invalidation under_control under_control+invalidation refused
    released released+amendment released+invalidation recognised unrecognised suspended withdrawn moving exited
    returned cleared cleared+amendment"""
FACTS += "".join(f"correct_number {state}@partner declaration_number_not_its_own\n" for state in _NUMBERED.split())
