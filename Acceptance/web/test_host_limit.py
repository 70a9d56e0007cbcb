"""A guest's host limit does not get around a named approver."""

from served import ServedTest, free_port


class HostLimit(ServedTest):
    def setUp(self):
        super().setUp()
        place = self.place
        closed = f"ansible_host=127.0.0.1 ansible_port={free_port()}"
        (place.runbooks / "hosts.ini").write_text(f"web-1 {closed}\ndb-1 {closed}\n")
        place.write(
            "purge",
            """inventory "hosts.ini"
            hosts web is "web-1"
            hosts db is "db-1"
            step go on db { confirm "May $host take the load?" by "dba" }
            step purge { run `touch purged` point of no return "the cache is gone" }
            step look on web when false { check `true` }""",
        )
        place.serve()
        self.purged = place.runbooks / "purged"
        self.request = {"runbook": "purge", "limit": "web-1"}

    def test_it_is_refused_without_the_role_force(self):
        desk = self.place.invite("desk", "--role=start,approve,operate")
        for route in ("/plans", "/runs"):
            refusal = desk.api(route, self.request, 409)
            self.assertIn("`purge` could run without the approval of `go`", refusal["message"])
        page = desk.submit("/start/purge", do="run", limit="web-1")
        self.assertIn("without the approval", page.text)
        self.assertEqual(self.place.runs(), [])
        self.assertFalse(self.purged.exists())

    def test_the_role_force_may_override_it_by_name(self):
        lead = self.place.invite("lead", "--role=start,force")
        self.assertIn("skipped-guard", lead.api("/runs", self.request, 409)["message"])
        self.assertIn(
            'name="override-skipped-guard"',
            lead.submit("/start/purge", do="plan", limit="web-1").text,
        )
        self.assertFalse(self.purged.exists())
        request = {**self.request, "override": ["skipped-guard"]}
        run = lead.wait(lead.api("/runs", request, 201), "succeeded")
        self.assertEqual(run["skippedByLimit"], ["go"])
        self.assertTrue(self.purged.exists())
