"""Which probes a member makes."""

from unittest import mock

import test_topology

from reprise_patroni.access.pgbouncer import Pooler
from reprise_patroni.service.command import Service


class Probes(test_topology.Case):
    def test_a_pooler_may_share_its_host_with_several_members(self):
        for entry in self.entries.values():
            entry["host"] = "192.0.2.1"
        service = self.on("pg1", Service, "\n\n192.0.2.1")
        with mock.patch.object(Pooler, "is_beside_member", return_value=False):
            labels = [label for label, _ in service._probes(self.topology())]
        self.assertIn("writes on pg1 through 192.0.2.1:6432", labels)
