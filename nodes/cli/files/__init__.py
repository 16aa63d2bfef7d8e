"""Commands for the files that gateways store: attachments, documents, envelopes, erasures, legal holds."""
