"""Creates and verifies the files that people carry and show: crossing certificates, passes and disclosures.

Verification is offline. It needs only a policy file, and never contacts a server.
"""
