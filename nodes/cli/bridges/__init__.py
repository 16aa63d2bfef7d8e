"""The commands of `comity bridge`."""
