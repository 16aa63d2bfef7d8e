"""Reads what people write, save, paste, scan or mail. All such input comes in here.

`text` turns bytes into text. `json_text`, `toml_text`, `table` and `xml_text` read their formats. `codes` corrects what
keyboards and spreadsheets do to a code. Every mistake is a `NotUnderstood` that says where it is and what to do.

Promises: the same result for every way in which editors, Windows and spreadsheets save a file. If a file can be read in
two ways, it is refused.

Does not: touch signed or hashed files (notes, policies, proofs): there, one changed byte makes another document, and
`ledger.tlog.note.check_unaltered` says what has changed it.
"""
