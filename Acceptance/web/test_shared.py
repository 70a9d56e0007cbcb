"""Two machines with one PostgreSQL state."""

import subprocess
import unittest

import pytest
from served import Place


@pytest.mark.usefixtures("postgres")
class SharedState(unittest.TestCase):
    def test_invitations_and_keys_work_on_both(self):
        state = self.database
        one, two = Place(self, REPRISE_STATE=state), Place(self, REPRISE_STATE=state)
        # As the first release kept them.
        old = "a" * 32
        (one.directory / "state").mkdir(mode=0o700)
        (one.directory / "state/people").write_text(f"{old}\tread\taudit\n")
        one.serve()
        two.serve()
        two.client(old).api("/runs")
        self.assertNotIn(old, (one.directory / "state/people").read_text())
        two.client(old).api("/runs", {"runbook": "incident"}, 403)

        token = one.invite("ada", "--runbook=incident").token
        request = ({"runbook": "incident"}, {"Idempotency-Key": "7"})
        run = two.client(token).api("/runs", request[0], 201, request[1])
        self.assertEqual(one.client(token).api("/runs", request[0], 200, request[1]), run)
        self.assertEqual(run["by"].split("@")[0], "ada")
        self.assertFalse((two.directory / "state/people").exists())
        dump = subprocess.check_output(["pg_dump", state], text=True)
        self.assertEqual([secret for secret in (old, token) if secret in dump], [])

        for name, secret in (("ada", token), ("audit", old)):
            two.reprise("invite", name, "--remove")
            one.client(secret).api("/runs", status=401)
