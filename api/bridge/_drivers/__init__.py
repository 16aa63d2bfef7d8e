"""The protocols of devices and brokers."""
