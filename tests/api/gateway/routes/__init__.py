"""Tests of the gateway's HTTP routes."""
