"""The earlier versions of `registry`, which replay old blocks. Each is stated by how it differs from the next."""
