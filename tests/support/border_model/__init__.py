"""Random days at the border, and an independent model of where each tonne is."""
