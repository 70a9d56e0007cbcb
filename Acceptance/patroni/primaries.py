"""Watches for two primaries at once.

As a program (primaries.py HOST...), it needs psycopg2 and the lab's network.
"""

import subprocess
import sys
import threading
import time

from lab_cluster import LAB
from writer import LOGIN, patroni_python


class PrimaryWatch:
    def __init__(self, cluster):
        self.command = (LAB, "run", patroni_python(cluster), "-B", __file__, *cluster.all_hosts)
        # By host, the periods [first, last] in which one connection found it out of recovery.
        self.periods = {}

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        return self

    def __exit__(self, *error):
        self.process.kill()
        self.process.wait()
        self.reader.join()

    def read(self):
        for line in self.process.stdout:
            host, first, last = line.split()
            self.periods[host, float(first)] = float(last)

    def overlaps(self):
        assert self.periods, "no primary was ever seen"
        periods = [(host, first, last) for (host, first), last in list(self.periods.items())]
        return [(a, b) for a in periods for b in periods if a[0] != b[0] and a[1] <= b[1] < a[2]]


def watch(host):
    import psycopg2

    while True:
        first = None
        try:
            options = "connect_timeout=2 tcp_user_timeout=3000"
            connection = psycopg2.connect(f"host={host} {options} {LOGIN}")
            connection.autocommit = True
            cursor = connection.cursor()
            while True:
                asked = time.time()
                cursor.execute("SELECT pg_is_in_recovery()")
                if not cursor.fetchone()[0]:
                    first = first or time.time()
                    sys.stdout.write(f"{host} {first} {asked}\n")
                    sys.stdout.flush()
                time.sleep(0.2)
        except psycopg2.Error:
            time.sleep(0.5)


if __name__ == "__main__":
    for name in sys.argv[1:]:
        threading.Thread(target=watch, args=(name,)).start()
