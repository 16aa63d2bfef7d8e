"""The lane bridge: `core` decides, `devices` speaks the equipment's protocols, and `shell` does all other I/O."""
