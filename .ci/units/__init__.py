"""Runs tests as units: commands that pass or fail independently. See docs/testing.md."""
