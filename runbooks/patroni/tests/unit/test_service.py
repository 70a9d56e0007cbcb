"""Which probes a member makes."""

from unittest import mock

import test_topology

from reprise_patroni.access.pgbouncer import Pooler
from reprise_patroni.refusal import Refusal
from reprise_patroni.service.command import Service


class Probes(test_topology.Case):
    def test_a_pooler_may_share_its_host_with_several_members(self):
        for entry in self.entries.values():
            entry["host"] = "192.0.2.1"
        service = self.on("pg1", Service, "\n\n192.0.2.1")
        with mock.patch.object(Pooler, "is_beside_member", return_value=False):
            labels = [label for label, _ in service._probes(self.topology())]
        self.assertIn("writes on pg1 through 192.0.2.1:6432", labels)

    def noted(self, outcomes):
        service = self.on("pg1", Service, "\n\n")
        service._probes = lambda cluster: [("commits", mock.Mock(side_effect=outcomes))]
        service.member.column = lambda query: []
        return service._working()

    def test_a_probe_that_fails_once_is_still_required_afterwards(self):
        self.assertEqual(
            self.noted([Refusal("too many clients"), None]), "PostgreSQL on pg1; commits"
        )

    def test_what_does_not_work_before_the_change_is_named(self):
        self.assertEqual(self.noted(Refusal("read-only")), "PostgreSQL on pg1; not: commits")
