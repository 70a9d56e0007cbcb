"""Messages by SMTP, to a real mail server."""

import email.utils

from configured import ConfiguredTest
from receivers import MailServer, Pager, certificate

LOOK = "step look { check `test -e healthy` }"
PASSWORD = 'p@ss:/?#%41 "w\\örd'
LOGIN = "robot@example.test:$password@"


class Mail(ConfiguredTest):
    def setUp(self):
        super().setUp()
        self.place.environment["no_proxy"] = "*"
        (self.place.runbooks / "password").write_text(PASSWORD + "\n")

    def write(self, server, start="smtp://127.0.0.1", to="ops@example.test", body=LOOK, title=""):
        url = f"{start}:{server.port}?from=reprise@example.test&to={to}"
        secret = 'secret password from file "password"' * ("$password" in url)
        (self.place.runbooks / "work.runbook").write_text(
            f'runbook work {title} {{\n{secret}\nnotify on failure "{url}"\n{body}\n}}\n'
        )

    def work(self, *words, status=1):
        return self.place.reprise("run", "work", *words, status=status, warnings=True)

    def test_an_environment_spells_out_only_an_address_without_a_credential(self):
        server = MailServer(self)
        self.place.write("work", LOOK)
        relay = f"127.0.0.1:{server.port}?from=reprise@example.test&to=ops@example.test"
        for url in (
            f"smtp://robot:hunter22@{relay}",
            "http://127.0.0.1:1/v2/enqueue?routing_key=k",
        ):
            self.configure(prod=f"notify = on failure {url}")
            self.assertIn("stored with every run", self.run_in("prod", "work", status=64))
        self.configure(prod=f"notify = on failure smtp://{relay}")
        self.run_in("prod", "work", status=1)
        self.assertEqual(len(server.mails), 1)

    def test_a_failure_and_its_recovery_are_mailed(self):
        server = MailServer(self)
        self.write(server, to="ops@example.test,dba+night@example.test")
        self.work()
        (self.place.runbooks / "healthy").touch()
        self.work(status=0)
        second, first = (run["run"] for run in self.place.runs())
        failure, recovery = server.mails
        self.assertEqual(failure["Subject"], f"[fails] work, run {first}")
        self.assertEqual(recovery["Subject"], f"[recovered] work, run {second}")
        self.assertIn("look: check 1 failed", failure.get_content())
        recipients = ["ops@example.test", "dba+night@example.test"]
        self.assertEqual(failure.envelope.rcpt_tos, recipients)
        self.assertEqual([to.addr_spec for to in failure["To"].addresses], recipients)
        self.assertEqual(failure.envelope.mail_from, "reprise@example.test")
        self.assertNotEqual(failure["Message-ID"], recovery["Message-ID"])
        (ended,) = self.sql("SELECT min(ended) / 1000 FROM summary")
        self.assertEqual(email.utils.parsedate_to_datetime(failure["Date"]).timestamp(), ended)

    def test_text_stays_text(self):
        server = MailServer(self)
        title = "Sauvegarde =?utf-8?B?eA==?= à vérifier " + "✓" * 30
        (self.place.runbooks / "found").write_text("one\n.\nBcc: other@example.test\n..two <b>\n")
        result = "step find { output found from `cat found` result }"
        self.write(
            server,
            body=f'{result}\nstep look "{"long " * 300}end" {{ check `false` }}',
            title=f'"{title}"',
        )
        self.work()
        (mail,) = server.mails
        self.assertEqual(mail["Subject"], f"[fails] {title}, run {self.place.runs()[0]['run']}")
        self.assertIsNone(mail["Bcc"])
        self.assertIn("..two <b>", mail.get_content())
        self.assertIn("long " * 300, mail.get_content())
        self.assertTrue(mail.envelope.content.isascii())
        self.assertLessEqual(max(map(len, mail.envelope.content.split(b"\r\n"))), 78)

    def test_an_input_can_name_recipients_and_nothing_else(self):
        server = MailServer(self)
        self.write(server, to="$owner", body=f"input owner: string\n{LOOK}")
        self.work("--input=owner=ada@example.test")
        for owner in ("a@example.test&to=b@example.test", "a@example.test>\nBcc: b@example.test"):
            self.assertIn("each like ops@example.org", self.work(f"--input=owner={owner}"))
        self.assertEqual([mail.envelope.rcpt_tos for mail in server.mails], [["ada@example.test"]])

    def test_a_password_is_sent_over_tls_and_kept_nowhere(self):
        context = certificate(self.place)
        for scheme, kind in (("smtp", "starttls"), ("smtps", "tls")):
            server = MailServer(self, password=PASSWORD, **{kind: context})
            self.write(server, f"{scheme}://{LOGIN}127.1")
            said = self.work()
            self.assertEqual(server.logins, [("robot@example.test", PASSWORD)], said)
            self.assertEqual([mail.is_encrypted for mail in server.mails], [True])
            self.assertIn("curl", server.arguments)
            files = (self.place.directory / "state").glob("reprise.sqlite*")
            kept = (
                b"".join(file.read_bytes() for file in files) + (said + server.arguments).encode()
            )
            self.assertNotRegex(kept, rb"p(@|%40)ss")

    def test_no_password_leaves_the_machine_without_trusted_tls(self):
        untrusted = certificate(self.place, is_trusted=False)
        for context, problem in ((None, "offers no TLS"), (untrusted, "untrusted certificate")):
            server = MailServer(self, starttls=context, password=PASSWORD)
            self.write(server, f"smtp://{LOGIN}127.1")
            self.assertIn(problem, self.work())
            self.assertEqual((server.logins, server.mails), ([], []))
        # A relay that needs no login may have a certificate of its own.
        self.write(server, "smtp://127.1")
        self.work()
        self.assertEqual([mail.is_encrypted for mail in server.mails], [True])

    def test_a_mail_waits_for_a_valid_password_and_a_busy_server(self):
        server = MailServer(self, password="another")
        self.write(server, f"smtp://{LOGIN}127.0.0.1")
        self.assertIn("valid login; retrying", self.work())
        server.password, server.replies["ops@example.test"] = PASSWORD, "451 later"
        self.assertIn("status 451; retrying", self.work())
        server.replies.clear()
        self.sql("UPDATE told SET until = 0")
        self.work()
        self.assertEqual(len({mail["Subject"] for mail in server.mails}), 3)

    def test_an_unknown_recipient_keeps_the_mail_from_nobody_else(self):
        server = MailServer(self)
        server.replies["gone@example.test"] = "550 no such user"
        self.write(server, to="gone@example.test,ops@example.test")
        self.assertIn("refused a recipient with status 550", self.work())
        self.write(server, to="gone@example.test")
        self.assertIn("status 550; the message is dropped", self.work())
        self.assertEqual([mail.envelope.rcpt_tos for mail in server.mails], [["ops@example.test"]])

    def test_mistakes_in_the_address_are_found_before_a_run(self):
        server = MailServer(self)
        self.write(server, "smtp://robot:hunter2@127.0.0.1")
        self.assertIn("password would be stored", self.work(status=None))
        self.write(server, to="")
        self.assertIn("needs a sender and a recipient", self.work(status=None))

    def test_plan_and_test_send_nothing(self):
        server, pager = MailServer(self), Pager(self)
        self.write(server, body=pager.declared(self.place, words="") + LOOK)
        self.assertIn("look", self.place.reprise("plan", "work", status=None))
        (self.place.runbooks / "tests").mkdir()
        story = "test down {\n  step look { check fails }\n  expect failed\n}\n"
        (self.place.runbooks / "tests/work.test").write_text(story)
        self.assertIn("down", self.place.reprise("test", "work"))
        self.assertEqual((server.mails, pager.events), ([], []))
        self.work()
        self.assertEqual((len(server.mails), pager.actions), (1, ["trigger"]))
