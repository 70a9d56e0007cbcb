"""`/health` answers promptly while the database is away."""

import os
import signal
import time

import pytest
from configured import ConfiguredTest
from served import eventually


@pytest.mark.usefixtures("postgres")
class Health(ConfiguredTest):
    def health(self):
        before = time.monotonic()
        status = self.place.client().send("GET", "/health").status
        self.assertLess(time.monotonic() - before, 5)
        return status

    def test_a_frozen_database_and_a_stopped_one(self):
        self.serve()
        self.assertEqual(self.health(), 200)
        # Stopped first, so that it starts no further sessions.
        frozen = [self.postmaster.pid]
        sessions = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend'"
        frozen += map(int, self.sql(sessions + " AND pid <> pg_backend_pid()"))
        try:
            for process in frozen:
                os.kill(process, signal.SIGSTOP)
            self.assertEqual([self.health() for _ in range(20)], [503] * 20)
        finally:
            for process in frozen:
                os.kill(process, signal.SIGCONT)
        eventually(lambda: self.health() == 200)
        self.postmaster.send_signal(signal.SIGINT)
        self.postmaster.wait(timeout=60)
        self.assertEqual(self.health(), 503)
