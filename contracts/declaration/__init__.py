"""The contract `declaration`: one electronic declaration, and its recognition by the other authority.

A recognition is valid only for the version on which the partner decided; `v5.contract` has its table.
Duties are not computed.
"""
