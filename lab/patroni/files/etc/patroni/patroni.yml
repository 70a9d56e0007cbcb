scope: main
name: "@NAME@"

restapi:
  listen: 0.0.0.0:8008
  connect_address: "@ADDRESS@:8008"
  certfile: /etc/patroni/rest.crt
  keyfile: /etc/patroni/rest.key
  cafile: /etc/patroni/rest.crt
  authentication: {username: patroni, password: lab-rest-password}

etcd3:
  hosts: 192.0.2.11:2379,192.0.2.12:2379,192.0.2.13:2379

bootstrap:
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    postgresql:
      use_pg_rewind: true
      parameters:
        unix_socket_directories: /run/postgresql
        shared_buffers: 16MB
        archive_mode: "on"
        archive_command: pgbackrest --stanza=main archive-push %p
      pg_hba:
        - local all all peer
        - host all all all scram-sha-256
        - host replication replicator all scram-sha-256
  initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums]
  post_bootstrap: sh /etc/patroni/post-bootstrap

postgresql:
  listen: 0.0.0.0:5432
  connect_address: "@ADDRESS@:5432"
  data_dir: /var/lib/postgresql/15/main
  bin_dir: /usr/lib/postgresql/15/bin
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres, password: lab-superuser-password}
    replication: {username: replicator, password: lab-replication-password}

watchdog: {mode: "off"}
