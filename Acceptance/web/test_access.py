"""Every route against every kind of caller."""

import hashlib
import json
import re
import uuid
from urllib.parse import urlencode

import yaml
from remote import end_commands
from served import HERE, ServedTest, free_port

CALLERS = ("none", "expired", "read-only", "limited", "other origin", "writer")
# The status for each of them. "Limited" may use another runbook of the same plain name. "Other origin"
# is a writer's browser on a foreign page; it may read, since a browser hides the response from that page.
PUBLIC = (200,) * 6
LIST = (401, 401, 200, 200, 200, 200)
READ = (401, 401, 200, 404, 200, 200)
FORM = (401, 401, 403, 404, 200, 200)


def write(status):
    return (401, 401, 403, 404, 403, status)


DECISIONS = """answer stop cancel resume rollback close accept rerun skip-rollback continue
  rewind""".split()
PAGES = """/step?step=a /history /report /graph /log /output?task=a /download?task=a /events
  /log?step=a""".split()
RESOURCES = "/tasks /history /events /report /rollback /output?task=a".split()
# An id names one command of a guest on the whole machine, where tests may run side by side.
COMMAND = uuid.uuid4().hex
ROUTES = {
    **{("GET", path): PUBLIC for path in ("/page.css", "/page.js", "/api/v1/openapi.yaml")},
    ("GET", "/health"): PUBLIC,
    ("POST", "/sign-out"): (401, 401, 303, 303, 403, 303),
    ("GET", "/run/RUN/inputs"): FORM,
    ("POST", "/run/RUN/inputs"): write(200),
    ("GET", "/favicon.ico"): (204,) * 6,
    ("GET", "/language/fr"): (303,) * 6,
    ("GET", "/enter/SECRET"): (401, 401, 303, 303, 303, 303),
    **{("GET", path): LIST for path in "/ /metrics /api/v1/runs /api/v1/runbooks".split()},
    **{("GET", f"{root}/schedules"): LIST for root in ("", "/api/v1")},
    **{("POST", f"/api/v1/schedules/nightly/{name}"): write(200) for name in ("pause", "resume")},
    **{("POST", f"/schedules/nightly/{name}"): write(303) for name in ("pause", "resume")},
    ("GET", "/start"): (401, 401, 403, 200, 200, 200),
    ("GET", "/start/work"): FORM,
    ("GET", "/start/private/work"): FORM,
    ("POST", "/start/work"): write(200),
    ("POST", "/start/private/work"): write(200),
    **{("GET", f"/run/RUN{path}"): READ for path in ["", *PAGES]},
    **{("GET", f"/run/RUN/{name}"): FORM for name in ("cancel", "resume", "rollback", "close")},
    # These don't apply to the run, so their confirmation pages lead back to it.
    **{
        ("GET", f"/run/RUN/{path}"): (401, 401, 403, 404, 303, 303)
        for path in (
            "stop",
            "accept?task=go",
            "rerun?task=go",
            "skip-rollback?task=go",
            "continue?without=db",
            "rewind?task=nothing",
        )
    },
    **{("POST", f"/run/RUN/{name}"): write(303) for name in DECISIONS},
    **{("GET", f"/api/v1/runs/RUN{path}"): READ for path in ["", *RESOURCES]},
    # The writer gets as far as the check of the revision.
    **{("POST", f"/api/v1/runs/RUN/{name}"): write(409) for name in DECISIONS},
    ("POST", "/run/RUN/diff"): write(200),
    ("POST", "/api/v1/runs/RUN/diff"): write(200),
    # The writer gets as far as the check of the text.
    **{("POST", f"{root}/RUN/notes"): write(400) for root in ("/run", "/api/v1/runs")},
    ("POST", "/api/v1/plans"): write(200),
    ("POST", "/api/v1/alertmanager?runbook=work"): write(204),
    ("POST", "/api/v1/alerts/disk"): write(204),
    ("POST", "/api/v1/runs"): write(201),
    # Any guest starts, follows and leaves a command of their own. The command checks their rights.
    ("POST", "/api/v1/commands"): (401, 401, 200, 200, 403, 200),
    ("GET", f"/api/v1/commands/{COMMAND}"): (401, 401, 200, 200, 404, 200),
    ("POST", f"/api/v1/commands/{COMMAND}/input"): (401, 401, 204, 204, 403, 204),
}

ROLES = ("view", "start", "approve", "operate", "force")
SCOPES = {"other environment": "--environment=staging", "own runs": "--own-runs"}


