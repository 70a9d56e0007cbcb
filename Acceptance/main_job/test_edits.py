"""An edit is never passed over, and the first printed command takes it safely."""

import os
import pty
import re
import shlex

import pytest
from served import REPRISE, eventually

PUBLISH = """input version = 1
step fetch { run `echo "$version" > staged` rollback `rm staged` }
step ready { check `test -e ready` }
step publish { run `cp staged published` no rollback "customers have it" }"""

CONVERT = """input notice = "Back son"
step banner { run `echo "$notice" > banner` rollback `rm banner` }
step cents { run `echo $(($(cat price) * 100)) > new; mv new price` no rollback "has a backup" }
step ready { check `test -e ready` }"""


def choices(screen):
    """The arguments of each printed `resume`, in order."""
    return [shlex.split(text) for text in re.findall(r"reprise (resume .*)", screen)]


def text(desk, name):
    file = desk.runbooks / name
    return file.read_text().strip() if file.exists() else None


def write(desk, steps):
    desk.write("work", steps.replace("HERE", str(desk.runbooks)))


def fail_at_the_gate(desk, steps, *options):
    write(desk, steps)
    desk.run(*options, status=1)
    (desk.runbooks / "ready").touch()


def with_local_hosts(desk, *names):
    rows = "".join(f"{name},local\n" for name in names)
    (desk.runbooks / "hosts.txt").write_text("name,reprise_connection\n" + rows)


def answer(desk, words, *replies):
    """Runs reprise at a terminal. Each reply is the text to wait for, and a function that gives the line to type."""
    ours, theirs = pty.openpty()
    terminal = {"stdin": theirs, "stdout": theirs, "stderr": theirs}
    process = desk.spawn("setsid", "--ctty", REPRISE, *words, **terminal)
    os.set_blocking(ours, False)
    screen = bytearray()

    def shows(wanted):
        try:
            screen.extend(os.read(ours, 1 << 16))
        except BlockingIOError:
            pass
        return wanted in screen.decode(errors="replace")

    try:
        for prompt, reply in replies:
            eventually(lambda prompt=prompt: shows(prompt) or process.poll() is not None)
            assert process.poll() is None, screen
            os.write(ours, reply().encode() + b"\n")
        eventually(lambda: shows("\0") or process.poll() is not None)
        return process.wait()
    finally:
        os.close(ours)
        os.close(theirs)


@pytest.mark.parametrize("choice, published", [(0, "2"), (-1, "1")])
def test_a_plain_resume_starts_nothing_after_an_edit(desk, choice, published):
    fail_at_the_gate(desk, PUBLISH)
    write(desk, PUBLISH.replace("= 1", "= 2"))
    screen = desk.reprise("resume", "--yes", status=75)
    assert text(desk, "published") is None
    desk.reprise(*choices(screen)[choice])
    assert text(desk, "published") == published


def test_the_original_is_chosen_once_for_each_edit(desk):
    write(desk, PUBLISH)
    desk.run(status=1)
    write(desk, PUBLISH.replace("= 1", "= 2"))
    desk.reprise("resume", "--original", status=1)
    desk.reprise("resume", status=1)
    write(desk, PUBLISH.replace("= 1", "= 3"))
    desk.reprise("resume", status=75)
    assert sum("original" in note for (note,) in desk.history("decision", "note")) == 1


def test_what_does_not_affect_the_run_is_no_edit(desk):
    fail_at_the_gate(desk, PUBLISH)
    write(desk, "// Published on Fridays.\n" + PUBLISH.replace("step ready", 'step ready "Ready"'))
    desk.reprise("resume")


def test_an_edit_with_a_mistake_leaves_only_the_original(desk):
    fail_at_the_gate(desk, PUBLISH)
    write(desk, PUBLISH + "\nstep {")
    (original,) = choices(desk.reprise("resume", status=65))
    desk.reprise(*original)
    assert text(desk, "published") == "1"


