"""The manual stays short enough to read."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FENCED = re.compile(r"^ *(`{3,})[^`\n]*\n.*?^ *\1`* *$", re.MULTILINE | re.DOTALL)
# Without the empty line before it, it would continue a paragraph or an item of a list.
INDENTED = re.compile(r"\n\n(?: {4}.*\n)+")


def prose(page: str) -> list[str]:
    """The words of a page, without its examples."""
    return INDENTED.sub("\n", FENCED.sub("", page)).split()


def test_examples_do_not_count():
    page = "a\n\n````runbook\nx ```\n```\ny\n````\nb\n\n    z\n    z\n\n- c\n    d\n"
    assert prose(page) == ["a", "b", "-", "c", "d"]


def test_it_has_at_most_40000_words_of_prose_without_the_generated_reference():
    pages = {ROOT / "README.md", *ROOT.glob("docs/**/*.md")} - {ROOT / "docs/commands.md"}
    assert len(pages) > 1
    assert sum(len(prose(page.read_text())) for page in pages) <= 40_000
