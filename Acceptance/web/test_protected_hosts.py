"""An environment's rules protect its hosts, whatever a run calls itself."""

import pytest
from configured import FROZEN, ConfiguredTest
from peers import Host
from served import REPRISE, eventually

LOGIN = ("--identity=key", "--known-hosts=known")
HOSTS = 'inventory "../prod.csv" hosts db where name != "" input base = "test"\n'
ACT = "step act on db { run `echo $host $base >> ~/runbooks/acted` rollback `rm ~/runbooks/acted` }"
ASK = 'step go { confirm "Go?" }\n' + ACT


class HostsTest(ConfiguredTest):
    def setUp(self):
        super().setUp()
        for name in ("prod", "staging"):
            host = Host(self.place, f"{name}-1")
            rows = f"name,address,port\n{host.name},127.0.0.1,{host.port}\n"
            (self.place.directory / f"{name}.csv").write_text(rows)
        self.place.write("work", HOSTS + ACT)
        self.rules()

    def rules(self, prod="", staging="inventory = staging.csv", rest=""):
        login = "[serve]\nidentity = key\nknown-hosts = known\n"
        self.configure(f"inventory = prod.csv\ninput = base=live\n{prod}", staging, login + rest)

    def plain(self, *words, status=0):
        is_given = any(word.startswith("--input=base=") for word in words)
        if not is_given and "input base" in (self.place.runbooks / "work.runbook").read_text():
            words += ("--input=base=test",)
        return self.place.reprise("run", "work", *LOGIN, *words, status=status, warnings=True)


