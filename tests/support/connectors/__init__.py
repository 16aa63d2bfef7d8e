"""A connector's clerk, and a receiver of its webhooks."""
