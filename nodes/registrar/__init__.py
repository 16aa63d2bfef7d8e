"""The procedures by which registrars change the membership and the rules. They raise the errors of `runtime.failures`."""