class ProtectedHosts(HostsTest):
    def test_a_forgotten_environment_passes_no_freeze(self):
        place = self.place
        self.rules(FROZEN)
        self.assertIn("prod-1 is a host of prod", self.plain(status=76))
        alias = (place.directory / "prod.csv").read_text().replace("prod-1", "alias")
        (place.directory / "other.csv").write_text(alias)
        self.plain("--inventory=other.csv", status=76)
        self.assertIn("frozen", place.reprise("plan", "work", *LOGIN, warnings=True))
        self.assertEqual(self.acted(), [])
        self.plain("--inventory=staging.csv")
        self.assertIn("add --environment prod", self.plain("--override=freeze"))
        place.reprise("rollback", "work@")
        place.write("work", HOSTS + "step look on db { check `test $base` }")
        self.assertNotIn("warning", self.plain())

    def test_a_forgotten_environment_brings_no_default_to_its_hosts(self):
        said = self.place.reprise("run", "work", *LOGIN, status=64)
        self.assertIn("add --environment prod", said)
        self.assertEqual(self.acted(), [])
        self.place.reprise("run", "work", *LOGIN, "--input=base=test")
        self.place.write("work", HOSTS.replace('"test"', '"live"') + ACT)
        self.place.reprise("run", "work", *LOGIN)
        self.assertEqual(self.acted(), ["prod-1 test", "prod-1 live"])

    def test_a_forgotten_environment_brings_no_other_secret_to_its_hosts(self):
        for name in ("live", "test"):
            (self.place.directory / name).write_text(f"{name}-password")
            (self.place.directory / name).chmod(0o600)
        self.rules("secret = token from file live")
        for name, status in (("test", 64), ("live", 0)):
            secret = f'secret token from file "../{name}" step use {{ check `test "$token"` }}'
            self.place.write("work", f"{HOSTS}{secret}\n{ACT}")
            self.plain(status=status)
        self.assertEqual(self.acted(), ["prod-1 test"])

    def test_a_correction_brings_no_default_to_its_hosts(self):
        self.place.write("work", HOSTS + ASK)
        self.place.reprise("run", "work", *LOGIN, "--inventory=staging.csv", status=75)
        adopt = ("resume", "work", "--adopt", "--inventory=prod.csv", "--yes")
        self.assertIn("a new run with --environment prod", self.place.reprise(*adopt, status=64))

    def test_an_input_that_a_correction_adds_has_no_default_for_its_hosts(self):
        self.place.write(
            "work", HOSTS.replace('input base = "test"', "") + ASK.replace("$base", "")
        )
        self.plain(status=75)
        self.place.write("work", HOSTS + ASK)
        self.place.reprise("resume", "work", "--adopt", "--yes", status=64)

    def test_an_inventory_that_only_ansible_reads(self):
        self.configure(f"inventory = runbooks/hosts.ini\n{FROZEN}", "inventory = staging.csv")
        self.assertIn("prod-1 is a host of prod", self.plain(status=76))

    def test_exec(self):
        self.rules(FROZEN)
        command = ("all", "echo $host $reprise_environment >> ~/runbooks/acted")
        self.place.reprise("exec", "--inventory=prod.csv", *LOGIN, *command, status=76)
        self.place.reprise("exec", "--environment=prod", *command, status=76)
        self.place.reprise("exec", "--environment=prod", "--inventory=x", *command, status=64)
        self.place.reprise("exec", "--environment=staging", *command)
        self.place.reprise("exec", "--environment=prod", "--override=freeze", *command)
        self.assertEqual(self.acted(), ["staging-1 staging", "prod-1 prod"])
        self.place.reprise("exec", "--environment=staging", "all", "false", status=1)
        run = self.place.runs()[0]["run"]
        self.place.reprise("close", run)
        self.assertIn("--environment staging", self.place.reprise("resume", run, status=64))

    def test_a_slip_in_the_configuration_opens_nothing(self):
        self.rules(FROZEN, staging="")
        self.run_in("staging", "work", status=76)
        self.configure(f"offer = work\n{FROZEN}", "inventory = staging.csv")
        self.plain(status=76)
        self.plain("--inventory=prod.csv", status=76)
        self.plain("--inventory=staging.csv")
        self.assertEqual(self.acted(), ["staging-1 test"])

    def test_an_unreadable_inventory_opens_nothing_in_a_new_state(self):
        self.place.write("work", HOSTS + ASK)
        self.configure("inventory = typo.csv", "inventory = staging.csv")
        self.plain(status=75)
        self.configure(f"inventory = typo.csv\n{FROZEN}", "inventory = staging.csv")
        self.assertIn("typo.csv", self.plain("--yes", "--state=new", status=76))
        self.plain("--yes", status=76)
        self.place.reprise("resume", "work", "--yes", status=76)
        self.assertEqual(self.acted(), [])
        self.plain("--yes", "--environment=staging")
        self.plain("--yes", "--override=freeze")

    def test_without_an_inventory_it_has_the_hosts_of_its_runs(self):
        place = self.place
        self.run_in("prod", "work")
        place.write("other", HOSTS.replace("prod.csv", "staging.csv") + ASK)
        for line, lack in (("", "no `inventory`"), ("inventory = typo.csv", "can't be read")):
            self.configure(f"{line}\n{FROZEN}", "inventory = staging.csv")
            self.assertIn(lack, place.reprise("run", "other", *LOGIN, status=75))
            self.assertIn(lack, place.reprise("resume", "other", "--yes", warnings=True))
            self.assertIn("prod-1 is a host of prod", self.plain(status=76))
            place.reprise("exec", "--inventory=prod.csv", *LOGIN, "all", "true", status=76)
        self.assertEqual(self.acted(), ["prod-1 live", "staging-1 test", "staging-1 test"])

    def test_shared_hosts_with_other_values_are_named(self):
        self.rules(FROZEN, staging="inventory = prod.csv")
        self.assertIn("prod-1 is a host of prod too", self.plain("--environment=staging"))
        self.rules(FROZEN, staging="inventory = prod.csv\ninput = base=live")
        self.assertNotIn("warning", self.plain("--environment=staging"))

    def test_so_are_values_that_only_the_stranger_sets(self):
        self.configure("inventory = prod.csv", "inventory = prod.csv\ninput = base=scratch")
        self.assertIn("prod-1 is a host of prod too", self.plain("--environment=staging"))

    def test_a_freeze_lets_a_run_read_its_hosts(self):
        self.rules(FROZEN)
        prod, staging = (self.place.directory / f"{name}.csv" for name in ("prod", "staging"))
        both = prod.read_text() + staging.read_text().split("\n", 1)[1]
        (self.place.directory / "both.csv").write_text(both)
        head = 'inventory "../both.csv" hosts source is "prod-1" hosts db is "staging-1"\n'
        self.place.write(
            "work", head + "step look on source { output base from `echo copy` }" + ACT
        )
        self.plain()
        self.assertEqual(self.acted(), ["staging-1 copy"])

    def test_a_later_run_under_another_limit_holds_up_no_resume(self):
        prod, staging = (self.place.directory / f"{name}.csv" for name in ("prod", "staging"))
        prod.write_text(prod.read_text() + staging.read_text().split("\n", 1)[1])
        gate = 'lock "db" step gate on db { check `test $host != prod-1 || test -e ~/fixed` }'
        self.place.write("work", HOSTS + gate + ACT)
        self.run_in("prod", "work", "--limit=prod-1", status=1)
        failed = self.place.runs()[0]["run"]
        self.run_in("prod", "work", "--limit=staging-1")
        self.place.reprise("resume", failed, status=1)
        (self.place.directory / "fixed").touch()
        self.run_in("prod", "work", "--limit=prod-1")
        self.place.reprise("resume", failed, status=75)

    def test_an_adoption_names_the_hosts_of_an_environment(self):
        self.place.write("work", HOSTS + ASK)
        self.plain("--inventory=staging.csv", status=75)
        adopt = ("resume", "work", "--adopt", "--inventory=prod.csv")
        self.assertIn("prod-1 is a host of prod", self.place.reprise(*adopt, status=75))
        self.rules(FROZEN)
        self.place.reprise(*adopt, "--yes", status=76)

    def test_locks_hold_in_both_directions(self):
        self.place.write("work", HOSTS + 'lock "db"\n' + ASK)
        self.run_in("prod", "work", status=75)
        self.assertIn('"db@prod" is held', self.plain(status=76))
        self.place.reprise("cancel", "work@prod")
        self.plain(status=75)
        self.place.reprise("resume", "work@", status=75)
        self.run_in("prod", "work", status=76)
        self.run_in("staging", "work", status=75)

    def test_later_work_on_the_same_hosts_counts_under_any_name(self):
        place = self.place
        place.write("work", HOSTS + 'lock "db"\n' + ACT + "step ok { check `test $base = test` }")
        self.run_in("prod", "work", status=1)
        self.run_in("staging", "work")
        place.reprise("resume", "work@prod", status=1)
        self.plain()
        place.reprise("resume", "work@prod", status=75)
        self.file.write_text(self.file.read_text().replace("environment prod", "environment live"))
        self.run_in("live", "work", "--input=base=test")
        self.assertIn("work@live", place.reprise("rollback", "work@prod", status=75))

    def test_a_lock_outlasts_the_name_of_its_environment(self):
        self.place.write("work", HOSTS + 'lock "db"\n' + ASK)
        self.run_in("prod", "work", status=75)
        self.file.write_text(self.file.read_text().replace("environment prod", "environment live"))
        self.assertIn('"db@prod" is held', self.run_in("live", "work", "--yes", status=76))
        self.run_in("staging", "work", "--yes")
        self.place.reprise("cancel", "work@prod")
        self.run_in("live", "work", "--yes")


class StoredRuns(HostsTest):
    def test_a_later_owner_finds_the_rules(self):
        place = self.place
        place.write("work", HOSTS + ASK)
        self.plain(status=75)
        self.plain("--queue")
        queued, stopped = (run["run"] for run in place.runs())
        self.rules(FROZEN)
        del place.environment["REPRISE_CONFIG"]
        if self.database:
            place.environment["REPRISE_STATE"] = self.database
        place.reprise("resume", stopped, "--yes", status=76)
        place.spawn(REPRISE, "standby")
        eventually(lambda: "frozen" in place.reprise("show", queued, status=None))
        self.assertEqual(self.acted(), [])
        place.reprise("resume", stopped, "--yes", "--override=freeze")


@pytest.mark.usefixtures("postgres")
class SharedStoredRuns(StoredRuns):
    pass
