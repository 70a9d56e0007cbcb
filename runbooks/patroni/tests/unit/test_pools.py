"""The list of PgBouncers, and the watcher that ends a pause which nobody else does."""

import itertools
import random
import unittest
import uuid
from unittest import mock

from reprise_patroni.access.pgbouncer import Pooler, Route, poolers
from reprise_patroni.refusal import Refusal
from reprise_patroni.rollout import pools, routing, watcher
from reprise_patroni.rollout.settling import Settling


class Entries(unittest.TestCase):
    def test_each_form(self):
        found = poolers("a, admin@b:7000 :6000 [2001:db8::1]", "own")
        wanted = [
            ("", "a", 6432),
            ("admin", "b", 7000),
            ("", "own", 6000),
            ("", "2001:db8::1", 6432),
        ]
        self.assertEqual(found, [Pooler(*one) for one in wanted])

    def test_a_bad_entry_is_refused_but_not_quoted(self):
        for entry in ("a:0", "a:65536", "6432", "-h", "me:hidden@a", "me@", "host=a"):
            with self.subTest(entry), self.assertRaisesRegex(Refusal, r"must be .*, or :PORT$"):
                poolers(entry, "own")

    def test_loopback_would_be_another_host_for_each_member(self):
        for entry in ("localhost", "127.0.0.1:6432", "[::1]"):
            with self.subTest(entry), self.assertRaisesRegex(Refusal, "can't reach"):
                poolers(entry, "own")


