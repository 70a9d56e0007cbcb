"""What the cluster does for its clients, before and after a procedure."""
