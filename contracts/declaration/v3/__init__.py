"""Version 3 of the contract `declaration`: the data of both national declarations, and the import procedure."""
