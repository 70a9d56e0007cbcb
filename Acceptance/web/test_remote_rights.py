"""The server holds a command line to its guest's rights, and trusts no check of the laptop."""

import json
from concurrent.futures import ThreadPoolExecutor

from remote import EXIT, Laptop, RemoteTest, command_request, frames, gate, send_command
from served import eventually

ROLES = ("view", "start", "approve", "operate", "force")
ACT = 'step act { run `echo "$reprise_run" >> acted` rollback `echo undone >> acted` }'
ASK = 'step go { confirm "Go?" }\n' + ACT
WORK = f"""input size = 1
{ACT}
step go {{ confirm "Go?" }}
step last {{ run `echo "last $size" >> acted` rollback `true` }}"""
SLOW = f"step wait {{ run `echo waiting; echo wait >> acted; {gate('end')}` rollback `true` }}"

# Each line has guests who come as close as they can to the roles that it needs.
REFUSED = {
    ("view", "approve,force"): ["plan work", "run work", "run work --queue"],
    ("view", "start,force"): [
        "approve RUN go",
        "approve RUN go --deny",
        "resume RUN --approve go",
    ],
    ("view", "start,approve"): [
        "stop RUN",
        "resume RUN",
        "cancel RUN --yes",
        "close RUN --yes",
        "rollback RUN --yes",
    ],
    ("approve,force",): ["resume RUN --input size=2 --adopt --yes"],
    ("start,approve,operate",): [
        "run work --override skipped-guard",
        "run work --output-limit 0",
        "run work --queue --for paris",
        "resume RUN --accept act",
        "resume RUN --rerun act --yes",
        "resume RUN --skip-rollback act",
        "resume RUN --rewind --yes",
        "resume RUN --rewind-to act --yes",
        "resume RUN --without db",
        "resume RUN --override later-runs",
        "resume RUN --output-limit 0",
        "rollback RUN --yes --past-point-of-no-return",
        "rollback RUN --yes --override later-runs",
        "rollback RUN --yes --without db",
        "rollback RUN --yes --output-limit 0",
        "close RUN --yes --copy-is-lost",
    ],
    ("view", "force"): ["diff RUN"],
    ("view",): ["note RUN hello"],
}
UNAVAILABLE = [
    "run work --inventory=hosts.ini",
    "run work --identity key",
    "run work --runbooks elsewhere",
    "run work --state elsewhere",
    "run work --accept-new-host-keys",
    "runs --config conf",
    "list --copy copied",
    "invite eve",
    "gc",
]


def in_parallel(function, items):
    with ThreadPoolExecutor(3) as pool:
        return list(zip(items, pool.map(function, items)))


class RightsTest(RemoteTest):
    def setUp(self):
        super().setUp()
        for name, body in {"work": WORK, "ask": ASK, "slow": SLOW}.items():
            self.place.write(name, body)

    def record(self):
        """Everything that a command could have changed."""
        runs = self.place.runs()
        histories = [self.place.reprise("history", run["run"], "--events") for run in runs]
        return histories, self.lines("acted")


class Roles(RightsTest):
    def test_a_missing_role_changes_nothing(self):
        self.place.reprise("run", "work", status=75)
        run, before = self.latest()["run"], self.record()
        self.place.serve()
        # Each has all roles for another runbook, which must not count here.
        others = f"--role={','.join(ROLES)}:ask"
        names = {roles for guests in REFUSED for roles in guests}
        laptops = {
            roles: self.laptop(roles.replace(",", "-"), f"--role={roles}", others)
            for roles in names
        }
        cases = [(r, line) for guests, lines in REFUSED.items() for r in guests for line in lines]

        def attempt(case):
            return laptops[case[0]].call(*case[1].replace("RUN", run).split())

        statuses = in_parallel(attempt, cases)
        wrong = [
            (case, done.stderr or done.stdout) for case, done in statuses if done.returncode != 77
        ]
        self.assertEqual(wrong, [])
        self.assertEqual(self.record(), before)

    def test_each_role_is_enough_for_its_commands(self):
        self.place.serve()
        guests = {role: self.laptop(role, f"--role={role}") for role in ROLES}
        guests["start"].reprise("plan", "work")
        guests["start"].reprise("run", "work", status=75)
        reading = ["list", "runs", "show work", "history work", "logs work", "report work"]
        in_parallel(lambda line: guests["view"].reprise(*line.split()), reading)
        guests["force"].reprise("resume", "work", "--rewind-to=act", "--yes", status=75)
        waiting = guests["operate"].start("resume", "work", "--wait-for-answers")
        waiting.shows("Go?")
        guests["approve"].reprise("approve", "work", "go")
        waiting.finish()
        guests["operate"].reprise("rollback", "work", "--yes")
        run = self.latest()["run"]
        self.assertEqual(self.lines("acted"), [run, "undone", run, "last 1", "undone"])

    def test_yes_answers_nothing_without_approve(self):
        self.place.serve()
        bob = self.laptop("bob", "--role=start,force")
        bob.reprise("run", "ask", "--yes", status=75)
        bob.reprise("resume", "ask", "--yes", status=75)
        self.assertEqual(self.lines("acted"), [])
        self.laptop("ada", "--role=approve,operate").reprise("resume", "ask", "--yes")
        self.assertEqual(len(self.lines("acted")), 1)


