"""Sample records, attachments and tables for a gateway."""
