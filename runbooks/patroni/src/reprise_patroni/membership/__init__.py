"""Adds a member to the cluster, or removes one."""
