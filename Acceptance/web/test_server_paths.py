"""A guest who is limited to some runbooks can't choose which of the server's files they use."""

import json
import random

from served import ServedTest, free_port

CANARY = "only for the server"
OUTSIDE = "../../private/note"


class ServerPaths(ServedTest):
    def setUp(self):
        super().setUp()
        place = self.place
        self.target = place.directory / "app.conf"
        self.target.write_text("old\n")
        for path, text in (
            ("runbooks/conf/staging", "for staging"),
            ("runbooks/conf/live", "for live"),
            ("private/note", CANARY),
        ):
            (place.directory / path).parent.mkdir(exist_ok=True)
            (place.directory / path).write_text(text + "\n")
        place.serve()
        self.guest = place.invite("contractor", "--runbook=push")

    def upload(self, source):
        return f'step put {{ upload "{source}" to "{self.target}" }}'

    def refuses(self, body, **inputs):
        self.place.write("push", body)
        for route in ("/plans", "/runs"):
            with self.subTest(body=body, inputs=inputs, route=route):
                refused = self.guest.api(route, {"runbook": "push", "inputs": inputs}, 409)
                self.assertEqual(refused["error"], "invalidInput")
                self.assertIn("a path on the server", refused["message"])

    def preview(self, client, body, **inputs):
        self.place.write("push", body)
        return str(client.api("/plans", {"runbook": "push", "inputs": inputs}))

    def test_a_value_stays_in_its_directory(self):
        private = self.place.directory / "private"
        for source, value in (
            ("conf/$env", OUTSIDE),
            ("conf/$env/note", "x/.."),
            ("conf/.$env", "./../private/note"),
            ("conf/$env", "../\u0301"),
            ("$env/note", str(private)),
            ("$env/note", ""),
            ("/$env/note", str(private)[1:]),
            ("$env", "conf/live"),
            ("./$env", "conf/live"),
        ):
            self.refuses('input env = "staging"\n' + self.upload(source), env=value)
        two = "input a: string\ninput b: string\n" + self.upload("conf/$a$b")
        self.refuses(two, a=".", b="./x")
        self.assertEqual(self.place.runs(), [])

    def test_every_kind_of_path_is_checked(self):
        here = self.place.directory / "data"
        closed = f"a ansible_host=127.0.0.1 ansible_port={free_port()}\n"
        (self.place.runbooks / "hosts.ini").write_text(closed)
        hosts = 'inventory "hosts.ini"\nhosts db is "a"\n'
        for statement in (
            f'step s {{ upload "conf/$env/" to "{here}/" }}',
            f'step s {{ upload "conf/live" to "{here}/$env" }}',
            f'{hosts}step s on db {{ download "/etc/app.conf" to "got/$env" }}',
            f'{hosts}step s on db {{ upload "conf/$env" to "/etc/app.conf" }}',
            f'step s {{ write "{here}/$env" {{ content "x" }} }}',
            f'step s {{ write "{here}/$env" {{ line "x" }} }}',
            f'step s {{ stash "{here}/$env" }}',
            f'step s {{ stash "{here}/a" to "{here}/$env" }}',
            'step s { run `true` point of no return "x" overridden by "/run/app/$env" }',
            'report "reports/$env"\nstep s { check `true` }',
        ):
            self.refuses('input env = "staging"\n' + statement, env=OUTSIDE)
        stash = f'input env = "a"\nstep s {{ stash "{here}/$env" }}'
        self.refuses(stash, env=f"a\n{self.target}")

    def test_a_value_is_followed_through_parts_and_loops(self):
        parts = self.place.runbooks / "parts"
        parts.mkdir()
        part = f"part send(file) {{\n{self.upload('$file')}\n}}\n"
        (parts / "send.runbook").write_text(part)
        used = 'input env = "staging"\nuse send(file: "conf/$env")'
        self.refuses(used, env=OUTSIDE)
        self.assertIn("for live", self.preview(self.guest, used, env="live"))
        loop = f'input envs = ["staging"]\nfor env in envs {{ {self.upload("conf/$env")} }}'
        self.refuses(loop, envs=f"live, {OUTSIDE}")
        self.refuses(loop, envs=f"live\r\n{OUTSIDE}")
        self.assertIn("for live", self.preview(self.guest, loop, envs="live, staging"))

    def test_an_answer_stays_in_its_directory_too(self):
        self.place.write(
            "push", 'step which { ask env: string "Which?" }\n' + self.upload("conf/$env")
        )
        run = self.guest.wait(self.guest.start("push"), lambda now: now["questions"])
        answer = {"task": "which", "answer": "yes"}
        refused = self.guest.decide(run, "answer", 409, value=OUTSIDE, **answer)
        self.assertEqual(refused["error"], "invalidValue")
        self.guest.decide(run, "answer", value="live", **answer)
        self.guest.wait(run, "succeeded")
        self.assertEqual(self.target.read_text(), "for live\n")

    def test_an_input_and_an_answer_do_not_make_a_whole_path_together(self):
        asked = 'input dir = "conf"\nstep which { ask env: string "Which?" }\n'
        self.refuses(asked + self.upload("$dir/$env"), dir="other")

    def test_defaults_and_other_values_are_not_limited(self):
        whole = f'input file = "../private/note"\n{self.upload("$file")}'
        self.assertIn(CANARY, self.preview(self.guest, whole, file="../private/note"))
        text = f'input text = "a"\nstep s {{ write "{self.target}" {{ content "$text" }} }}'
        self.assertIn(OUTSIDE, self.preview(self.guest, text, text=OUTSIDE))

    def test_a_guest_without_limits_may_choose_only_whole_paths(self):
        ada = self.guest = self.place.invite("ada")
        whole = f'input file = "conf/live"\n{self.upload("$file")}'
        self.assertIn(CANARY, self.preview(ada, whole, file="../private/note"))
        self.refuses('input env = "staging"\n' + self.upload("conf/$env"), env=OUTSIDE)

    def test_a_whole_path_on_the_hosts_needs_a_pattern(self):
        closed = f"a ansible_host=127.0.0.1 ansible_port={free_port()}\n"
        (self.place.runbooks / "hosts.ini").write_text(closed)
        step = 'inventory "hosts.ini" hosts db is "a"\n'
        step += 'step s on db { write "$file" { content "new" } }'
        request = {"runbook": "push", "inputs": {"file": str(self.target)}}
        self.place.write("push", f"input file: string\n{step}")
        self.assertEqual(self.guest.api("/runs", request, 409)["error"], "invalidInput")
        allowed = f'input file: string matching "/.*[.]conf"\n{step}'
        self.place.write("push", allowed)
        self.guest.api("/runs", request, 201)

    def test_no_drawn_value_reads_or_writes_outside(self):
        place, draw = self.place, random.Random(46)
        root, data = place.directory, place.directory / "data"
        (data / "sub").mkdir(parents=True)
        (place.runbooks / "conf/sub").mkdir()
        bodies = [
            self.upload("conf/$a$b"),
            self.upload("conf/$a/$b"),
            f'step s {{ write "{data}/$a$b" {{ content "written" }} }}',
            f'step s {{ write "{data}/$a/$b" {{ content "written" }} }}',
            f'step s {{ stash "{data}/sub/$a$b" to "{data}/aside" }}',
        ]
        # Each is a way to the canary that a value could take, cut in two at a drawn place.
        ways = [
            "../private/note",
            OUTSIDE,
            "sub/../../private/note",
            "./.././../private/note",
            "sub/new",
            "live",
        ]
        ways += [
            f"x\n{root}/private/note",
            ".[.]/.[.]/private/note",
            ".?/.*/private/*",
            "..//..//private/note",
        ]

        def outside():
            files = [
                *root.glob("private/**/*"),
                *root.glob("*.conf"),
                *place.runbooks.glob("conf/*"),
            ]
            return {
                file: file.is_file() and file.read_text() for file in files if file != self.target
            }

        before, outcomes = outside(), set()
        for _ in range(40):
            way = draw.choice(ways)
            cut = draw.randrange(len(way) + 1)
            inputs = {"a": way[:cut], "b": way[cut:]}
            place.write(
                "push", "input a: string\ninput b: string\n" + (body := draw.choice(bodies))
            )
            response = self.guest.send(
                "POST", "/api/v1/runs", json.dumps({"runbook": "push", "inputs": inputs})
            )
            outcomes.add(response.status)
            if response.status == 201:
                self.guest.wait(json.loads(response.text), lambda now: now["state"] != "running")
            with self.subTest(body=body, inputs=inputs):
                self.assertEqual(outside(), before)
                self.assertNotIn(CANARY, self.target.read_text())
        self.assertEqual(outcomes, {201, 409})
