"""A run's graph, its log, its story and its environment, as the pages show them."""

import html
import json
import re

from configured import ACT, ConfiguredTest
from served import ServedTest, eventually

WEB = 'inventory "hosts.txt" hosts web where name != ""\n'
HARMLESS = 'no rollback "a test"'


def words(markup):
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", markup)).split())


def boxes(markup):
    """The first lines of each step and block of a graph, in order."""
    return [words(box) for box in re.findall(r"(?s)<summary>(.*?)</summary>", markup)]


def passages(markup):
    found = re.findall(r'(?s)<span class="source">(.*?)</span><pre>\n(.*?)</pre>', markup)
    return [(words(name), html.unescape(re.sub(r"<[^>]*>", "", text))) for name, text in found]


def lines(markup):
    return [line for _, text in passages(markup) for line in text.split("\n")]


class RunPagesTest(ServedTest):
    def setUp(self):
        super().setUp()
        self.place.serve()
        self.ada = self.place.invite("ada")

    def hosts(self, count):
        rows = "".join(f"web-{number},local\n" for number in range(1, count + 1))
        (self.place.runbooks / "hosts.txt").write_text("name,reprise_connection\n" + rows)

    def run_job(self, body, status=0):
        self.place.write("job", body)
        self.place.reprise("run", "job", status=status)
        return "/run/" + self.place.runs()[0]["run"]

    def page(self, path):
        response = self.ada.send("GET", html.unescape(path))
        self.assertEqual(response.status, 200, response.text)
        return response.text


class Graph(RunPagesTest):
    def test_a_stopped_rollout_counts_the_hosts_that_it_has_not_reached(self):
        self.hosts(5)
        run = self.run_job(
            WEB
            + """rolling web by 1 {
              step install "Install <b>" on web { run `true` rollback `true` }
              step healthy on web { check `echo "$host is down"; test $host != web-2` } }
            step last on web { check `true` }""",
            status=1,
        )
        graph = self.page(run + "/graph")
        block, install, healthy, last = boxes(graph)
        self.assertRegex(block, "^✗ rolling web .*1 of 5 hosts done; 3 not reached")
        self.assertRegex(install, "^· Install <b> .* 2 of 5 hosts 3 not reached$")
        self.assertRegex(healthy, "^✗ healthy .* 1 of 5 hosts ✗ web-2 3 not reached$")
        self.assertRegex(last, "^· last .* 0 of 5 hosts$")
        output = re.findall(r'data-log="([^"]+)"', graph)[1]
        self.assertIn("web-2 · check | web-2 is down", words(self.page(output)))

    def test_a_step_of_a_running_loop_is_done_only_after_the_last_item(self):
        self.place.write(
            "job",
            """for name in ["a", "b", "c"] {
              phase work { step look { check `true` } }
              step ask when name == "b" { confirm "Go on?" } }""",
        )
        run = self.ada.wait(self.ada.start("job"), lambda now: now["questions"])
        path = f"/run/{run['run']}"
        graph = self.page(path + "/graph")
        _, phase, look, _ = boxes(graph)
        self.assertRegex(phase, "^· work")
        self.assertRegex(look, "^· look .* 2 of 3 tasks 1 not reached$")
        self.assertIn("· look", words(self.page(path)))
        with self.ada.open("GET", re.search(r'data-stream="([^"]+)"', graph)[1]) as stream:
            self.ada.decide(run, "answer", task=run["questions"][0]["task"], answer="yes")
            messages = (json.loads(line[5:]) for line in stream if line.startswith(b"data:"))
            graphs = (boxes(message["parts"].get("graph", "")) for message in messages)
            look = next(shown[2] for shown in graphs if shown and shown[0].startswith("✓"))
        self.assertRegex(look, "^✓ look .* 3 of 3 tasks$")

    def test_a_step_that_a_later_item_may_need_is_not_skipped(self):
        steps = 'step a when x == "c" { check `true` } step b { check `test $x != b` }'
        run = self.run_job(f'for x in ["a", "b", "c"] {{ {steps} }}', status=1)
        self.assertIn('<details class="node toCome">', self.page(run + "/graph"))

    def test_the_banner_names_the_failure_that_has_stopped_the_run(self):
        ways = "phase one { step a { check `false` } } phase two { step b { check `true` } }"
        run = self.run_job(f"first of {{ {ways} }} step last {{ check `false` }}", status=1)
        self.assertIn("failed: last", words(self.page(run + "/graph")))

    def test_its_size_does_not_depend_on_the_hosts(self):
        counts = []
        for hosts in (5, 15):
            self.hosts(hosts)
            run = self.run_job(WEB + "step look on web { check `false` }", status=1)
            graph = self.page(run + "/graph").split('id="graph"')[1]
            self.assertIn(f"0 of {hosts} hosts ✗ {hosts} failed", words(graph))
            counts.append(graph.count("<"))
        self.assertEqual(counts[0], counts[1])


