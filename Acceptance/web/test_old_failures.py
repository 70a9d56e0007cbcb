"""Retention closes the failures that have left nothing to decide, once a later run has overcome them."""

import json

from configured import ConfiguredTest
from peers import Host
from served import eventually

LOGIN = ("--identity=key", "--known-hosts=known")
WELL = "`test ! -e ~/trouble`"
DUMP = "`test ! -e ~/trouble && echo $db`"


class OldFailures(ConfiguredTest):
    def run_it(self, *words, status=0):
        said = self.place.reprise("run", *words, *LOGIN, "--json", status=status)
        return json.loads(said.splitlines()[0])["run"]

    def test_only_those_leave_whose_work_is_done(self):
        place = self.place
        place.environment["HOME"] = str(place.directory)
        host = Host(place, "a")
        # A second name for the same machine.
        inventory = place.runbooks / "hosts.ini"
        inventory.write_text(inventory.read_text() + "b" + inventory.read_text()[1:])
        hosts = 'inventory "hosts.ini" hosts all where name != "" input db = "app"\n'
        place.write("look", f"step look {{ check {WELL} }}")
        place.write("dump", hosts + f'step dump on all {{ run {DUMP} no rollback "harmless" }}')
        place.write("edit", f"step edit {{ run `:` rollback `:` }} step look {{ check {WELL} }}")
        (place.directory / "trouble").touch()
        overcome = {self.run_it("look", status=1), self.run_it("dump", "--limit=a", status=1)}
        host.signal(9)
        overcome.add(self.run_it("dump", "--limit=a", "--reconnect-for=1ms", status=69))
        unreached = self.run_it("dump", "--limit=b", "--reconnect-for=1ms", status=69)
        host.start()
        place.write("asks", 'step go { confirm "Go?" }')
        cancelled = self.run_it("asks", status=75)
        place.reprise("cancel", cancelled)
        overcome.add(cancelled)
        open_ones = {
            self.run_it("dump", status=1),
            self.run_it("dump", "--limit=a", "--input=db=other", status=1),
            self.run_it("edit", status=1),
            self.run_it("look", "--environment=prod", status=1),
        }
        (place.directory / "trouble").unlink()
        latest = {self.run_it("look"), self.run_it("dump", "--limit=a"), self.run_it("edit")}
        latest.add(self.run_it("asks", "--yes"))
        self.serve("--retain=1s", "--archive-to=archive", *LOGIN)
        eventually(lambda: not overcome & {run["run"] for run in place.runs()})
        left = {run["run"]: run["state"] for run in place.runs()}
        expected = dict.fromkeys(open_ones, "failed") | dict.fromkeys(latest, "succeeded")
        self.assertEqual(left, expected | {unreached: "stopped"})
