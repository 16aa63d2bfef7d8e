"""Configurations, links and stories for validators and commands."""
