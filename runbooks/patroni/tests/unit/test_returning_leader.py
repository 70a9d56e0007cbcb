"""A rollback of patroni/configure returns to the leader with which everything worked."""

from unittest import mock

import test_topology

from reprise_patroni.configuration.command import Configuring


class ReturningLeader(test_topology.Case):
    def candidate(self, direction):
        commands = self.on("pg1", Configuring, self.survey("pg1", "pg2", "pg3"))
        for name, facts in commands.surveyed.items():
            facts["leads"] = name == "pg3"
        for name in ("watch_pools", "_waiting", "_values", "settled", "switch"):
            setattr(commands, name, mock.Mock())
        commands._parameters = lambda: mock.Mock(lowered=lambda values: [])
        commands.restart_leader("", "16777216", "1", "run", direction)
        return commands.switch.call_args.args[1]

    def test_it_is_preferred_on_the_way_back(self):
        self.assertEqual((self.candidate("back"), self.candidate("forward")), ("pg3", ""))

    def test_unless_it_can_not_lead(self):
        self.status["pg3"]["watchdog_failed"] = True
        self.assertEqual(self.candidate("back"), "")
