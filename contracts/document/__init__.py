"""The contract `document`: the events that issue, recognise and end official documents of every kind."""
