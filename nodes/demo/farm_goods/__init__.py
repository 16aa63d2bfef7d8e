"""The scenario `farm-goods`: the pilot's freight. Every firm and number is made up."""