def roles_for(method, route):
    """The roles that may use a route, each on its own. The others get 403."""
    name = route.split("?")[0].rsplit("/", 1)[1]
    starting = ("plans", "alertmanager", "disk", "runs")
    if route.startswith("/start") or method == "POST" and name in starting:
        return {"start"}
    if name == "pause":
        return {"operate", "force"}
    if name == "inputs":
        return set()
    if name == "notes":
        return set(ROLES) - {"view"}
    if name == "diff":
        return {"start", "approve"}
    if name not in DECISIONS or method == "GET" and route.startswith("/api/"):
        return set(ROLES)
    if name == "answer":
        return {"approve"}
    return (
        {"force"}
        if name in ("accept", "rerun", "skip-rollback", "continue", "rewind")
        else {"operate", "force"}
    )


def request_body(path, secret):
    name = path.split("?")[0].rsplit("/", 1)[1]
    fields = {"seen": "0"} if name in DECISIONS else {"runbook": "work"}
    if name in ("answer", "accept", "rerun", "skip-rollback", "rewind"):
        fields["task"] = "go"
    if name == "answer":
        fields["answer"] = "yes"
    if name == "continue":
        fields["without"] = ["db"] if path.startswith("/api/") else "db"
    if name in ("alertmanager", "disk"):
        fields = {"groupKey": "", "alerts": []}
    if name == "commands":
        fields = {"id": COMMAND, "command": "list", "arguments": []}
    if name == "input":
        fields = {"kind": "leave", "number": 1}
    if path.startswith("/api/"):
        return json.dumps(fields)
    return urlencode(
        {**fields, "token": hashlib.sha256(f"form {secret}".encode()).hexdigest()[:32]}
    )


