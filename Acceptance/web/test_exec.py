"""`reprise exec` on real sshd. All hosts share one home."""

import signal

from peers import Host
from served import ServedTest

LOGIN = ("--identity=key", "--known-hosts=known")


class Exec(ServedTest):
    def setUp(self):
        super().setUp()
        self.hosts = [Host(self.place, f"web-{n}") for n in (1, 2, 3)]
        rows = "".join(f"{host.name},127.0.0.1,{host.port},web\n" for host in self.hosts)
        (self.place.runbooks / "h.csv").write_text("name,address,port,role\n" + rows)
        (self.place.runbooks / "site.runbook").write_text(
            'inventory "h.csv" hosts web where role == "web"\n'
        )
        self.log = self.place.directory / "log"

    def exec(self, *words, status=0):
        return self.place.reprise("exec", *LOGIN, *words, status=status)

    def test_hosts_with_the_same_output_are_folded(self):
        said = self.exec("web", 'echo "$host_role"; test $host != web-2', status=1)
        self.assertIn("── web-1, web-3 (2 hosts)\n   web\n── web-2: exit status 1\n   web\n", said)
        said = self.exec("web", "seq 20000; echo $host | tr 3 1")
        self.assertIn("── web-1, web-3 (2 hosts)", said)
        self.assertEqual(said.count("incomplete"), 2)

    def test_arguments_stay_arguments(self):
        word = 'a  "b" $c `d`\n```\n\' \\ \x1b[2J'
        said = self.exec("web[0]", "--", "sh", "-c", 'printf %s "$0" | tee log', word, "--")
        self.assertEqual(self.log.read_text(), word)
        self.assertNotIn("\x1b", said)

    def test_a_kill_repeats_nothing(self):
        code = "echo $host >>log; until test -e go; do sleep 0.1; done; echo finished"
        self.place.kill_when(self.log.exists, "exec", *LOGIN, "web", "--by=1", "--timeout=2m", code)
        self.assertEqual(self.log.read_text(), "web-1\n")
        (self.place.directory / "go").touch()
        self.assertIn("(3 hosts)\n   finished", self.place.reprise("resume"))
        self.assertEqual(self.log.read_text().split(), ["web-1", "web-2", "web-3"])

    def test_a_failure_stops_later_batches_and_a_dead_host_stops_nobody(self):
        self.exec("web", "--by=1", "echo $host >>log; false", status=1)
        self.assertEqual(self.log.read_text(), "web-1\n")
        self.hosts[0].signal(signal.SIGKILL)
        said = self.exec("web", "--reconnect-for=1s", "echo up", status=1)
        self.assertIn("web-2, web-3 (2 hosts)\n   up", said)

    def test_a_misspelt_variable_is_not_empty(self):
        said = self.exec("web-1", "touch log$host_rol", status=1)
        self.assertRegex(said, r"Ran +touch log")
        self.assertFalse(self.log.exists())
        self.assertIn("has no rollback", self.place.reprise("rollback", "exec", status=64))

    def test_it_becomes_a_runbook(self):
        with (self.place.runbooks / "site.runbook").open("a") as site:
            site.write(f'lock "{self.place.directory.name}" on web\n')
        self.exec("web:!web-2", "--by=1", 'echo "$host" >>log')
        self.place.reprise("new", "again", "--from-run=exec")
        self.place.reprise("run", "again", *LOGIN)
        self.assertEqual(self.log.read_text().split(), ["web-1", "web-3"] * 2)
        self.assertIn("rolling chosen by 1", (self.place.runbooks / "again.runbook").read_text())

    def test_a_mistake_starts_nothing(self):
        for words in (
            ["", "id"],
            ["wbe", "id"],
            ["web", " "],
            ["web", "--by=0", "id"],
            ["web", "ls", "-l"],
            ["web", "ls", "/", "--verbose"],
            ["web", "ls", "--json"],
            ["web", "ls", "--", "x"],
            ["web", "ls", "--verbose", "/"],
        ):
            self.exec(*words, status=64)
        self.assertEqual(self.place.runs(), [])

    def test_guests_can_neither_start_nor_repeat_it(self):
        self.exec("web-1", "echo once >>log; false", status=1)
        self.place.serve()
        ada = self.place.invite("ada")
        for name in ("exec", "(exec)"):
            ada.api("/runs", {"runbook": name, "inputs": {"exec_command": "id"}}, 404)
        ada.decide(ada.wait(self.place.runs()[0], "failed"), "resume", 403)
        self.assertIn(
            "no runbook",
            self.place.reprise("resume", "--adopt", "--input=exec_command=id", status=64),
        )
        self.assertEqual(self.log.read_text(), "once\n")