def test_a_file_of_inputs_is_read_again(desk):
    file = desk.directory / "release.yml"
    file.write_text("version: 2\n")
    fail_at_the_gate(desk, PUBLISH, "--input=@release.yml")
    file.write_text("version: 3\n")
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert text(desk, "published") == "3"


def test_a_typed_input_still_wins_over_its_file(desk):
    file = desk.directory / "release.yml"
    file.write_text("version: 2\n")
    fail_at_the_gate(desk, PUBLISH, "--input=@release.yml", "--input=version=5")
    file.write_text("version: 3\n")
    desk.reprise("resume")
    assert text(desk, "published") == "5"


def test_an_inventory_that_only_ansible_reads_hides_no_edit(desk):
    program = desk.directory / "bin/ansible-inventory"
    hosts = (
        '{"_meta": {"hostvars": {"a": {"ansible_connection": "local"}}}, "all": {"hosts": ["a"]}}'
    )
    program.write_text(f"#!/bin/sh\necho '{hosts}'\n")
    program.chmod(0o755)
    (desk.runbooks / "hosts.ini").write_text("[app]\na ansible_connection=local\n")
    steps = (
        'inventory "hosts.ini" hosts app is "a" step purge on app { run `CODE` no rollback "gone" }'
    )
    write(desk, steps.replace("CODE", "echo old >> log; false"))
    desk.run(status=1)
    write(desk, steps.replace("CODE", "echo new >> log"))
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert (desk.directory / "log").read_text().split() == ["old", "new"]


@pytest.mark.parametrize("words", [["resume", "--approve=go"], ["approve", "work", "go"]])
def test_an_approval_does_not_pass_over_a_corrected_file(desk, words):
    write(
        desk,
        """step copy { upload "change.sql" to "HERE/staged" } step go { confirm "Migrate?" }
        step migrate { run `cat staged >> applied` no rollback "has a backup" }""",
    )
    (desk.runbooks / "change.sql").write_text("times 10")
    desk.run(status=75)
    (desk.runbooks / "change.sql").write_text("times 100")
    desk.reprise(*words, status=75)
    desk.reprise(*choices(desk.reprise("resume", status=75))[0], status=75)
    assert text(desk, "applied") is None
    desk.reprise("resume", "--approve=go")
    assert text(desk, "applied") == "times 100"


def test_an_approver_chooses_the_original_once(desk):
    steps = 'step go { confirm "Migrate?" } step put { run `echo old > applied` no rollback "x" }'
    write(desk, steps)
    desk.run(status=75)
    write(desk, steps.replace("old", "new"))
    desk.reprise("approve", "work", "go", "--original")
    desk.reprise("resume")
    assert text(desk, "applied") == "old"


@pytest.mark.parametrize("code, status, applied", [("CODE", 0, "CODE"), ("new", 75, None)])
def test_a_yes_at_the_terminal_does_not_pass_over_an_edit(desk, code, status, applied):
    steps = (
        'step go { confirm "Migrate?" } step migrate { run `echo CODE > applied` no rollback "x" }'
    )
    write(desk, steps)

    def edit_and_agree():
        write(desk, steps.replace("CODE", code))
        return "y"

    assert answer(desk, ["run", "work"], ("[y/n]", edit_and_agree)) == status
    assert text(desk, "applied") == applied


@pytest.mark.parametrize("typed, status, published", [("1", 0, "3"), ("3", 0, "1"), ("", 75, None)])
def test_a_correction_at_a_terminal_is_one_command(desk, typed, status, published):
    fail_at_the_gate(desk, PUBLISH)
    assert answer(desk, ["resume", "--input=version=3"], ("Choose 1 to 3", lambda: typed)) == status
    assert text(desk, "published") == published


def test_a_rewind_that_finds_no_difference_stops(desk):
    fail_at_the_gate(desk, PUBLISH)
    screen = desk.reprise("resume", "--rewind", "--yes", status=75)
    assert text(desk, "published") is None
    desk.reprise(*choices(screen)[0])


