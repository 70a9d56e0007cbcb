"""Later runs and freezes tell containers apart by their daemon, not by their name."""

from configured import FROZEN
from places import QUESTION, TwoDaemonsTest

PUT = 'input v = "1" step put on boxes { write "/srv/version" { content "$v" } }'


class Namesakes(TwoDaemonsTest):
    def setUp(self):
        super().setUp()
        self.place.write("r", QUESTION + PUT)

    def run_in(self, engine, *words, status=0):
        self.place.environment["DOCKER_HOST"] = engine.socket
        self.reprise("run", "r", *words, status=status)

    def test_only_a_run_in_the_same_daemon_is_later_work(self):
        self.run_in(self.staging, status=75)
        self.run_in(self.prod, status=75)
        in_prod, in_staging = (run["run"] for run in self.place.runs())
        self.run_in(self.prod, "--yes", "--input=v=2")
        self.reprise("resume", in_staging, "--approve=q")
        self.reprise("resume", in_prod, "--approve=q", status=75)
        self.assertEqual(self.staging.sh(self.name, "cat /srv/version").strip(), "1")
        self.assertEqual(self.prod.sh(self.name, "cat /srv/version").strip(), "2")

    def test_a_freeze_holds_however_the_daemon_was_chosen(self):
        self.inventory("docker", ansible_docker_extra_args="-H " + self.prod.socket)
        (self.place.runbooks / "h.tsv").rename(self.place.directory / "prod.tsv")
        self.inventory("docker")
        file = self.place.directory / "reprise.conf"
        file.write_text(f"[environment prod]\ninventory = prod.tsv\ntime-zone = UTC\n{FROZEN}\n")
        self.place.environment["REPRISE_CONFIG"] = str(file)
        self.run_in(self.prod, "--yes", status=76)
        self.run_in(self.staging, "--yes")
        self.assert_staging_has("version\n")
