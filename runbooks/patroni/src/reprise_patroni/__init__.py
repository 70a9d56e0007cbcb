"""The code of the Patroni runbooks. runbooks/README.md is its map."""