def test_the_first_command_takes_the_correction_past_the_canary(desk):
    steps = """input pool = 20
      step canary { run `echo "$pool" > canary` rollback `rm canary` }
      step watch { check `test "$(cat canary)" -lt 100` }
      step ready { check `test -e ready` }
      step others { run `echo "$pool" > others` rollback `rm others` }"""
    fail_at_the_gate(desk, steps)
    screen = desk.reprise("resume", "--input=pool=500", status=75)
    assert "keep canary as it ran, and repeat watch" in " ".join(screen.split())
    desk.reprise(*choices(screen)[0], status=1)
    assert (text(desk, "canary"), text(desk, "others")) == ("500", None)


@pytest.mark.parametrize("choice, price", [(1, "700"), (2, "70000")])
def test_only_the_command_that_says_so_repeats_an_irreversible_step(desk, choice, price):
    (desk.runbooks / "price").write_text("7")
    fail_at_the_gate(desk, CONVERT)
    screen = desk.reprise("resume", "--input=notice=soon", status=75)
    sentence = re.findall(r"To [^:]*:", " ".join(screen.split()))[choice]
    assert ("run cents a second time" in sentence) == (price != "700")
    desk.reprise(*choices(screen)[choice])
    assert (text(desk, "banner"), text(desk, "price")) == ("soon", price)


def test_a_fix_for_one_tenant_does_not_migrate_the_others_again(desk):
    steps = 'for tenant in ["p", "q"] { step migrate { run `CODE; echo "$tenant" >> done` no rollback "x" } }'
    write(desk, steps.replace("CODE", "test $tenant = p"))
    desk.run(status=1)
    write(desk, steps.replace("CODE", "true"))
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert text(desk, "done").split() == ["p", "q"]


def test_one_choice_keeps_a_migration_and_repeats_a_failed_restart(desk):
    write(
        desk,
        """input port = 1
        step conf { run `echo "$port" > conf` rollback `rm conf` }
        step migrate { run `echo once >> done` no rollback "x" }
        step restart { run `cp conf live` check `grep -q 2 live` no rollback "x" }""",
    )
    desk.run(status=1)
    desk.reprise(*choices(desk.reprise("resume", "--input=port=2", status=75))[2])
    assert (text(desk, "done"), text(desk, "live")) == ("once", "2")


def test_a_corrected_check_does_not_repeat_its_action(desk):
    steps = "step add { run `echo row >> rows` check `CHECK` rollback `echo undone >> rows` }"
    write(desk, steps.replace("CHECK", "false"))
    desk.run(status=1)
    write(desk, steps.replace("CHECK", "true"))
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert text(desk, "rows") == "row"


@pytest.mark.parametrize("choice", [0, 1])
def test_the_items_before_a_corrected_one_stay(desk, choice):
    write(
        desk,
        """input tenants: list
        for tenant in tenants {
          step create { run `test "$tenant" != in1tech; echo "+$tenant" >> log` rollback `echo "-$tenant" >> log` }
        }""",
    )
    desk.run("--input=tenants=acme,globex,in1tech,hooli", status=1)
    screen = desk.reprise("resume", "--input=tenants=acme,globex,initech,hooli", status=75)
    desk.reprise(*choices(screen)[choice])
    assert text(desk, "log").split() == [
        "+acme",
        "+globex",
        *["-in1tech"] * choice,
        "+initech",
        "+hooli",
    ]


@pytest.mark.parametrize(
    "way, undone, batches",
    [
        ("--rewind", ["-c", "-d"], ["a b", "c", "d", "e", "f"]),
        ("--adopt", [], ["a b", "c d", "e", "f"]),
    ],
)
def test_a_corrected_batch_size_applies_to_the_unfinished_batches(desk, way, undone, batches):
    with_local_hosts(desk, *"abcdef")
    desk.write_steps(
        """input size = 2
        rolling db by size {
          step restart on db { run `note "+$host"` rollback `note "-$host"` }
          step load { check `test "$db" = "a b" || test -e ready && echo "$db" >> batches` }
        }"""
    )
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    desk.reprise("resume", way, "--input=size=1", "--yes")
    notes = (desk.directory / "notes").read_text().split()
    assert sorted(note for note in notes if note[0] == "-") == undone
    assert text(desk, "batches").splitlines() == batches


