"""Changes parameters and pg_hba rules in the dynamic configuration, and sees them take effect."""
