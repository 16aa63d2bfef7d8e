"""Converts quantities between the units of UN/ECE Recommendation 20 that differ only by a fixed factor."""

from __future__ import annotations

from decimal import Decimal

KILOGRAMS = {"KGM": Decimal(1), "TNE": Decimal(1000), "DTN": Decimal(100), "GRM": Decimal("0.001")}
