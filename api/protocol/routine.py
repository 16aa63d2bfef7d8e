"""The limits of what a connector tells its gateway about routine steps."""

MAX_RECORDS_LEFT_TO_OFFICERS = 2_000
MAX_ROUTINE_REPORT_BYTES = 128 * 1024
