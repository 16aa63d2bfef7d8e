"""The record of a requested trip, which `escort` closes. `contracts.trip_contract` has the transitions."""
