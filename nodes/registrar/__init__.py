"""The procedures by which registrars change the membership and the rules."""