def test_a_host_that_is_added_to_a_rollout_undoes_no_batch(desk):
    with_local_hosts(desk, "a", "b")
    desk.write_steps(
        """rolling db by 1 {
          step put on db { run `note "+$host"` rollback `note "-$host"` }
          step load { check `test "$db" = a || test -e ready` }
        }"""
    )
    desk.run(status=1)
    (desk.runbooks / "ready").touch()
    with_local_hosts(desk, "a", "b", "c")
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert (desk.directory / "notes").read_text().split() == ["+a", "+b", "+c"]


def test_a_corrected_rollback_at_end_that_has_run_is_a_difference(desk):
    steps = """phase work { step drain { run `echo 0 > weight` rollback at end `echo WEIGHT > weight` } }
      step ready { check `test -e ready` }"""
    fail_at_the_gate(desk, steps.replace("WEIGHT", "10"))
    write(desk, steps.replace("WEIGHT", "100"))
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert text(desk, "weight") == "100"


def test_a_phase_with_an_apply_is_undone_as_a_whole(desk):
    write(
        desk,
        """phase tls {
          step cert { upload "site.pem" to "HERE/live.pem" }
          step key { upload "site.key" to "HERE/live.key" }
          apply `echo "$(cat live.pem)+$(cat live.key)" >> applied; cmp live.pem live.key`
        }""",
    )
    for name, content in {
        "live.pem": "old",
        "live.key": "old",
        "site.pem": "new",
        "site.key": "bad",
    }.items():
        (desk.runbooks / name).write_text(content)
    desk.run(status=1)
    (desk.runbooks / "site.key").write_text("new")
    desk.reprise("resume", "--rewind-to=key", "--rewind", "--yes")
    assert text(desk, "applied").split() == ["new+bad", "old+old", "new+new"]


def test_nothing_is_undone_for_a_version_whose_file_is_missing(desk):
    (desk.runbooks / "app-1").write_text("one")
    fail_at_the_gate(
        desk,
        'input version = 1 step put { upload "app-$version" to "HERE/live" } step ready { check `test -e ready` }',
    )
    assert "app-2" in desk.reprise("resume", "--rewind", "--input=version=2", "--yes", status=64)
    assert text(desk, "live") == "one"


def test_a_file_that_changes_after_its_local_check_is_checked_again(desk):
    (desk.runbooks / "app.conf").write_text("valid")
    fail_at_the_gate(
        desk,
        """step lint { check `grep -q valid ./*.conf` } step ready { check `test -e ready` }
        step put { upload "app.conf" to "HERE/installed" }""",
    )
    (desk.runbooks / "app.conf").write_text("typo")
    desk.reprise("resume", status=1)
    assert text(desk, "installed") is None


def test_a_wrong_name_of_a_lock_leads_to_a_new_run(desk):
    fail_at_the_gate(desk, 'lock "app-$version"\n' + PUBLISH)
    screen = desk.reprise("resume", "--input=version=2", status=65)
    for command in re.search(r"reprise rollback .*", screen)[0].split(" && "):
        desk.reprise(*shlex.split(command)[1:])
    assert text(desk, "published") == "2"


def test_the_same_answer_is_no_correction(desk):
    steps = PUBLISH.replace("input version = 1", 'step which { ask version: int "Which version?" }')
    fail_at_the_gate(desk, steps, "--answer=version=1")
    desk.reprise("resume", "--answer=version=1")
    assert text(desk, "published") == "1"


def test_a_wrong_answer_leads_back_to_its_question(desk):
    steps = PUBLISH.replace("input version = 1", 'step which { ask version: int "Which version?" }')
    fail_at_the_gate(desk, steps, "--answer=version=1")
    screen = desk.reprise("resume", "--answer=version=2", "--yes", status=75)
    desk.reprise(*choices(screen)[0])
    assert text(desk, "published") == "2"


