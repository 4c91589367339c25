"""The runtime of a Python client. The generator joins these files into one, so their names are all distinct."""
