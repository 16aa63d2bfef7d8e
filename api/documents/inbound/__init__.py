"""The importing side's procedure: recording its own declarations and receipts, and comparing them with the export.

Everything here is pure: the command `comity inbound` and the gateway do the signing, opening and sending.

    inputs      reads declarations and receipts, and groups them by customs number
    citations   finds the export of a file that cites its customs number
    figures     the figures of an import declaration, as the ledger records them
    procedure   decides which statements a group of files calls for
    comparison  the differences between an export and its imports, and what could not be compared
    value_gaps  the same for the values of many declarations
"""
