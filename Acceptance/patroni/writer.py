"""A client that keeps writing to the primary, and records each acknowledged write.

As a program (writer.py HOST,... TABLE), it needs psycopg2 and the lab's network.
"""

import itertools
import os
import subprocess
import sys
import threading
import time
import uuid
from pathlib import Path

from lab_cluster import LAB, eventually

INTERVAL = 0.05
OPTIONS = "target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=5000"
LOGIN = "dbname=postgres user=postgres password=lab-superuser-password"


def patroni_python(cluster):
    """It has psycopg2."""
    return Path(cluster.on("pg1", "readlink", "/usr/local/bin/patroni")).with_name("python")


class Writer:
    def __init__(self, cluster):
        self.cluster = cluster
        self.table = "writes_" + uuid.uuid4().hex
        # The id of each write, and the time.time() of its acknowledgement.
        self.acknowledged = {}

    def __enter__(self):
        cluster = self.cluster
        primary = cluster.upstream or cluster.leader()
        cluster.sql(primary, f"CREATE TABLE {self.table} (id int PRIMARY KEY)")
        hosts = cluster.upstream or ",".join(cluster.all_hosts)
        command = (LAB, "run", patroni_python(cluster), "-B", __file__, hosts, self.table)
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        self.wait()
        return self

    def __exit__(self, *error):
        self.process.kill()
        self.process.wait()
        self.reader.join()

    def read(self):
        for line in self.process.stdout:
            number, moment = line.split()
            self.acknowledged[int(number)] = float(moment)

    def wait(self):
        """Waits for a write that began after this call."""
        wanted = len(self.acknowledged) + 2
        eventually(lambda: len(self.acknowledged) >= wanted)

    def stored(self, host):
        return set(map(int, self.cluster.sql(host, f"TABLE {self.table}").split()))

    def outage(self):
        """The longest time between two acknowledgements, in seconds."""
        times = list(self.acknowledged.values())
        return max(times[index] - times[index - 1] for index in range(1, len(times)))


def main(hosts, table):
    import psycopg2

    connection = None
    for number in itertools.count():
        try:
            if connection is None:
                connection = psycopg2.connect(f"host={hosts} {OPTIONS} {LOGIN}")
                connection.autocommit = True
            connection.cursor().execute(f"INSERT INTO {table} VALUES (%s)", [number])
            # In one piece, since the client ends by a kill.
            os.write(1, f"{number} {time.time()}\n".encode())
        except psycopg2.Error:
            connection = None
        time.sleep(INTERVAL)


if __name__ == "__main__":
    main(*sys.argv[1:])
