"""Parses and renders templates for the engine, with Jinja2's sandbox and the settings of Ansible's `template` module."""
