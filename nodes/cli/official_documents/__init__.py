"""The subcommands of `comity document` for certificates, approvals, inspection results and permits."""
