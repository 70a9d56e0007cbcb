"""A host is lost while its action runs, and all servers are drained."""

import signal

from peers import Chat, Host
from served import REPRISE, ServedTest, eventually


class Awaited(ServedTest):
    def setUp(self):
        super().setUp()
        place = self.place
        _, self.host = Host(place, "web-1"), Host(place, "web-2")
        self.chat = Chat(self)
        place.write(
            "work",
            f"""inventory "hosts.ini" hosts web where name != "" notify "{self.chat.url}"
            step drain {{ run `touch ../drained` rollback at end `rm ../drained` }}
            step install on web {{
              run `echo x >> "began.$host"; while [ "$host" = web-2 ] && [ -e hold ]; do sleep 0.2; done`
              no rollback "a test"
            }}
            step start on web {{ run `touch "started.$host"` no rollback "a test" }}""",
        )
        (place.directory / "hold").touch()
        self.screen = place.directory / "screen"
        with self.screen.open("w") as file:
            self.engine = place.spawn(
                REPRISE, "run", "work", "--identity=key", "--known-hosts=known", stdout=file
            )
        eventually(lambda: len(self.files("began.*")) == 2)
        place.serve()
        self.ada = place.invite("ada")

    def files(self, pattern):
        return sorted(file.name for file in self.place.directory.glob(pattern))

    def lose(self, number):
        self.host.signal(number)
        return self.ada.wait(self.place.runs()[0], lambda run: run["awaitedHosts"])

    def expect_end(self, *hosts):
        self.assertEqual(self.engine.wait(90), 0, self.screen.read_text())
        self.assertEqual(self.files("started.*"), [f"started.{host}" for host in hosts])
        self.assertEqual(self.files("drained"), [])
        self.assertEqual((self.place.directory / "began.web-2").read_text(), "x\n")

    def test_every_view_names_it_and_the_api_continues_without_it(self):
        run = self.lose(signal.SIGKILL)
        self.assertEqual([one["host"] for one in run["awaitedHosts"]], ["web-2"])
        self.assertEqual(run["decisions"][2:], [{"decision": "continue", "without": ["web-2"]}])
        eventually(lambda: "--without web-2" in self.screen.read_text())
        page = self.ada.send("GET", f"/run/{run['run']}").text
        for view in (
            self.screen.read_text(),
            self.place.reprise("show"),
            page,
            self.chat.text("waits"),
        ):
            self.assertRegex(view, "(?is)no connection to web-2.*giving up in")
        self.assertIn("Continue without web-2", page)
        self.ada.decide(run, "continue", 409, without=["web-1"])
        self.ada.decide(run, "continue", 400)
        self.ada.decide(run, "continue", without=["web-2"])
        self.expect_end("web-1")
        [left] = self.ada.wait(run, "succeeded")["leftBehind"]
        self.assertEqual((left["by"].split("@")[0], left["unknown"]), ("ada", ["install@web-2"]))

    def test_resume_continues_without_a_silent_host(self):
        run = self.lose(signal.SIGSTOP)
        self.assertEqual(run["awaitedHosts"][0]["reason"], "it has stopped responding")
        self.place.reprise("resume", "work", "--without=web-1", status=76)
        self.assertIn(
            "web-2 was left behind", self.place.reprise("resume", "work", "--without=web-2")
        )
        self.expect_end("web-1")

    def test_a_host_that_has_answered_is_not_left_behind(self):
        run = self.lose(signal.SIGSTOP)
        self.host.signal(signal.SIGCONT)
        self.assertIn("running again", self.chat.text("continues"))
        self.ada.decide(run, "continue", 409, without=["web-2"])
        (self.place.directory / "hold").unlink()
        self.expect_end("web-1", "web-2")

    def test_a_rollback_continues_without_it(self):
        run = self.lose(signal.SIGKILL)
        self.place.reprise("stop", "work")
        self.place.spawn(REPRISE, "rollback", "work")
        self.ada.wait(run, lambda run: run["awaitedHosts"])
        self.place.reprise("rollback", "work", "--without=web-2")
        self.assertEqual(self.files("drained") + self.files("started.*"), [])

    def test_a_cancel_is_offered_no_resume(self):
        run = self.lose(signal.SIGKILL)
        self.place.spawn(REPRISE, "cancel", "work")
        run = self.ada.wait(run, lambda run: {"decision": "cancel"} not in run["decisions"])
        self.assertNotIn("reprise resume", self.place.reprise("show"))
        self.ada.decide(run, "continue", without=["web-2"])
        self.ada.wait(run, "cancelled")
        self.assertEqual(self.files("started.*"), [])
