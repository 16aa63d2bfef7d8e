"""Tables for analysts, built from the verified log.

`_builder` executes new blocks and keeps the tables in one SQLite file (`_database`). Everything else is a copy of that
file: `_files` writes CSV, xlsx and Parquet, and `_postgres` sends the rows that have changed.
"""
