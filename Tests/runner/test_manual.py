"""The manual stays short enough to read."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The generated reference, and the pages for contributors.
OTHERS = ["commands", "architecture", "extending", "testing", "releasing"]


def test_its_pages_for_users_have_at_most_42000_words():
    pages = {ROOT / "README.md", *ROOT.glob("docs/**/*.md")}
    pages -= {ROOT / f"docs/{name}.md" for name in OTHERS}
    assert len(pages) > 1
    assert sum(len(page.read_bytes().split()) for page in pages) <= 42_000
