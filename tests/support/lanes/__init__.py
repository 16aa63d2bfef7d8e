"""Trucks, devices and scenes for lanes and fleets."""
