"""The earlier versions of `declaration`, which replay old blocks. Each is stated by how it differs from the next."""
