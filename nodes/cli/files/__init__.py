"""Commands for the files that gateways keep: attachments, documents, envelopes, erasures, holds."""