class Sight(RightsTest):
    def test_what_a_guest_may_not_see_does_not_exist(self):
        (self.place.directory / "conf").write_text("[environment prod]\n[environment staging]\n")
        self.place.reprise("run", "work", "--environment=prod", "--config=conf", status=75)
        run, before = self.latest()["run"], self.record()
        self.place.serve("--config=conf")
        limits = ["--runbook=ask", "--environment=staging", "--own-runs"]
        laptops = {limit: self.laptop(f"guest{n}", limit) for n, limit in enumerate(limits)}
        self.assertIn(run, self.laptop("ada").reprise("runs"))
        lines = [
            "runs",
            "runs --json --all",
            "show",
            "logs",
            "resume",
            "rollback --yes",
            "show work",
        ]
        lines += ["show wrok", f"history {run[:3]}"]
        by_id = ["show RUN", "report RUN", "approve RUN go", "close RUN --yes", "note RUN hello"]

        def attempt(case):
            return laptops[case[0]].call(*case[1].replace("RUN", run).split())

        cases = [(limit, line) for limit in limits for line in lines + by_id]
        for (limit, line), done in in_parallel(attempt, cases):
            screen = done.stdout + done.stderr
            if line in by_id:
                self.assertEqual(done.returncode, 64, (limit, line, screen))
                self.assertNotIn("work", screen, (limit, line))
            else:
                self.assertNotIn(run, screen, (limit, line))

        limited = laptops["--runbook=ask"]
        for line in ("list", "list --json", "run wrok", "plan wrok", "list wrok", "show wrok"):
            done = limited.call(*line.split())
            self.assertNotRegex(done.stdout + done.stderr, r"\b(work|slow|incident)\b", line)
        hidden, absent = (limited.reprise("run", name, status=64) for name in ("work", "wxyz"))
        self.assertEqual(hidden.replace("work", "wxyz"), absent)
        staging = laptops["--environment=staging"]
        self.assertNotIn("prod", staging.reprise("list", "work"))
        self.assertIn(staging.call("run", "work", "--environment=prod").returncode, (64, 77))
        self.assertEqual(self.record(), before)

    def test_a_credential_in_an_input_is_not_shown(self):
        code = 'step use { run `test "$database" = none` rollback anytime `true` }'
        self.place.write("connect", 'input database = "none"\n' + code)
        self.place.serve()
        value = "--input=database=postgres://app:sesame@db.invalid/shop"
        ada, reader = self.laptop("ada"), self.laptop("bob", "--read-only")
        ada.reprise("run", "connect", value, status=1)
        self.assertNotIn("sesame", reader.reprise("show", "connect"))
        # After a rollback, the command that starts the run again is suggested with its inputs.
        ada.reprise("rollback", "connect", "--yes")
        self.assertRegex(reader.reprise("show", "connect"), r"reprise run connect .*\*\*\*")
        lines = ["show connect", "show connect --json", "runs --json", "report connect"]
        lines += ["history connect --events", "history connect --events --json"]
        screens = in_parallel(lambda line: reader.reprise(*line.split()), lines)
        self.assertEqual([line for line, screen in screens if "sesame" in screen], [])


