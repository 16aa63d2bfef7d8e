"""The contract `declaration`: one electronic declaration, and its recognition by the other authority.

A recognition is valid only for the version on which the partner decided. Duties are not computed.
"""
