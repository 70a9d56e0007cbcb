"""Proves that a backup can be restored."""
