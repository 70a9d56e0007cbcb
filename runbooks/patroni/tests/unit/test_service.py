"""Which probes a member makes."""

from unittest import mock

import test_topology

from reprise_patroni.access.member import Member
from reprise_patroni.access.pgbouncer import Pooler
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout.base import Rollout
from reprise_patroni.rollout.routing import Routing
from reprise_patroni.service import probes
from reprise_patroni.service.command import RemoteLeader, Service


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

    def test_a_missing_leader_excuses_nothing_afterwards(self):
        self.entries["pg1"]["role"] = "replica"
        service = self.on("pg2", Service, "\n\n")
        self.assertEqual(service.working_elsewhere("h2\tPostgreSQL on pg2"), "commits; archiving")

    def test_the_consumers_of_a_leader_outside_the_run_are_noted(self):
        self.entries["pg1"]["host"] = "192.0.2.1"
        with (
            mock.patch.multiple(probes, commit=mock.DEFAULT, archive=mock.DEFAULT),
            mock.patch.object(RemoteLeader, "column", return_value=["pg2", "feed"]),
        ):
            noted = self.on("pg2", Service, "\n\n").working_elsewhere("h2\tPostgreSQL on pg2")
        self.assertEqual(noted, "commits; archiving; replication to the consumer feed")

    def test_a_member_owes_no_pooler_that_only_others_could_query(self):
        label = "queries through lb:6432"
        worked = f"h1\tPostgreSQL on pg1; {label}\nh2\tPostgreSQL on pg2; not: {label}"
        failing = [(label, mock.Mock(side_effect=Refusal("no rule")))]
        with mock.patch.object(Service, "_probes", return_value=failing):
            self.on("pg2", Service, "\n\n").kept(worked)
            with self.refused("worked before"):
                self.on("pg1", Service, "\n\n").kept(worked)

    def test_a_leader_outside_the_run_is_not_taken_to_lack_a_pooler(self):
        for number, entry in enumerate(self.entries.values(), 1):
            entry["host"] = f"192.0.2.{number}"
        routing = Routing(Member({}), self.survey("pg2", "pg3"))
        routing._beside = ["192.0.2.2:6432"]
        with mock.patch.object(Rollout, "_read", lambda _: self.topology()):
            self.assertEqual(list(routing._read().unrouted), ["pg3"])
