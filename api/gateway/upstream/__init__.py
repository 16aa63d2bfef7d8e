"""The gateway's connections to the validators of its own authority."""
