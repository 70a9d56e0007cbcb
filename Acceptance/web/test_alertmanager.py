"""Debian's Alertmanager, with the guide's configuration, starts one run for each outage."""

import json
import re
from datetime import datetime, timezone

import yaml
from served import ROOT, Client, eventually, free_port, is_listening
from test_alerts import AlertedTest


class Alertmanager(AlertedTest):
    def start_alertmanager(self):
        guide = (ROOT / "docs/guide/alerts.md").read_text()
        text = re.search(r"```yaml\n(.*?)```", guide, re.DOTALL)[1]
        text = text.replace("http://127.0.0.1:7171", self.place.url)
        config = yaml.safe_load(text.replace("/etc/prometheus", str(self.place.directory)))
        config["route"].update(group_wait="0s", group_interval="200ms", repeat_interval="200ms")
        (self.place.directory / "alertmanager.yml").write_text(yaml.safe_dump(config))
        port = free_port()
        self.place.spawn(
            "prometheus-alertmanager",
            "--config.file=alertmanager.yml",
            "--storage.path=alerts",
            "--log.level=error",
            "--cluster.listen-address=",
            f"--web.listen-address=127.0.0.1:{port}",
        )
        eventually(lambda: is_listening(port))
        self.alertmanager = Client(f"http://127.0.0.1:{port}")

    def alert(self, instance, name="PatroniHasNoLeader", **fields):
        labels = {"alertname": name, "instance": instance, "mountpoint": "/var"}
        alert = {"labels": labels, **fields}
        headers = {"Content-Type": "application/json"}
        response = self.alertmanager.send("POST", "/api/v2/alerts", json.dumps([alert]), headers)
        self.assertEqual(response.status, 200)

    def metric(self, name):
        metrics = self.alertmanager.send("GET", "/metrics").text
        return int(re.search(rf'alertmanager_{name}{{integration="webhook"}} (\d+)', metrics)[1])

    def wait_for_repeats(self):
        goal = self.metric("notification_requests_total") + 4
        eventually(lambda: self.metric("notification_requests_total") >= goal)

    def test_one_run_however_often_the_alert_is_repeated(self):
        place = self.place
        place.write("patroni/diagnose", "step look { check `true` }")
        place.serve()
        token = place.reprise("invite", "alertmanager", "--runbook=patroni/diagnose", "--token")
        (place.directory / "reprise-token").write_text(token)
        self.start_alertmanager()

        self.alert("pg1")
        self.wait_for_repeats()
        self.alert("pg1")
        self.alert("pg2")
        self.wait_for_repeats()
        self.assertEqual([run["by"].split("@")[0] for run in place.runs()], ["alertmanager"])

        for instance in ("pg2", "pg1"):
            self.alert(instance, endsAt=datetime.now(timezone.utc).isoformat())
        eventually(lambda: self.alertmanager.send("GET", "/api/v2/alerts").text.strip() == "[]")
        self.assertEqual(len(place.runs()), 1)
        self.alert("pg1")
        self.wait_for_repeats()
        self.assertEqual(len(place.runs()), 2)
        self.assertEqual(self.metric("notification_requests_failed_total"), 0)

    def test_a_later_alert_about_another_host_gets_its_own_run(self):
        self.serve()
        (self.place.directory / "reprise-token").write_text(self.sender.token)
        self.start_alertmanager()
        expected = []
        for host in ("web-2", "web-3"):
            self.alert(f"{host}:9100", "DiskFull")
            expected.append(f"{host} /var 7")
            eventually(lambda: len(self.place.runs()) >= len(expected))
            self.wait_for_repeats()
            self.assertEqual(self.cleaned(), expected)
