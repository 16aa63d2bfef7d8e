"""The earlier versions of `governance`, which replay old blocks. Each is stated by how it differs from the next."""