@pytest.mark.parametrize("is_finished", [False, True])
@pytest.mark.parametrize(
    "edited", ["parallel { BACKUP step change after backup CHANGE }", "BACKUP step change CHANGE"]
)
def test_steps_that_may_no_longer_run_side_by_side_are_rewound(desk, edited, is_finished):
    def fill(steps):
        backup = "step backup { require `test -e disk` run `cp data copy` rollback `rm copy` }"
        change = "{ run `echo new > data` rollback `echo old > data` }"
        gate = " step ready { check `test -e ready` }"
        return steps.replace("BACKUP", backup).replace("CHANGE", change) + gate

    (desk.runbooks / "data").write_text("old")
    fail_at_the_gate(desk, fill("parallel { BACKUP step change CHANGE }"))
    (desk.runbooks / "disk").touch()
    if is_finished:
        (desk.runbooks / "ready").unlink()
        desk.reprise("resume", status=1)
        (desk.runbooks / "ready").touch()
    write(desk, fill(edited))
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert (text(desk, "copy"), text(desk, "data")) == ("old", "new")


def test_a_step_that_is_redone_after_a_kept_one_is_named_before_and_at_the_end(desk):
    (desk.runbooks / "price").write_text("1")
    fail_at_the_gate(desk, CONVERT)
    screen = desk.reprise("resume", "--input", "notice=Back soon", status=75)
    assert "keep cents as it ran, and discard the result of banner" in " ".join(screen.split())
    assert "banner ran after it, not before" in desk.reprise(*choices(screen)[1])


def test_a_rewind_is_not_offered_again_for_what_it_would_keep_again(desk):
    (desk.runbooks / "price").write_text("1")
    write(desk, CONVERT)
    desk.run(status=1)
    redoing = choices(desk.reprise("resume", "--input", "notice=Back soon", status=75))[1]
    assert not any("--rewind" in words for words in choices(desk.reprise(*redoing, status=1)))


def test_show_leads_out_of_a_failure_that_a_kept_step_has_caused(desk):
    steps = """step restart { run `cat cache > running` no rollback "a restart" }
    step health { check `test ! -s running` }"""
    (desk.runbooks / "cache").write_text("stale")
    write(desk, steps)
    desk.run(status=1)
    write(desk, 'step clear { run `: > cache` no rollback "a cache" }\n' + steps)
    desk.reprise(*choices(desk.reprise("resume", status=75))[0], status=1)
    shown = desk.reprise("show")
    assert "run restart a second time" in shown
    desk.reprise(*choices(desk.reprise(*choices(shown)[0], status=75))[0])
    assert text(desk, "running") == ""


def test_what_a_wrong_item_has_left_is_not_blamed_on_the_corrected_one(desk):
    steps = """for table in ["adit"] {
      step dump { run `touch "$table.csv"; test "$table" = audit` rollback `rm "$table.csv"` } }"""
    write(desk, steps)
    desk.run(status=1)
    write(desk, steps.replace('"adit"', '"audit"'))
    end = desk.reprise(*choices(desk.reprise("resume", status=75))[0]).split("Still there")[1]
    assert "[adit]" in end and "[audit]" not in end


def test_a_removed_host_whose_change_has_failed_stays_drained(desk):
    with_local_hosts(desk, "a", "b", "c")
    write(
        desk,
        """inventory "hosts.txt" hosts web where name != "" rolling web by 1 {
          step drain on web { run `touch HERE/$host.out` rollback at end `rm HERE/$host.out` }
          step stop on web { run `true` rollback `true` }
          step install on web { run `test $host != b` rollback `true` } }""",
    )
    desk.run(status=1)
    with_local_hosts(desk, "a", "c")
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert [file.name for file in desk.runbooks.glob("*.out")] == ["b.out"]
