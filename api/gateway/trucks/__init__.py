"""What a gateway knows of trucks without the ledger: its lanes, their alerts, and the holds of this side."""
