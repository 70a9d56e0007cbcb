"""The pinned inputs of the release, and its bill of materials. See docs/releasing.md."""
