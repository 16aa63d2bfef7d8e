"""Loads private signing keys from files or hardware tokens.

Everything that signs loads its key with `private_key`, so a PKCS #11 URI can be used wherever a file can. TLS, CA and
envelope keys are not handled here; they are always files. For TLS, gRPC can read nothing else.
"""
