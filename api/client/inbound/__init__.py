"""The importing side's work through a gateway: `recorder` records its imports, and `comparison` checks them."""
