"""Official documents: certificates, approvals, inspection results and permits that one side issues and the other uses.

This package has their records, kinds and requirements, and what `declaration` and `escort` ask about them. The events
that change a document are in `contracts.document`.
"""
