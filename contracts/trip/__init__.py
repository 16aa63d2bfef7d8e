"""The `trip` contract: a carrier asks for a trip, and customs of departure plans it as a movement or declines."""
