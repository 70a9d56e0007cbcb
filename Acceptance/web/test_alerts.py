"""`[alert NAME]`: a webhook's fields choose the host and the inputs of a run."""

import json
import re

from served import ROOT, ServedTest

GUIDE = (ROOT / "docs/guide/alerts.md").read_text()
HOSTS = "name,address,reprise_connection\n" + "".join(
    f"web-{n},127.0.0.{n},local\n" for n in (1, 2, 3)
)
CLEAN = """inventory "hosts.txt"
hosts web where name != ""
input mount = "/"
input days = 30
step clean on web { run `printf '%s\\n' "$host $mount $days" >> "LOG"` no rollback "it is gone" }"""


def alert(instance, mount="/var", start="2027-01-01T10:00:00Z", status="firing"):
    labels = {"alertname": "DiskFull", "instance": instance, "mountpoint": mount}
    labels = {name: value for name, value in labels.items() if value is not None}
    return {"status": status, "startsAt": start, "labels": labels}


def delivery(*alerts):
    return {"groupKey": '{}:{alertname="DiskFull"}', "alerts": alerts}


class AlertedTest(ServedTest):
    """A server with the guide's section `[alert disk]`."""

    def serve(self, runbook=CLEAN, more="", rights=()):
        place = self.place
        self.log = place.directory / "cleaned"
        self.log.touch()
        (place.runbooks / "hosts.txt").write_text(HOSTS)
        place.write("free-disk", runbook.replace("LOG", str(self.log)))
        (place.directory / "conf").write_text(re.search(r"(?s)```ini\n(.*?)```", GUIDE)[1] + more)
        place.serve("--config=conf")
        self.sender = place.invite("monitor", "--runbook=free-disk", "--role=start", *rights)

    def deliver(self, body, status, name="disk"):
        answer = self.sender.api(f"/alerts/{name}", body, status)
        return answer.get("items", answer)

    def cleaned(self):
        for run in self.place.runs():
            self.sender.wait(run, "succeeded")
        return sorted(self.log.read_text().splitlines())


