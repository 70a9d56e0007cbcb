"""PostgreSQL's programs, directories and backups. Nothing here talks to Patroni."""