class Watching(unittest.TestCase):
    def resumes(self, noted, failures=0):
        """The seconds at which a watcher with a limit of 10 and a lifetime of 100 tries to resume."""
        self.now, times, ticks = 0, [], itertools.count(1)

        def is_over():
            self.now = next(ticks)
            self.assertLess(self.now, 1000)
            return False

        def resume(pause):
            times.append(self.now)
            if len(times) <= failures:
                raise Refusal("no answer")

        watcher.watch(is_over, lambda: noted(self.now), resume, 10, 100, lambda: self.now)
        return times

    def test_pauses_that_end_in_time_are_left_alone(self):
        self.assertEqual(self.resumes(lambda now: str(now // 8) if now < 50 else ""), [])
        self.assertEqual(self.now, 101)

    def test_an_overdue_pause_is_ended_once(self):
        self.assertEqual(self.resumes(lambda now: "a" * (now >= 5)), [16])

    def test_it_tries_until_pgbouncer_answers(self):
        self.assertEqual(self.resumes(lambda now: "a", failures=2), [12, 13, 14])

    def test_it_needs_no_dcs_once_it_has_seen_the_pause(self):
        def noted(now):
            if now > 5:
                raise OSError("no quorum")
            return "a"

        self.assertEqual(self.resumes(noted), [12])

    def test_it_outlives_its_time_for_a_pause(self):
        self.assertEqual(self.resumes(lambda now: "a" * (now >= 99)), [110])

    def test_one_stop_ends_it_however_often_it_was_started(self):
        run = uuid.uuid4().hex
        self.addCleanup(watcher.stop, run)
        for _ in range(2):
            watcher.start(run, lambda: "", lambda pause: None, 10, 100)
        self.assertTrue(watcher.runs(run))
        self.assertFalse(watcher.runs(run[:8]))
        watcher.stop(run)
        self.assertFalse(watcher.runs(run))


class SharedBalancer(unittest.TestCase):
    ROUTE = Route("lb", "5000", False)

    def test_another_pooler_takes_no_turn_between_two_probes(self):
        turns, is_nested = itertools.cycle([True, False]), False

        def leads(route):
            nonlocal is_nested
            answer = next(turns)
            if not is_nested:
                is_nested = True
                settling.holds(route)
                is_nested = False
            return answer

        settling = Settling(leads)
        self.assertFalse(settling.holds(self.ROUTE))

    def test_other_clients_do_not_hide_the_former_leader(self):
        chance = random.Random(1)
        settling = Settling(lambda route: chance.random() < 0.5)
        self.assertFalse(any(settling.holds(self.ROUTE) for _ in range(200)))

    def test_only_a_success_is_remembered(self):
        leads = mock.Mock(side_effect=Refusal("no server"))
        settling = Settling(leads)
        self.assertFalse(settling.holds(self.ROUTE))
        leads.side_effect = lambda route: True
        self.assertTrue(settling.holds(self.ROUTE))
        leads.reset_mock()
        self.assertTrue(settling.holds(self.ROUTE))
        leads.assert_not_called()


class RouteForReads(unittest.TestCase):
    WRITES, READS = Route("192.0.2.9", "5000", False), Route("192.0.2.9", "5001", False)
    POOLER = Pooler("", "pool", 6432)

    def resumes(self, before, after, holds, leads=None):
        """Of the routes `before`, the first reaches the leader. Of those `after`, `holds` does."""
        found, console = routing.Routing(None, 'a leader {"name": "a"}'), mock.Mock()
        found._consoles = {self.POOLER: console}
        found._get = lambda path: {"members": [{"host": "192.0.2.1", "port": 5432}]}
        found._leads = leads or before[0].__eq__

        def configure(routes):
            rows = [
                {"name": f"db{n}", "host": r.host, "port": r.port} for n, r in enumerate(routes)
            ]
            console.show = {"DATABASES": rows, "DNS_HOSTS": []}.get
            console.routes.return_value = [set(routes)]

        configure(before)
        known = found._survey_routes(self.POOLER)
        configure(after)
        return found._leads_on(self.POOLER, holds.__eq__, known)

    def test_one_failed_login_does_not_excuse_a_route(self):
        routes, failures = [self.WRITES, self.READS], [Refusal("too many clients")]

        def leads(route):
            if route == self.WRITES and failures:
                raise failures.pop()
            return True

        self.assertFalse(self.resumes(routes, routes, self.READS, leads))

    def test_it_does_not_stand_in_for_the_route_for_writes(self):
        routes = [self.WRITES, self.READS]
        self.assertFalse(self.resumes(routes, routes, self.READS))
        self.assertTrue(self.resumes(routes, routes, self.WRITES))

    def test_a_callback_may_swap_the_two(self):
        former, new = Route("198.51.100.1", "6000", False), Route("198.51.100.2", "6000", False)
        self.assertTrue(self.resumes([former, new], [new, former], new))

    def test_a_members_own_address_is_not_awaited(self):
        routes = [Route("192.0.2.1", "5432", False), Route("192.0.2.2", "5432", False)]
        self.assertTrue(self.resumes(routes, routes, routes[1]))

    def test_it_is_not_awaited_for_having_reached_the_leader_once(self):
        routes, turns = [self.WRITES, self.READS], itertools.cycle([True, False, False])

        def leads(route):
            return route == self.WRITES or next(turns)

        self.assertTrue(self.resumes(routes, routes, self.WRITES, leads))


class LostPgBouncer(unittest.TestCase):
    def test_the_others_are_resumed_once_for_each_pause(self):
        """A new run, or a person, may pause them while the watchers still try the lost one."""
        running, lost = mock.Mock(), mock.Mock(**{"resume.side_effect": Refusal("no answer")})
        pausing = pools.Pausing(None, 'a leader {"name": "a"}')
        pausing._poolers = [running, lost]
        running.descriptors = lost.descriptors = []
        with (
            mock.patch.object(watcher, "start") as start,
            mock.patch.object(routing, "Console", lambda pooler, _: pooler),
            mock.patch.object(pools, "Console", lambda pooler, _: pooler),
        ):
            pausing.watch_pools("run", "60")
        resume = start.call_args.args[2]
        with mock.patch.object(pools, "WATCHER_GRACE", 0):
            for pause in ("first", "first", "second"):
                self.assertRaisesRegex(Refusal, "may still be PAUSED", resume, pause)
        self.assertEqual(running.resume.call_count, 2)
        self.assertGreaterEqual(lost.resume.call_count, 3)
