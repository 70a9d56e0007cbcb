"""What only the first site needs. Its messages are in French."""
