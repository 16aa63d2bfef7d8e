"""Tables for analysts, built from the verified log.

`builder` executes new blocks and keeps the tables in one SQLite file (`database`). Everything else is a copy of that
file: `files` writes CSV, xlsx and Parquet, and `postgres` sends the rows that have changed. Every derived row
passes through `set_aside`, so that an error costs only its own record.
"""
