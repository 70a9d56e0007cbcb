"""Collects the facts about a member, on its host. Changes nothing."""
