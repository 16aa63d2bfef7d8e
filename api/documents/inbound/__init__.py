"""The importing side's procedure: recording its own declarations and receipts, and comparing them with the export.

Nothing here signs, opens or sends: `client.inbound`, the connector and the gateway do.

    inputs      reads declarations and receipts, and groups them by customs number
    citations   finds the export of a file that cites its customs number
    figures     the figures of an import declaration, as the ledger records them
    planner     finds the exports of a group of files, and plans its steps on each
    procedure   decides which statements a group of files calls for on one export
    questions   what an officer is asked afterwards, and the statements that answer it
    comparison  the differences between an export and its imports, and what could not be compared
    value_gaps  the same for the values of many declarations
"""
