"""Gives every test of `api` the fixtures of a served gateway."""

from tests.support.harnesses.served_gateway import (  # noqa: F401 (fixtures)
    ledger,
    patient_gateway,
    pool,
    running,
    short_times,
    validators,
)
