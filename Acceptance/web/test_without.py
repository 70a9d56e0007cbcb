"""A run continues without hosts through the API."""

from served import ServedTest, free_port


class Without(ServedTest):
    def setUp(self):
        super().setUp()
        place = self.place
        closed = f"ansible_host=127.0.0.1 ansible_port={free_port()}"
        (place.runbooks / "hosts.ini").write_text(f"a {closed}\nb {closed}\n")
        place.write(
            "two",
            """inventory "hosts.ini"
            hosts db where name != ""
            step here { run `touch here` rollback `rm here` }
            step there on db { run `true` rollback `true` }""",
        )
        # With retries, the run may stop for one host while the other is between two tries.
        place.reprise("run", "two", "--reconnect-for=0s", status=69)
        place.serve()
        self.ada = place.invite("ada")
        self.stopped = self.ada.wait(place.runs()[0], "stopped")

    def test_a_resume_leaves_the_named_hosts_behind(self):
        offered = [one for one in self.stopped["decisions"] if one["decision"] == "resume"]
        self.assertEqual([one.get("without") for one in offered], [None, ["a"], ["b"], ["a", "b"]])
        self.assertEqual(self.stopped["leftBehind"], [])
        self.ada.decide(self.stopped, "resume", without=["b", "a"])
        run = self.ada.wait(self.stopped, "succeeded")
        self.assertEqual(run["without"], ["a", "b"])
        self.assertEqual(
            [(one["host"], one["by"].split("@")[0], one["notRun"]) for one in run["leftBehind"]],
            [("a", "ada", ["there@a"]), ("b", "ada", ["there@b"])],
        )
        # The second listing comes from the server's cache.
        for _ in range(2):
            self.assertEqual(self.ada.items("/runs")[0]["without"], ["a", "b"])

    def test_a_rollback_does_too(self):
        self.ada.decide(self.stopped, "rollback", without=["a", "b"])
        run = self.ada.wait(self.stopped, "rolledBack")
        self.assertEqual(run["without"], ["a", "b"])
        self.assertFalse((self.place.runbooks / "here").exists())

    def test_a_mistake_leaves_nothing_behind(self):
        for decision, hosts, status in (
            ("resume", ["a", "c"], 409),
            ("resume", ["db"], 409),
            ("rollback", ["a,b"], 409),
            ("resume", [], 400),
            ("resume", "a", 400),
            ("resume", ["a", 1], 400),
            ("close", ["a"], 400),
        ):
            self.ada.decide(self.stopped, decision, status, without=hosts)
        self.assertEqual(self.ada.api(f"/runs/{self.stopped['run']}"), self.stopped)