class Access(ServedTest):
    def test_limits_and_corrections_against_every_role(self):
        place = self.place
        (place.runbooks / "hosts.ini").write_text(
            "".join(
                f"{name} ansible_host=127.0.0.1 ansible_port={free_port()}\n"
                for name in ("web", "db")
            )
        )
        place.write(
            "purge",
            """inventory "hosts.ini" hosts db is "db" hosts web is "web"
            step go on db { confirm "Go?" by "dba" }
            step purge { run `echo "$reprise_run" >> purged` no rollback "a test" }
            step look on web when false { check `true` }""",
        )
        place.write(
            "pay",
            """input amount = 5
            step go { confirm "Pay?" }
            step gate { check `test -e open` }
            step pay { run `echo "$amount" > paid` no rollback "a test" }""",
        )
        place.reprise("run", "pay", "--yes", status=1)
        (place.runbooks / "open").touch()
        inputs = f"/run/{place.runs()[0]['run']}/inputs"
        place.serve()
        limited = {"runbook": "purge", "limit": "web"}
        fields = {"input-amount": "90000"}
        shown = place.invite("reader", "--role=start,force").submit(inputs, **fields).text
        seen = re.search(r'name="seen" value="([^"]+)"', shown)[1]
        # The status of a limited start, of one that overrides the guard, and of a correction after an approval.
        table = {
            "view": (403, 403, 403),
            "start": (409, 403, 403),
            "approve,operate": (403, 403, 403),
            "start,approve,operate": (409, 403, 403),
            "force": (403, 403, 403),
            "start,force": (409, 201, 303),
        }
        for number, (roles, (plain, overriding, correcting)) in enumerate(table.items()):
            guest = place.invite(f"guest{number}", f"--role={roles}")
            with self.subTest(roles=roles):
                guest.api("/runs", limited, plain)
                alert = guest.send(
                    "POST",
                    "/api/v1/alertmanager?runbook=purge&limit=web",
                    json.dumps(
                        {
                            "groupKey": "g",
                            "alerts": [{"status": "firing", "startsAt": "2026-01-01T00:00:00Z"}],
                        }
                    ),
                )
                self.assertEqual(alert.status, plain)
                self.assertFalse((place.runbooks / "purged").exists())
                started = guest.api("/runs", {**limited, "override": ["skipped-guard"]}, overriding)
                answer = guest.submit(inputs, do="resume", way="0", seen=seen, **fields)
                self.assertEqual(answer.status, correcting)
        guest.wait(started, "succeeded")
        self.assertEqual((place.runbooks / "purged").read_text(), started["run"] + "\n")
        guest.wait({"run": inputs.split("/")[2]}, lambda run: run["questions"])
        self.assertFalse((place.runbooks / "paid").exists())

    def test_every_route_against_every_caller(self):
        place = self.place
        for name in ("work", "team/work", "private/work"):
            place.write(name, 'step a { run `echo hi` rollback `true` }\nstep go { confirm "Go?" }')
        place.reprise("run", "work", status=75)
        run = place.runs()[0]["run"]
        (place.directory / "conf").write_text(
            "[serve]\noffer = *\n[environment staging]\noffer = team/*\n"
            "[schedule nightly]\nrunbook = work\ncron = @yearly\ntime-zone = UTC\nexternal\n"
            "[alert disk]\nrunbook = work\nsender = alertmanager\n"
        )
        self.addCleanup(end_commands, place)
        place.serve("--config=conf")
        secrets = [
            "",
            place.invite("expired", "--expires=1ms").token,
            place.invite("audit", "--read-only").token,
            place.invite("limited", "--runbook=team/work").token,
            place.invite("victim").token,
            place.invite("writer").token,
        ]
        # Each has all roles for another runbook, which must not count here.
        others = f"--role={','.join(ROLES)}:team/work"
        secrets += [place.invite(role, f"--role={role}", others).token for role in ROLES]
        secrets += [place.invite(name, option).token for name, option in SCOPES.items()]
        history = place.reprise("history", run, "--events")
        for number, ((method, route), statuses) in enumerate(ROUTES.items()):
            allowed = ROLES if route == "/start" else roles_for(method, route)
            by_role = [statuses[-1] if role in allowed else 403 for role in ROLES]
            # To both, the run and the schedule don't exist. But the second may start runs.
            by_scope = [statuses[3], statuses[-1 if allowed == {"start"} else 3]]
            for caller, secret, status in zip(
                [*CALLERS, *ROLES, *SCOPES], secrets, [*statuses, *by_role, *by_scope]
            ):
                origin = "http://evil.example" if caller == "other origin" else place.url
                # Strangers are limited by address.
                client = place.client(secret, source=f"127.0.1.{number + 1}")
                path = route.replace("RUN", run).replace("SECRET", secret or "x")
                body = request_body(path, secret) if method == "POST" else None
                with self.subTest(route=f"{method} {route}", caller=caller):
                    with client.open(method, path, body, {"Origin": origin}) as response:
                        self.assertEqual(response.status, status)
                        self.assertIsNone(response.headers["Access-Control-Allow-Origin"])
                        if status >= 400 and path.startswith("/api/"):
                            self.assertEqual(set(json.load(response)), {"error", "message"})
                        elif status == 201:
                            # The next start would collide with an action that is still running.
                            writer = place.client(secrets[CALLERS.index("writer")])
                            writer.wait(json.load(response), lambda run: run["questions"])
                        elif caller == "own runs" and statuses == LIST:
                            self.assertNotRegex(response.read().decode(), f"\\b{run}\\b|nightly")
                        elif caller in ("limited", "other environment") and statuses == LIST:
                            self.assertNotRegex(response.read().decode(), f'\\b{run}\\b|"work"')
        self.assertEqual(place.reprise("history", run, "--events"), history)
        self.assertEqual(
            [one["by"].split("@")[0] for one in place.runs()[:-1]], ["own runs", "start", "writer"]
        )

        limited = place.client(secrets[3])
        own = limited.start("team/work")
        self.assertEqual([one["run"] for one in limited.items("/runs")], [own["run"]])
        self.assertEqual(limited.send("GET", "/run/work").headers["Location"], f"/run/{own['run']}")
        cookie = {"Cookie": f"reprise-{limited.url.port}={secrets[5]}", "Origin": place.url}
        place.client(headers=cookie).api("/runs", {"runbook": "work"}, 403)

    def test_the_table_has_every_route(self) -> None:
        # RouteListTests compares this file with the router.
        routes = (HERE / "routes.txt").read_text().splitlines()
        tried = [f"{method} {path.split('?')[0]}" for method, path in ROUTES]
        self.assertTrue(routes)
        for route in routes:
            pattern = "[^/]+".join(map(re.escape, re.split(r"\{\w+\}", route)))
            found = any(re.fullmatch(pattern, one) for one in tried)
            self.assertTrue(found, f"{route} is not in the table")

    def test_the_table_has_every_documented_endpoint(self) -> None:
        paths = {(method, path.split("?")[0]) for method, path in ROUTES}
        self.place.serve()
        description = self.place.client().send("GET", "/api/v1/openapi.yaml").text
        for path, item in yaml.safe_load(description)["paths"].items():
            for method in item.keys() - {"parameters"}:
                path = path.replace("{run}", "RUN").replace("{schedule}", "nightly")
                path = path.replace("{alert}", "disk").replace("{command}", COMMAND)
                self.assertIn((method.upper(), "/api/v1" + path), paths)

    def test_an_invitation_keeps_its_limits_until_they_are_changed(self):
        place = self.place
        place.serve()
        first = place.invite("ada", "--runbook=incident", "--expires=1h")
        others = [place.invite("ada"), place.invite("ada", "--expires=90d")]
        for client in (first, *others):
            self.assertEqual([one["runbook"] for one in client.items("/runbooks")], ["incident"])
        self.assertRegex(place.reprise("invite"), r"ada  only incident  expires \d")
        place.invite("ada", "--all-runbooks")
        for client in (first, *others):
            client.api("/runs", status=401)
        expired = place.invite("ada", "--expires=1ms")
        self.assertIn("has expired", place.reprise("invite", "ada", status=64))
        place.invite("ada", "--expires=never").api("/runs")
        expired.api("/runs", status=401)
        for option in ("--runbook=", "--expires=5", "--expires=0s"):
            place.reprise("invite", "bob", option, status=64)
