"""Replaces a member's data: by a clone, a backup or a new major version."""
