"""Carries out the effects of the lane's core: it has the clock, the files, the key and the gateway."""
