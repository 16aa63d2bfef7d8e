"""The contract `registry`: participants and their keys.

Each key belongs to one participant, and its signatures remain provable after it is revoked. Every enrolment needs a
registrar's signature.
"""
