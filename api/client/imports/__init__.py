"""The procedure of `comity import`, from files to statements on the ledger. Only submitting needs an HTTP client.

jobs         reads the files
mappings     drafts and saves the mappings of spreadsheets
signing      looks for each declaration on the ledger, then seals and signs it
output       chooses folders, and lists the files to keep; `report_json` writes the reports
gateway      what is asked of a gateway, and sent to it
"""