class Alerts(AlertedTest):
    def test_each_host_gets_one_run_however_often_it_is_reported(self):
        self.serve()
        [run] = self.deliver(delivery(alert("web-2:9100")), 201)
        self.assertEqual(self.cleaned(), ["web-2 /var 7"])
        self.assertIn(
            "alert disk: DiskFull (since 2027-01-01T10:00:00Z)",
            self.place.reprise("show", run["run"]),
        )
        later = alert("127.0.0.3:9100", start="2027-01-01T10:05:00Z")
        both = delivery(alert("web-2:9100"), later, alert("web-1", status="resolved"))
        self.deliver(both, 201)
        self.assertEqual(len(self.deliver(both, 200)), 2)
        self.deliver(delivery(later), 200)
        self.assertEqual(self.cleaned(), ["web-2 /var 7", "web-3 /var 7"])
        self.deliver(delivery(alert("web-2", start="2027-01-02T10:00:00Z")), 201)
        self.assertEqual(len(self.cleaned()), 3)

    def test_an_alert_never_reaches_further_than_it_says(self):
        self.serve()
        hosts = [None, "", " ", "all", "web", "*", "web-*", "!web-1", "web-1,web-2", "db-1", ["a"]]
        for one in [*map(alert, hosts), alert("web-1", None), alert("web-1", "")]:
            with self.subTest(one=one):
                self.assertEqual(self.deliver(delivery(one), 409)["error"], "invalidInput")
        self.assertEqual(self.place.runs(), [])
        # The others of its delivery still start, and their values stay text.
        self.deliver(delivery(alert("db-1"), alert("web-1", "$(id) `id` {{ 1 }} --x")), 409)
        self.assertEqual(self.cleaned(), ["web-1 $(id) `id` {{ 1 }} --x 7"])

    def test_values_pass_the_constraints_and_the_rights(self):
        limited = CLEAN.replace('mount = "/"', 'mount = "/" in ["/", "/var", "/srv"]')
        self.serve(limited, rights=["--input=mount=/var"])
        self.deliver(delivery(alert("web-1", "/srv")), 403)
        self.sender = self.place.invite("other", "--role=start")
        self.assertIn("mount", self.deliver(delivery(alert("web-1", "/etc")), 409)["message"])
        self.assertEqual(self.place.runs(), [])

    def test_the_hosts_of_a_rolling_take_turns(self):
        head, step = CLEAN.split("step clean")
        self.serve(f'{head}rolling web by 1 {{\nstep clean{step}\nstep go {{ confirm "Go?" }}\n}}')
        both = delivery(alert("web-1"), alert("web-2"))
        self.deliver(both, 429)
        [run] = self.place.runs()
        self.sender.wait(run, lambda now: now["questions"])
        self.deliver(both, 429)
        self.place.reprise("approve", run["run"], "go")
        self.assertEqual(self.cleaned(), ["web-1 /var 7"])
        self.deliver(both, 201)

    def test_a_rolling_that_has_failed_does_not_go_on_to_the_next_host(self):
        head = CLEAN.split("step clean")[0]
        self.serve(
            head + "rolling web by 1 { step look on web { check `echo $mount $days; false` } }"
        )
        [run] = self.deliver(delivery(alert("web-1")), 201)
        self.sender.wait(run, "failed")
        self.deliver(delivery(alert("web-2")), 429)
        self.place.reprise("close", run["run"], "--yes")
        self.deliver(delivery(alert("web-2")), 201)

    def test_grafana_pagerduty_and_any_other_sender(self):
        """The fields are those that Grafana and PagerDuty (webhooks v3) document."""
        section = "[alert {0}]\nrunbook = free-disk\n{1}\nhost-from = {2}\n".format
        self.serve(
            more=section(
                "grafana", "sender = grafana\ninput-from = days=values.B", "labels.host.name"
            )
            + section("pager", "sender = pagerduty", "service.summary")
            + section("own", "key-from = id", "targets.0.name")
        )
        one = {
            "status": "firing",
            "labels": {"alertname": "High disk usage", "host.name": "web-1"},
            "annotations": {"summary": "The disk is nearly full"},
            "startsAt": "2027-01-01T09:51:03.157076+02:00",
            "endsAt": "0001-01-01T00:00:00Z",
            "fingerprint": "0123456789abcdef",
            "values": {"B": 5},
        }
        grafana = {"orgId": 1, "version": "1", "state": "alerting", **delivery(one)}
        incident = {
            "id": "Q1",
            "type": "incident",
            "title": "Full",
            "service": {"summary": "web-2"},
        }
        event = {"id": "1", "event_type": "incident.triggered", "data": incident}
        own = {"id": 7, "targets": [{"name": "web-3"}]}
        for name, body in (("grafana", grafana), ("pager", {"event": event}), ("own", own)):
            self.deliver(body, 201, name)
            self.deliver(body, 200, name)
            self.deliver({}, 400, name)
        for kind in ("incident.resolved", "pagey.ping"):
            body = json.dumps({"event": {**event, "event_type": kind, "data": {"id": "Q2"}}})
            self.assertEqual(self.sender.send("POST", "/api/v1/alerts/pager", body).status, 204)
        self.assertEqual(self.cleaned(), ["web-1 / 5", "web-2 / 30", "web-3 / 30"])

    def test_a_mistake_in_the_section_is_named(self):
        for lines, words in (
            ("", "needs `sender`"),
            ("sender = nagios", "alertmanager, grafana or pagerduty"),
            ("sender = grafana\nhosts-from = a", "did you mean `host-from`"),
            ("sender = grafana\ninput = a=1\ninput-from = a=b", "set twice"),
        ):
            (self.place.directory / "conf").write_text(f"[alert a]\nrunbook = incident\n{lines}\n")
            self.assertIn(words, self.place.reprise("serve", "--config=conf", status=64))
