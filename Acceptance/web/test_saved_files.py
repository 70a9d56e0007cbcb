"""Inventories, inputs, pages and hosts' files as people save them."""

import shutil
import subprocess

from served import ROOT, ServedTest

SHOW = """input v = "default" input items: list = ["none"]
    step s { run `printf '%s|%s' "$v" "$items" >>seen` rollback `:` }"""


class SavedFiles(ServedTest):
    def save(self, name, text, encoding="utf-8"):
        file = self.place.runbooks / name
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(text.encode(encoding))
        return file

    def hosts(self, inventory, status=0):
        self.place.write(
            "r", f'inventory "{inventory}" hosts g where name != "" step s on g {{ check `:` }}'
        )
        return self.place.reprise("hosts", "r", status=status, warnings=True)

    def test_an_extension_in_upper_case(self):
        self.save("site/HOSTS.YML", "web:\n  hosts:\n    web-1:\n")
        for path in ("site/HOSTS.YML", "site"):
            self.assertRegex(self.hosts(path), r"g +web-1")

    def test_an_export_that_has_lost_a_precedence_is_refused(self):
        source = self.save("hosts.ini", "[web]\nweb-1\n[web:vars]\nansible_user=inline\n")
        self.save("group_vars/all", "ansible_user: deploy\n")
        for options in ([], ["--export"]):
            command = ["ansible-inventory", "-i", source, "--list", *options]
            self.save(
                "h.json",
                subprocess.run(
                    command, env=self.place.environment, input="", capture_output=True, text=True
                ).stdout,
            )
            said = self.hosts("h.json", status=65 if options else 0)
            self.assertEqual(
                ("deploy" in said, "`ansible_user` of host `web-1`" in said),
                (not options, bool(options)),
                said,
            )

    def test_no_line_removes_one_with_trailing_whitespace(self):
        file = self.save("conf", "allow \nallow\t\r\nallow\u00a0\nallow all\n  allow\n")
        self.place.write("r", f'step s {{ write "{file}" {{ no line "allow" }} }}')
        self.place.reprise("run", "r")
        self.assertEqual(file.read_text(), "allow all\n  allow\n")

    def test_no_break_spaces_hide_no_markup(self):
        page = "#_Restart\n\n##_Stop it\n\n1._Tell the team.\n\n```sh_\ntouch /x\n```_\n\n##_Rollback_\n\n```sh\nrm /x\n```\n"
        drafts = []
        for name, space in (("plain", " "), ("saved", "\u00a0")):
            self.place.reprise(
                "new", name, "--from", self.save("page.md", page.replace("_", space))
            )
            drafts.append(
                [
                    f.read_text().replace(name, "")
                    for f in sorted(self.place.runbooks.glob(name + "*"))
                ]
            )
        self.assertEqual(len(drafts[0]), 2)
        self.assertEqual(drafts[1], drafts[0])

    def test_code_and_windows_paths_keep_their_characters(self):
        self.place.reprise(
            "new",
            "n",
            "--from",
            self.save("p.md", "```sh\ncat >/x <<E\n# a\u00a0b\n-\u00a0x\nE\n```\n"),
        )
        self.assertEqual((self.place.runbooks / "n.runbook").read_text().count("\u00a0"), 2)
        self.place.write("r", SHOW)
        self.place.reprise("run", "r", "--input=@" + str(self.save("in", r"v=C:\new")))
        self.assertEqual((self.place.runbooks / "seen").read_text(), r"C:\new|none")

    def test_inputs_from_a_file(self):
        self.place.write("r", SHOW)
        for text, encoding in (
            ('{"v": "1.10 é", "items": ["a", 2]}', "utf-16"),
            ("---\nv: 1.10 é # why\nitems:\n  - a\n  - '2'\n", "utf-8"),
            ('v: "1.10 é"\r\nitems: [a, 2] \r\n', "utf-8-sig"),
            ("# all\nexport v='1.10 é'\nitems = a,2", "utf-8"),
        ):
            seen = self.save("seen", "")
            self.place.reprise("run", "r", f"--input=@{self.save('in', text, encoding)}")
            self.assertEqual(seen.read_text(), "1.10 é|a\n2", text)

    def test_a_code_page_is_not_guessed(self):
        self.place.write("r", SHOW)
        file = self.save("in", "items: [a]\nv: Привет\n", "cp1251")
        said = self.place.reprise("run", "r", f"--input=@{file}", status=64)
        self.assertRegex(said, "line 2 of .* is not UTF-8")
        self.assertFalse((self.place.runbooks / "seen").exists())

    def test_a_typed_input_wins_and_a_resume_needs_no_file(self):
        self.place.write("r", SHOW)
        file = self.save("in", "v=file\nitems=file\n")
        self.place.environment["REPRISE_CRASH_AFTER_EVENT"] = "2"
        self.place.reprise("run", "r", "--input=v=typed", f"--input=@{file}", status=-9)
        file.unlink()
        self.place.reprise("resume", "r")
        self.assertEqual((self.place.runbooks / "seen").read_text(), "typed|file")

    def test_inputs_that_could_be_misread_are_refused(self):
        self.place.write("r", SHOW)
        for text in (
            "",
            "{",
            "v",
            "v=1\nv=2",
            'v: "{{ x }}"',
            "v:\n  items: 1",
            "v: 'a",
            "v: null",
            "v: a\n  items: b",
            '{"v": null}',
        ):
            self.place.reprise("run", "r", f"--input=@{self.save('in', text)}", status=64)

    def test_the_list_begins_with_ones_own_runbooks(self):
        shutil.copytree(
            ROOT / "runbooks",
            self.place.runbooks,
            dirs_exist_ok=True,
            ignore=shutil.ignore_patterns("tests"),
        )
        self.place.write("zone", SHOW)
        lines = self.place.reprise("list").splitlines()[:-1]
        names = [line.split()[0] for line in lines if line and not line.endswith(":")]
        self.assertEqual(names[:3], ["incident", "zone", "hello"])
        self.assertEqual(len(names), len(self.place.reprise("list", "--json").splitlines()))
        self.assertIn("--input v=default", self.place.reprise("list", "zone"))
