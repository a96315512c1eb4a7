"""A model of one table on several branches, and the real clients that are compared with it."""
