"""The earlier versions of `document`, which replay old blocks. Each is stated by how it differs from the next."""
