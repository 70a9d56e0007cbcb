"""Turns facts into causes and repairs. Needs only the standard library, and reaches no host."""
