"""Planting bytes, erasing them and searching for them. The family `erasures` and `make test-erasure` share it."""
