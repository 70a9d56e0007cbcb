"""`--limit` selects what Ansible selects."""

import json
import subprocess

from peers import Host
from served import ServedTest

INVENTORY = """
loose.example.com
[webservers]
web3.example.com
web1.example.com
web2.example.org
192.0.2.7
[dbservers]
db1.example.com
db2.example.org
2001:db8::1
[staging]
web1.example.com
web2.example.org
db1.example.com
[phoenix]
web2.example.org
[empty]
[all_servers:children]
dbservers
webservers
"""
# The forms of "Patterns: targeting hosts and groups" in Ansible's documentation.
PATTERNS = r"""all * db1.example.com db1.example.com:web1.example.com db1.example.com,web1.example.com webservers
    webservers:dbservers webservers:!phoenix webservers:&staging webservers:dbservers:&staging:!phoenix
    !phoenix:&staging:webservers 192.0.* *.example.com *.com web*.com:dbservers webservers[0] webservers[-1]
    webservers[0:2] webservers[1:] all_servers[2:3] ~(web|db).*\.example\.com ~db\d|.*org$ ~[\d.]+$ all:!db1.example.com
    !webservers &staging web?.* web[12].* web[!1].* web*[1] ungrouped 2001:db8::1,phoenix all:!empty @retry""".split()
ASK_ANSIBLE = """
import json, sys
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
inventory = InventoryManager(DataLoader(), ["all.ini"])
for pattern in sys.argv[1:]:
    inventory.subset(pattern)
    print(json.dumps([host.name for host in inventory.get_hosts("all")]))
"""


class HostPatterns(ServedTest):
    """`reprise hosts` and Ansible's inventory contact no host."""

    def output(self, *command):
        return subprocess.run(
            command,
            cwd=self.place.directory,
            env=self.place.environment,
            input="",
            capture_output=True,
            text=True,
            check=True,
        ).stdout

    def listing(self, group="all"):
        (self.place.directory / "all.ini").write_text(INVENTORY)
        (self.place.directory / "retry").write_text("db1.example.com\n192.0.2.7\n")
        (self.place.runbooks / "all.json").write_text(
            self.output("ansible-inventory", "-iall.ini", "--list")
        )
        self.place.write(
            "r",
            f'inventory "all.json" hosts g where "{group}" in groups step s on g {{ check `:` }}',
        )

    def selected(self, pattern):
        group = json.loads(self.place.reprise("hosts", "r", "--json", "--limit", pattern))
        return [host["name"] for host in group["hosts"]]

    def test_the_documented_patterns_select_the_same_hosts(self):
        self.listing()
        answers = self.output("/usr/bin/python3", "-c", ASK_ANSIBLE, *PATTERNS).splitlines()
        expected = dict(zip(PATTERNS, map(json.loads, answers), strict=True))
        self.assertEqual({pattern: self.selected(pattern) for pattern in PATTERNS}, expected)

    def test_hosts_outside_the_runbook_can_be_excluded_and_counted(self):
        self.listing("staging")
        (self.place.runbooks / "site.runbook").write_text('hosts spare is "web1.example.com"\n')
        self.assertEqual(self.selected("webservers[1],!db2.example.org"), ["web1.example.com"])
        self.assertEqual(self.selected("web*:!spare"), ["web2.example.org"])

    def test_a_pattern_that_matches_nothing_is_an_error(self):
        self.listing()
        for pattern in (
            "mail*",
            "all:!phenix",
            "phoenix:&dbservers",
            "phoenix[1]",
            "phoenix[-2]",
            "empty",
            "!",
            " ",
            ":",
            "~(",
            "~",
            "@/dev/null",
        ):
            self.place.reprise("hosts", "r", "--limit", pattern, status=64)

    def test_a_killed_run_keeps_its_hosts_and_a_guest_reads_no_file(self):
        place = self.place
        for name in ("web-1", "web-2", "web-3"):
            Host(place, name)
        code = 'echo "$host" >>log; until test -e go; do sleep 0.1; done'
        place.write(
            "r",
            f'inventory "hosts.ini" hosts g where name != "" rolling g by 1 {{ step s on g {{ run `{code}` rollback `:` timeout 2m }} }}',
        )
        log = place.directory / "log"
        place.kill_when(
            log.exists, "run", "r", "--limit=!web-2", "--identity=key", "--known-hosts=known"
        )
        (place.directory / "go").touch()
        place.reprise("resume", "r", "--limit=web-*:!*3", status=75)
        place.reprise("resume", "r")
        self.assertEqual(log.read_text().split(), ["web-1", "web-3"])
        place.serve()
        refusal = place.invite("ada").api("/plans", {"runbook": "r", "limit": f"g,@{log}"}, 409)
        self.assertIn("does not read", refusal["message"])

    def test_a_pattern_does_not_move_to_other_hosts_later(self):
        place, log = self.place, self.place.directory / "log"

        def inventory(names):
            """A capital letter is a frozen host."""
            (place.runbooks / "h.csv").write_text(
                "name,reprise_connection,groups\n"
                + "".join(f"{name.lower()},local,{'frozen' * name.isupper()}\n" for name in names)
            )

        place.write(
            "r",
            f'inventory "h.csv" hosts g where name != "" step w {{ check `test -e {log}` }} step s on g {{ run `echo $host >>{log}` rollback `:` }}',
        )
        for pattern, first, later in (
            ("g[0]", "ab", "cab"),
            ("!b", "ab", "a"),
            ("!frozen", "abC", "aBC"),
        ):
            inventory(first)
            place.reprise("run", "r", "--limit", pattern, status=1)
            place.reprise("resume", "r", "--limit=g[0]", status=64)
            inventory(later)
            log.touch()
            place.reprise("resume", "r", "--adopt", "--yes")
            self.assertEqual(log.read_text(), "a\n")
            log.unlink()

    def test_the_options_of_ansible_get_a_hint(self):
        said = self.place.reprise("run", "r", "-i", "prod.ini", "-e", "v=1", "--tags=a", status=64)
        self.assertIn("reprise run r --inventory prod.ini --input v=1 --only=a", said)
