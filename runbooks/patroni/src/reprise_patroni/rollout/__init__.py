"""Switchover, rolling restart and minor update."""
