"""Runs are found by host and input without reading the others."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from configured import ConfiguredTest

JOB = """inventory "hosts.txt" hosts web where name != ""
input word = "usual" input pause = 90s input names = ["a", "b"]
step look on web { check `: "$pause $names"; test $word != wrong` }"""


class Labels(ConfiguredTest):
    def found(self, query):
        return [run["run"] for run in self.ada.api("/runs?" + query)["items"]]

    def run_job(self, *words, status=0):
        self.place.reprise("run", "job", *words, status=status)
        return self.place.runs()[0]["run"]

    def shelve(self):
        """That happens at a start, once 32 runs have ended."""
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda n: self.place.reprise("run", f"filler{n}"), range(32)))
        self.place.reprise("run", "filler0")

    def test_a_filter_finds_old_runs_whole_and_reads_no_others(self):
        (self.place.runbooks / "hosts.txt").write_text(
            "name,reprise_connection\na,local\nb,local\n"
        )
        self.place.write("job", JOB)
        for number in range(32):
            self.place.write(f"filler{number}", "step s when false { check `true` }")
        usual = self.run_job("--limit=a")
        rare = self.run_job("--input=word=rare", "--input=pause=2m", "--input=names=x,y")
        wrong = self.run_job("--limit=a", "--input=word=wrong", status=1)
        self.shelve()
        self.serve()
        expected = {
            "host=a": [wrong, rare, usual],
            "host=a&limit=1&after=" + wrong: [rare],
            "host=a&state=failed": [wrong],
            "host=b": [rare],
            "host=c": [],
            "input=word=wrong": [wrong],
            "input=pause=2m": [rare],
            "input=pause=90s": [wrong, usual],
            "input=names=x,y&host=a": [rare],
            "input=word=usual&host=b": [],
        }
        self.assertEqual({query: self.found(query) for query in expected}, expected)

        # An owner of an earlier release ends a run again, and shelves it without its new labels.
        number = f"(SELECT number FROM run WHERE id = '{rare}')"
        self.sql(f"DELETE FROM label WHERE run = {number}")
        self.sql(f"UPDATE summary SET ended = ended + 1 WHERE run = {number}")
        self.assertEqual({query: self.found(query) for query in expected}, expected)

        self.place.reprise("resume", wrong, "--input=word=right", "--rewind", "--yes")
        self.assertEqual(
            (self.found("input=word=right"), self.found("input=word=wrong")), ([wrong], [])
        )

        # A new server would notice the damage if it read this run.
        self.sql(f"UPDATE run SET binding = start WHERE id = '{usual}'")
        self.kill_server()
        self.serve()
        self.assertEqual((self.found("host=b"), self.found("input=word=rare")), ([rare], [rare]))


@pytest.mark.usefixtures("postgres")
class SharedLabels(Labels):
    pass
