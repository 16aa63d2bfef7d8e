"""Commands that set up, run and repair validators and gateways."""
