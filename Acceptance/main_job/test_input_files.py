"""`--input @FILE` reads a file as its format means it, or says why not."""

import pytest

RUNBOOK = """input v = "default"
input items: list = ["none"]
input drain = true
input count = 1
step s { check `printf '%s|' "$v" "$items" "$drain" "$count" > seen` }"""
DEFAULTS = {"v": "default", "items": "none", "drain": "true", "count": "1"}


def run(desk, name, text, status=0, command="run"):
    desk.write("work", RUNBOOK)
    (desk.directory / name).write_text(text)
    return desk.reprise(command, "work", f"--input=@{name}", status=status)


@pytest.mark.parametrize(
    ("name", "text", "values"),
    [
        ("i.yml", "drain: False\nv: no", {"drain": "false", "v": "no"}),
        ("i.yml", "drain: off\ncount: 1_000", {"drain": "false", "count": "1000"}),
        (
            "i.yml",
            '"v": 1.10\nitems: ["a,b", \'c]\', d] # all',
            {"v": "1.10", "items": "a,b\nc]\nd"},
        ),
        ("i.yml", "items: [\n  a, # first\n  b\n]\ndrain: No", {"items": "a\nb", "drain": "false"}),
        ("i.yml", "items: # two\n-   a\n- b # last", {"items": "a\nb"}),
        ("i.yml", "v: it ran with\n  count=9", {"v": "it ran with count=9"}),
        ("i", "---\nv: >-\n  back at\n  noon\n---\n", {"v": "back at noon"}),
        ("i.yml", "v:\u00a0a\nitems:\n\u00a0\u00a0-\u00a0b", {"v": "a", "items": "b"}),
        ("i.yml", "v: a\n\t\n\t# Why.\ncount: 2", {"v": "a", "count": "2"}),
        ("i.yml", "v: |-\n  a\n  # b", {"v": "a\n# b"}),
        ("i.toml", 'items = ["a", "b"]\ncount = 5#five', {"items": "a\nb", "count": "5"}),
        ("i.toml", 'items=[\n  "a",\n  "b",\n]\nv="x\\ty"', {"items": "a\nb", "v": "x\ty"}),
        ("i.toml", "v = 'C:\\new'\nitems = []", {"v": "C:\\new", "items": ""}),
        ("i.toml", "v = '''a''b'''", {"v": "a''b"}),
        ("i.toml", 'v = """ab"""', {"v": "ab"}),
        ("i.toml", 'v = """\n"a"\t\\"\nb \\\n  c\\\\\n""""', {"v": '"a"\t"\nb c\\\n"'}),
        ("i.toml", "v = '''\na\\\n# b'''\ncount = 2", {"v": "a\\\n# b", "count": "2"}),
        ("i.toml", 'v = "caf\\u00e9"', {"v": "café"}),
        ("i", "items = [1, 2]\nv = 'C:\\temp\\new'", {"items": "1\n2", "v": "C:\\temp\\new"}),
        ("i", 'items = [\n  "a", # first\n]\nv = "$HOME"', {"items": "a", "v": "$HOME"}),
        ("i.env", 'v="a\n# b"\nitems=[a, b] # two', {"v": "a\n# b", "items": "a\nb"}),
        ("i.env", "v='it'\\''s'", {"v": "it's"}),
        ("i.ini", "v = #fff\nitems=[a-z]", {"v": "#fff", "items": "[a-z]"}),
        ("i.env", 'items=["a","b"]\nv=["a"]', {"items": "a\nb", "v": '["a"]'}),
        ("i.env", "V= # none\nexport DRAIN=0", {"v": "", "drain": "false"}),
        ("i.env", "v=#fff\nitems='${x}'", {"v": "#fff", "items": "${x}"}),
        ("i.env", "v=pa$word # $HOME", {"v": "pa$word"}),
        ("i.json", '{"drain": "no", "v": "yes"}', {"drain": "false", "v": "yes"}),
    ],
)
def test_a_value_is_read_as_it_was_meant(desk, name, text, values):
    run(desk, name, text)
    expected = "".join(f"{value}|" for value in {**DEFAULTS, **values}.values())
    assert (desk.runbooks / "seen").read_text() == expected


@pytest.mark.parametrize("command", ["plan", "test"])
def test_other_commands_read_it_alike(desk, command):
    run(desk, "i.yml", "drain: no", command=command)


@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        ("i.env", "count=2\nv=hidden${count}", "`v` in line 2 refers to a variable"),
        ("i.env", 'v="$HOME/hidden"', "refers to a variable"),
        ("i.env", "v=hidden$NOT_SET_HERE/x", "refers to a variable"),
        ("i", 'count = 2\nv = "C:\\temp\\hidden"', "`v` in line 2 has a backslash"),
        ("i.env", 'v="hidden\\nb"', "`v` in line 1 has a backslash"),
        ("i.env", "v=hidden count=2", "several"),
        ("i.env", "v=~/hidden", "`~`"),
        ("i.toml", "count = 2\nv = hidden", "`v` in line 2 has no value, or is a text"),
        ("i.env", "v=$(hidden)", "or a command"),
        ("i.env", "v=hidden\nV=hidden", "twice"),
        ("i.yml", "v: “hidden”", "typographic"),
        ("i.yml", "items:\n- - hidden", "nested"),
        ("i.yml", "v: a\n  count: hidden", "line 2 is not valid YAML"),
        ("i.yml", "v: !vault hidden", "tag"),
        ("i.yml", "v: a\n---\nv: hidden", "second document"),
        ("i.yml", "v: a\n---\nv=hidden", "second document"),
        ("i.yml", "v: " + "[" * 9_999 + "hidden", "nested"),
        ("i.env", "count=1\nv: hidden", "line 2 has a `:`"),
        ("i.yml", "items:\n- hidden:", "nested"),
        ("i.yml", 'items: [hidden, ""]', "empty"),
        ("i.yml", "items: [hidden", "expected ',' or ']'"),
        ("i.yml", 'v: "{% if hidden %}"', "template"),
        ("i.yml", "v:hidden", "space"),
        ("i.toml", "[main]\nv = 'hidden'", "section"),
        ("i.toml", "v = 'hidden''b'", "quotes"),
        ("i.env", "v=`cat hidden`", "command"),
        ("i.toml", 'v = """hidden"', "closing quotes"),
        ("i.toml", "v = { hidden = 1 }", "nested"),
        ("i.toml", 'v = "C:\\dir\\hidden"', "escape"),
        ("i.toml", 'items = [["hidden"]]', "nested"),
        ("i.json", '{\n"v": "hidden",\n}', "line 3"),
    ],
)
def test_a_refusal_names_the_cause_and_no_value(desk, name, text, cause):
    said = run(desk, name, text, status=64)
    assert cause in said and "hidden" not in said
