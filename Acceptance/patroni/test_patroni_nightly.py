"""The guide's nightly verification, by the packaged service under a lab host's systemd."""

import json
import re
import shutil
import subprocess
import time

import pytest
from lab_cluster import LAB, ROOT, eventually, run
from procedures.verify_backup import Procedure

pytestmark = pytest.mark.soak

HOME = "/var/lib/reprise"
CHAT = """
import http.server
class Chat(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/root/chat", "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\\n")
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 8900), Chat).serve_forever()
"""


class Service:
    """Each environment has one member of the cluster, and the service runs on the third."""

    def __init__(self, cluster, directory):
        self.cluster = cluster
        # It is about noon there, so the guide's own times are not due, and no hour is repeated.
        self.zone = f"Etc/GMT{time.gmtime().tm_hour - 12:+}"
        program = shutil.copy(cluster.program, directory)
        run(ROOT / ".ci/add-runbooks", program, ROOT / "runbooks")
        run(ROOT / ".ci/release/package", program, directory / "package")
        with next(directory.glob("package/*.deb")).open() as package:
            install = "cat >/root/r.deb && dpkg -i /root/r.deb"
            subprocess.run([LAB, "exec", "pg3", "sh", "-c", install], stdin=package, check=True)
        files = {
            ".ssh/id_ed25519": (cluster.directory / "key").read_text(),
            ".ssh/known_hosts": (cluster.directory / "known_hosts").read_text(),
            "prod-eu.txt": "admin@pg1\n",
            "staging.txt": "admin@pg2\n",
            "chat-address": "http://127.0.0.1:8900/\n",
        }
        for name, text in files.items():
            self.shell(f"runuser -l reprise -c 'umask 77; mkdir -p .ssh; cat >{name}'", input=text)
        self.shell(
            "cat >/root/chat.py; : >/root/chat; systemd-run python3 /root/chat.py", input=CHAT
        )
        self.shell("systemctl enable --now reprise-serve reprise-standby")
        for page in ("environments", "schedules"):
            text = re.search(
                r"```ini\n(.*?)```", (ROOT / f"docs/guide/{page}.md").read_text(), re.S
            )[1]
            text = re.sub(r"time-zone = .*", f"time-zone = {self.zone}", text)
            self.shell("cat >>/etc/reprise/reprise.conf", input=text)
        assert "2 environments and 2 schedules" in self.shell(
            "runuser -l reprise -c 'reprise doctor'"
        )

    def shell(self, code, **options):
        return self.cluster.on("pg3", "sh", "-ec", code, **options)

    def night_falls(self, more=""):
        """Moves both schedules to a minute that is about to begin, and returns its time."""
        due = (int(time.time()) + 75) // 60 * 60
        cron = self.shell(f"TZ={self.zone} date -d @{due} '+%M %H * * *'")
        self.shell(f"sed -i 's/^cron = .*/cron = {cron}{more}/' /etc/reprise/reprise.conf")
        seen = f"cat {HOME}/state/reprise.sqlite* | grep -aoE 'verify-[a-z-]+ settled {cron[:5]}' | sort -u"
        eventually(lambda: len(self.shell(seen).splitlines()) == 2)
        return due

    def hears(self, event, words):
        """Exactly one such message from each environment."""

        def found():
            messages = {
                m["id"]: m for m in map(json.loads, self.shell("cat /root/chat").splitlines())
            }
            names = [
                m["environment"]
                for m in messages.values()
                if m["event"] == event and words in m["text"]
            ]
            assert sorted(names) == ["prod-eu", "staging"], messages
            return True

        eventually(found)


def test_a_good_a_failed_and_a_missed_night(cluster, tmp_path):
    backup = Procedure(cluster)
    with cluster.running(backup.lab):
        backup.prepare()
        service = Service(cluster, tmp_path)
        service.night_falls()
        service.hears("begins", "patroni/verify-backup@")
        service.shell("systemctl restart reprise-serve reprise-standby")
        assert '"ends"' not in service.shell("cat /root/chat")
        service.hears("ends", "restores, on pg")

        with backup.spoiled(f"*/{backup.segments[1]}-*", 'rm "$0"'):
            service.night_falls()
            service.hears("fails", "failed after")

        due = service.night_falls(r"\ngrace = 1m")
        service.shell("systemctl stop reprise-serve")
        eventually(lambda: time.time() > due + 60)
        service.shell("systemctl start reprise-serve")
        service.hears("fails", "start missed")
        runs = service.shell("runuser -l reprise -c 'reprise runs --json'").splitlines()
        assert [json.loads(line)["state"] for line in runs] == ["failed"] * 2 + ["succeeded"] * 2
        backup.verify_despite(None)
