#!/bin/bash
# Outages of outages.sh in which PostgreSQL or Patroni does not start on pg3.
# shellcheck disable=SC2154 # hosts.sh sets the variables

# fails_with PARAMETERS MESSAGE
fails_with() { edit "/^postgresql:/a\\  parameters: {$1}"; logs pg3 "$2"; }

huge-pages-missing() { fails_with 'huge_pages: "on"' 'could not map anonymous'; }
shared-memory() { fails_with 'shared_buffers: 8000GB' 'could not map anonymous'; }
tls-files() { fails_with 'ssl: "on"' 'could not load server certificate'; }
socket-directory() { fails_with 'unix_socket_directories: /run/missing' 'is defined in unix_socket'; exits pg3; }
log-directory() { fails_with 'logging_collector: "on", log_directory: /var/log/closed' 'could not open log file'; }
hba-invalid() { edit '/^postgresql:/a\  pg_hba: [host all all all scram]'; logs pg3 'could not load .*pg_hba'; }
listen-address() { edit 's/0.0.0.0:5432/192.0.2.99:5432/'; logs pg3 'Cannot assign'; }
pgpass-unwritable() { edit '/^postgresql:/a\  pgpass: /etc/pgpass'; exits pg3; }
dcs-wrong-api() { edit 's/^etcd3:/etcd:/'; logs pg3 'Failed to get list of machines'; }
dcs-tls() { edit '/^etcd3:/a\  protocol: https'; logs pg3 'Failed to get list of machines'; }
dcs-driver-missing() { edit 's/^etcd3:/zookeeper:/'; exits pg3; }

# The collector writes JSON, in a time zone far from the host's.
foreign-log() {
  fails_with 'logging_collector: "on", log_destination: jsonlog, log_timezone: America/Anchorage' 'redirecting log'
  eventually reports pg3 streaming
  on pg3 sed -i s/lab-replication/wrong/ "$yml"
  on pg3 systemctl restart patroni
  eventually on pg3 grep -rq 'password auth' "$data/log"
}

version-mismatch() { stop pg3; echo 14 | put pg3 "$data/PG_VERSION"; start pg3; logs pg3 'are incompatible'; }
fix-version-mismatch() { stop pg3; echo 15 | put pg3 "$data/PG_VERSION"; start pg3; }

wal-directory-missing() { stop pg3; on pg3 mv "$data/pg_wal" "$data.wal"; start pg3; logs pg3 'required WAL directory'; }
fix-wal-directory-missing() { stop pg3; on pg3 mv "$data.wal" "$data/pg_wal"; start pg3; }

# with_service MESSAGE LINE…
with_service() { stop pg3; service pg3 outage "${@:2}"; start pg3; logs pg3 "$1"; }
without_service() { stop pg3; service pg3 outage; start pg3; }
kernel-limit() { with_service 'insufficient file descriptors' LimitNOFILE=40; }
fix-kernel-limit() { without_service; }

python-module-missing() {
  echo 'import libpq_is_missing' | put pg3 /opt/broken/psycopg2.py
  with_service 'requires psycopg' Environment=PYTHONPATH=/opt/broken
}
fix-python-module-missing() { without_service; }

# The interpreter of Patroni's virtual environment is gone, as after an upgrade of the system.
interpreter-missing() {
  echo '#!/opt/gone/python3' | put pg3 /opt/patroni
  stop pg3
  service pg3 outage ExecStart= "ExecStart=/opt/patroni $yml"
}
fix-interpreter-missing() { without_service; }
