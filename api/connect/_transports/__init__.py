"""Carries messages in both directions: folders, webhooks and AMQP."""
