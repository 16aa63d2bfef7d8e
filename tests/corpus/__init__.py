"""A corpus of corrupted files: every mutation in `mutations` applied to every format in `formats`."""
