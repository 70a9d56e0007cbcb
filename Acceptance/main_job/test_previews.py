"""`plan` shows what it knows about a file."""

import base64
import textwrap

import pytest

SECRET = "made-up-word"
LOGIN = 'secret pw from env "WORD"\nstep login { check `test -n "$pw"` }\n'
COMMENTS = "".join(f"# comment {n}, which explains a café at length\n" for n in range(2500))


def plan(desk, steps, secret=SECRET):
    desk.environment["WORD"] = secret
    desk.write("work", steps)
    return desk.json("plan", "work")[-1]


@pytest.mark.parametrize("login", ["", LOGIN], ids=["alone", "with a secret"])
@pytest.mark.parametrize(
    "action", ['write "%s" { line "append yes" matching "^append " }', 'upload "new" to "%s"']
)
def test_one_line_of_a_long_file(desk, login, action):
    file = desk.directory / "conf"
    file.write_text(f"{COMMENTS}append no\n{COMMENTS}")
    (desk.runbooks / "new").write_text(f"{COMMENTS}append yes\n{COMMENTS}")
    lines = plan(desk, f"{login}step s {{ {action % file} }}")["difference"].splitlines()
    assert lines[0].startswith("@@ -2498") and len(lines) == 9
    assert lines[4:6] == ["-append no", "+append yes"]


def test_a_secret_beside_the_line_is_masked_and_so_is_what_is_removed(desk):
    file = desk.directory / "conf"
    file.write_text(f"a 1\n{COMMENTS}pass {SECRET}\nb 1\n")
    edits = 'line "a 2" matching "^a " line "b 2" matching "^b "'
    lines = plan(desk, f'{LOGIN}step s {{ write "{file}" {{ {edits} }} }}')[
        "difference"
    ].splitlines()
    assert [line for line in lines if not line.startswith(" #")] == [
        *("@@ -1 +1 @@", "-***", "+a 2"),
        *("@@ -2500 +2500 @@", " pass " + "*" * len(SECRET), "-***", "+b 2"),
    ]


@pytest.mark.parametrize(
    ("secret", "count"), [(SECRET, 1), (SECRET, 2000), ("-----BEGIN PRIVATE KEY-----", 1)]
)
def test_a_secret_far_from_the_change_hides_what_is_removed(desk, secret, count):
    file = desk.directory / "conf"
    file.write_text("former_pass outdated\n" * count + "# comment\n" * 100 + f"{secret}\n")
    edit = 'no line matching "^former_pass "'
    difference = plan(desk, f'{LOGIN}step s {{ write "{file}" {{ {edit} }} }}')["difference"]
    assert difference.splitlines()[1:] == ["-***"] * count + [" # comment"] * 3


def test_a_failing_guard_does_not_show_the_secret_of_another_step(desk):
    desk.environment["WORD"] = SECRET
    (desk.runbooks / "conf").write_text(f"bad line: {SECRET}")
    desk.write("work", "step s { require `cat conf; exit 1` }\n" + LOGIN)
    assert desk.json("plan", "work", status=1)[0]["found"] == "bad line: " + "*" * len(SECRET)


@pytest.mark.parametrize(
    "steps",
    [
        "step s { output v: int from `cat conf` }",
        'step s { output v from `cat conf` } step q { confirm "Go $v?" }',
    ],
)
def test_an_output_does_not_show_the_secret_of_another_step(desk, steps):
    desk.environment["WORD"] = SECRET
    (desk.runbooks / "conf").write_text(f"bad line: {SECRET}")
    desk.write("work", f"{steps}\n{LOGIN}")
    said = desk.reprise("plan", "work", status=1)
    assert "contains a secret" in said and SECRET not in said


def test_an_encoded_secret_that_is_longer_than_the_context_is_masked(desk):
    secret = "".join(str(n * n) for n in range(900))
    encoded = textwrap.fill(base64.b64encode(secret.encode()).decode(), 64)
    file = desk.directory / "conf"
    file.write_text(f"{COMMENTS}{encoded}\na: 1\n{encoded}\n{COMMENTS}")
    row = plan(
        desk, f'{LOGIN}step s {{ write "{file}" {{ line "a: 2" matching "^a: " }} }}', secret
    )
    assert "+a: 2\n" in row["difference"] and "*" * 64 in row["difference"]
    assert not any(line[:8] in row["difference"] for line in encoded.splitlines()[:-1])


@pytest.mark.parametrize(
    ("step", "missing"),
    [
        ('write "%s/typo/f" { line "a" }', "typo"),
        ('write "%s/typo" { line "a" }', "typo"),
        ('unless `false` write "%s/typo" { line "a" }', "typo"),
        ('write "%s/typo/f" { content `touch ran` }', "typo"),
        ('upload "work.runbook" to "%s/typo/f"', "typo"),
        ('upload "./" to "%s/typo/d/"', "typo"),
        ('write "%s/new" { content `touch ran` }', None),
    ],
)
def test_what_is_missing_now_although_an_earlier_step_may_create_it(desk, step, missing):
    first = 'step first { run `true` no rollback "harmless" }'
    row = plan(desk, f"{first}\nstep s {{ {step % desk.directory} }}")
    assert row["verdict"] == "unknown" and not (desk.runbooks / "ran").exists()
    if missing:
        assert row["found"].endswith(f"{desk.directory / missing} does not exist")
        assert row["found"] in desk.reprise("plan", "work")
    else:
        assert "found" not in row


@pytest.mark.parametrize(
    ("action", "found"),
    [
        ('stash "~/nignx/default"', "~/nignx/default matches nothing"),
        ('stash "~/app/conf" "~/app/*.old"', "~/app/*.old matches nothing"),
        ('stash "/etc/ssh"', "only single files"),
        ('stash "~/app/*" to "~/app/old"', "its own destination"),
        ('download "~/typo" to "$host"', "/typo is not a file"),
        ('stash "~/app/conf"', None),
        ('download "~/app/*" to "$host/"', None),
    ],
)
def test_what_a_stash_or_a_download_would_not_find(desk, action, found):
    [host] = desk.add_hosts("db-1")
    (host.home / "app").mkdir()
    (host.home / "app/conf").touch()
    desk.write_steps(f"step s on db {{ {action} }}")
    [row] = desk.json("plan", "work", *desk.login)
    assert row["verdict"] == "wouldRun" and not list(host.home.glob("**/.reprise-stash"))
    if found:
        assert found in row["found"] and row["found"] in desk.reprise("plan", "work", *desk.login)
    else:
        assert "found" not in row


@pytest.mark.parametrize(
    "action",
    ['stash "~/app/$name"', 'stash "$place/conf"', 'download "$place" to "$host"'],
)
def test_a_path_that_is_not_known_yet_is_not_called_missing(desk, action):
    desk.add_hosts("db-1")
    outputs = "output name from `echo conf` output place from `pwd`"
    desk.write_steps(
        f"step first on db {{ run `true` rollback `true` {outputs} }} step s on db {{ {action} }}"
    )
    assert "found" not in desk.json("plan", "work", *desk.login)[-1]
