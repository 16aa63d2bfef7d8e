"""Runs the deployment files for real: the image and both compose files on an engine, and the units under systemd."""
