"""Reaches this host's member: its configuration, its REST API, the DCS and PostgreSQL."""