class Log(RunPagesTest):
    def test_it_keeps_earlier_attempts_and_failed_checks_as_text(self):
        run = self.run_job(
            f"""step first {{ run `printf '<script>%s' $reprise_attempt; test -e a` {HARMLESS} }}
            step healthy {{ check `echo fine; echo '<b>BROKEN'; test -e b` }}""",
            status=1,
        )
        for name, status in (("a", 1), ("b", 0)):
            (self.place.runbooks / name).touch()
            self.place.reprise("resume", "job", status=status)
        page = self.page(run + "/log")
        self.assertNotRegex(page.split("<main>")[1], "<script>|<b>BROKEN")
        self.assertEqual(
            [(name, text) for name, text in passages(page) if not text.startswith("✗")],
            [
                ("first", "<script>1"),
                ("first attempt 2", "<script>2"),
                ("healthy check", "fine\n<b>BROKEN"),
            ],
        )
        self.assertEqual(lines(self.page(run + "/log?find=%3Cb%3Ebroken")), ["<b>BROKEN"])
        stranger = self.place.invite("bob", "--runbook", "other")
        self.assertEqual(stranger.send("GET", run + "/log").status, 404)
        happened = self.page(run).split('id="happened"')[1].split("</section>")[0]
        self.assertRegex(words(happened), "first: .*status 1.* <script>1 .*resumed.* <b>BROKEN")

    def test_it_has_a_step_that_fails_without_a_task_and_finds_other_capitals(self):
        self.hosts(1)
        steps = f"""step say {{ run `echo Échec` {HARMLESS} }}
            step pick {{ output name from `echo web-9` }}
            hosts one in web from output name
            step act on one {{ check `true` }}"""
        run = self.run_job(WEB + steps, status=1)
        self.assertIn("act", passages(self.page(run + "/log"))[-1][0])
        self.assertEqual(lines(self.page(run + "/log?find=%C3%A9chec")), ["Échec"])

    def test_a_long_one_comes_in_pages_that_lose_no_line(self):
        run = self.run_job(f"step count {{ run `seq 120000` {HARMLESS} }}")
        expected = [str(number) for number in range(1, 120_001)]
        for start, label in (("", "Earlier"), ("?from=0", "Later")):
            path, pages = f"{run}/log{start}", []
            while path:
                page = self.page(path)
                self.assertLess(len(page), 400_000)
                pages.append(lines(page))
                link = re.search(f'href="([^"]+)">{label}', page)
                path = link and not link[1].endswith("before=0") and link[1]
            pages = pages if start else pages[::-1]
            self.assertTrue([line for page in pages for line in page] == expected, label)
        found = lines(self.page(run + "/log?find=1234"))
        self.assertEqual(found, [line for line in expected if "1234" in line])
        for query in ("from=-1", "before=x", "after=99999999999", "from=9&before=2"):
            self.page(f"{run}/log?{query}")

    def test_a_follower_gets_each_line_once(self):
        code = "printf 'one\\ntw'; until test -e go; do sleep 0.1; done; echo o"
        self.place.write("job", f"step talk {{ run `{code}` {HARMLESS} }}")
        self.addCleanup((self.place.runbooks / "go").touch)
        run = self.ada.start("job")
        path = f"/run/{run['run']}/log"
        page = eventually(lambda: lines(text := self.page(path)) == ["one", "tw"] and text)
        self.assertEqual(lines(page.split("data-unfinished")[1]), ["tw"])
        (self.place.runbooks / "go").touch()
        more = re.search(r'data-more="([^"]+)"', page)[1]
        page = eventually(lambda: "data-more" not in (text := self.page(more)) and text)
        self.assertEqual(lines(page), ["two"])


class Environments(ConfiguredTest):
    def test_production_and_protected_environments_stand_out(self):
        rest = "[environment pre-prod]\n[environment live]\n[environment eu-prod2]\n"
        self.configure(rest=rest)
        self.place.write("work", ACT)
        expected = {
            "prod": ["Production prod"],
            "eu-prod2": ["Production eu-prod2"],
            "live": ["Protected environment live"],
            "pre-prod": [],
            "staging": [],
        }
        for name in expected:
            self.run_in(name, "work")
        self.configure(rest=rest.replace("live]", "live]\ncommitted-only"))
        self.serve()
        for run in self.place.runs():
            name = run["environment"]
            for path in (f"/run/{run['run']}/rollback", f"/start/work?environment={name}"):
                bands = re.findall(r'<p class="band">(.*?)</p>', self.ada.send("GET", path).text)
                self.assertEqual(list(map(words, bands)), expected[name], path)
        marked = re.findall(r'"environment critical">([^<]+)', self.ada.send("GET", "/").text)
        self.assertCountEqual(marked, ["prod", "eu-prod2", "live"])
