"""The validator, and the commands that set up, run and use a network.

    validator   orders, executes and cosigns statements: begin here
    setup       creates a network or a node, checks it, and plans its upgrade
    config      reads the configuration of every program
    contexts    stores the command line's saved settings
    cli         the `comity` command
    demo        a complete corridor on one machine
    proto       the messages between validators

`terminal`, `exit_status` and `shell_commands` decide how any command prints and exits.
"""
