scope: keybuzz-pg
namespace: /db/
name: @HOST@

restapi:
  listen: 0.0.0.0:8008
  connect_address: @ADDRESS@:8008

raft:
  data_dir: /opt/keybuzz/postgres/raft
  self_addr: @ADDRESS@:7000
  partner_addrs:
@PARTNERS@

bootstrap:
  dcs:
    ttl: 30
    loop_wait: 10
    retry_timeout: 30
    maximum_lag_on_failover: 1048576
    postgresql:
      use_pg_rewind: true
      use_slots: true
      parameters:
        max_connections: 200
        shared_buffers: 64MB
  initdb:
    - encoding: UTF8
    - locale: en_US.UTF-8
    - data-checksums
  pg_hba:
    - local all all trust
    - host all all 10.0.0.0/16 scram-sha-256
    - host replication kb_repl 10.0.0.0/16 scram-sha-256
  users:
    kb_admin:
      password: '@POSTGRES_SUPERPASS@'
      options:
        - createrole
        - createdb
    kb_repl:
      password: '@POSTGRES_REPL_PASS@'
      options:
        - replication

postgresql:
  listen: 0.0.0.0:5432
  connect_address: @ADDRESS@:5432
  data_dir: /var/lib/postgresql/data
  pgpass: /tmp/pgpass
  authentication:
    superuser:
      username: kb_admin
      password: '@POSTGRES_SUPERPASS@'
    replication:
      username: kb_repl
      password: '@POSTGRES_REPL_PASS@'
  parameters:
    # Built into the official image's PostgreSQL, not into the lab's.
    unix_socket_directories: /var/run/postgresql

tags:
  nofailover: false
  noloadbalance: false
  clonefrom: false
  nosync: false
