"""The manual stays short enough to read."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def test_it_has_at_most_45000_words_without_the_generated_reference():
    pages = {ROOT / "README.md", *ROOT.glob("docs/**/*.md")} - {ROOT / "docs/commands.md"}
    assert len(pages) > 1
    assert sum(len(page.read_bytes().split()) for page in pages) <= 45_000
