"""Certificates and journeys, both valid and forged, with their expected verdicts."""