class Inputs(RightsTest):
    def test_pinned_and_reserved_inputs(self):
        self.place.write(
            "scale",
            """input site = "a" input patience = 1 reserved input stage = "test" restricted
            step act { run `echo "$site $patience $stage" >> acted` rollback `true` }
            step go { confirm "Go?" }""",
        )
        self.place.serve()
        bob = self.laptop("bob", "--input=site=b")
        bob.reprise("run", "scale", status=75)
        self.assertEqual(self.lines("acted"), ["b 1 test"])
        before = self.record()
        (bob.directory / "values.json").write_text('{"patience": 9}')
        for value in ("site=c", "patience=9", "stage=live", "@values.json"):
            for words in (["run"], ["resume", "--rewind", "--yes"]):
                bob.reprise(*words, "scale", f"--input={value}", status=77)
        self.laptop("ada").reprise("run", "scale", "--input=patience=9", status=77)
        self.assertEqual(self.record(), before)


class Refusals(RightsTest):
    def test_the_laptop_and_the_server_refuse_what_cannot_work(self):
        self.place.serve()
        client = self.place.invite("ada")
        laptop = Laptop(self, token=client.token)
        for line in UNAVAILABLE:
            screen = laptop.reprise(*line.split(), f"--server={self.place.url}", status=64)
            self.assertRegex(screen, "through a server|--server", line)
        for line in [*UNAVAILABLE, "check work", "new fresh", "login"]:
            status, screen = send_command(client, *line.split())
            self.assertEqual(status, 64, (line, screen))
            self.assertIn("does not work through a server", screen)
        self.assertEqual(self.record(), ([], []))
        self.assertNotIn("eve", self.place.reprise("invite").split())
        self.assertEqual(list(laptop.directory.iterdir()), [])

    def test_a_command_names_no_file_of_the_server(self):
        self.place.reprise("run", "work", status=75)
        before = self.record()
        self.place.serve()
        client = self.place.invite("ada")
        private = self.place.directory / "private.json"
        private.write_text('{"size": 4711}')
        outside = self.place.directory / "outside.runbook"
        outside.write_text(f"runbook outside {{ {ACT} }}")
        for words in (
            ["run", "work", f"--input=@{private}"],
            ["run", "work", "--input", "@private.json"],
            ["plan", "work", f"--limit=@{private}"],
            ["resume", "work", f"--input=@{private}"],
            ["run", str(outside)],
            ["run", "../outside"],
            ["list", str(outside)],
        ):
            status, screen = send_command(client, *words)
            self.assertIn(status, (64, 65, 66, 77), (words, screen))
            self.assertNotIn("4711", screen)
        self.assertEqual(send_command(client, "report", "work", f"--output={private}")[0], 0)
        self.assertEqual(private.read_text(), '{"size": 4711}')
        self.assertEqual(self.record(), before)


class Ownership(RightsTest):
    def test_another_guest_can_neither_follow_nor_interrupt_my_command(self):
        self.place.serve()
        ada, bob = self.place.invite("ada"), self.place.invite("bob")
        request = command_request("run", "slow")
        path = f"/commands/{request['id']}"
        with ada.open("POST", "/api/v1/commands", json.dumps(request)) as response:
            eventually(lambda: self.lines("acted"))
            bob.api(path, status=404)
            bob.api(path + "/input", {"kind": "interrupt", "number": 1}, 404)
            # Under the same id, he gets a command of his own.
            status, screen = send_command(bob, "list", id=request["id"])
            self.assertEqual((status, "incident" in screen), (0, True))
            self.open("end")
            self.assertEqual(next(c for kind, c in frames(response) if kind == EXIT), b"\0")
        self.assertEqual(self.latest()["state"], "succeeded")

    def test_a_revoked_token_ends_following(self):
        talk = "while test -e talk.runbook && ! test -e end; do echo more; sleep 0.1; done"
        self.place.write("talk", f"step talk {{ run `echo >> acted; {talk}` rollback `true` }}")
        self.place.serve()
        running = self.laptop("ada").start("run", "talk")
        eventually(lambda: self.lines("acted"))
        following = self.laptop("bob", "--read-only").start("logs", "talk", "--follow")
        following.shows("more")
        self.place.reprise("invite", "bob", "--remove")
        self.assertIn("does not accept your token", following.finish(77).stderr)
        self.open("end")
        running.finish()
