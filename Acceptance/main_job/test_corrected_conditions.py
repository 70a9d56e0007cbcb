"""A correction that meets a condition or a removed host ends as a fresh run would."""

import pytest
from test_corrections import printed
from test_edits import answer, choices


def log(desk):
    return (desk.runbooks / "log").read_text().split()


def list_hosts(desk, *names):
    rows = "".join(f"{name},local\n" for name in names)
    (desk.runbooks / "hosts.csv").write_text("name,reprise_connection\n" + rows)


def write_on_hosts(desk, steps):
    head = 'inventory "hosts.csv" hosts web where name != ""\n'
    desk.write("work", head + steps.replace("HERE", str(desk.runbooks)))


def test_a_rewind_reads_again_what_the_undone_phase_has_changed(desk):
    desk.write(
        "work",
        """
step look { output todo: bool from `test -e made && echo false || echo true` }
phase make when todo {
  step create { run `mkdir made` rollback `rmdir made` }
  step live { check `test -e ok` }
}
""",
    )
    desk.run(status=1)
    (desk.runbooks / "ok").touch()
    screen = desk.reprise("resume", "work", "--rerun", "look", "--yes", status=1)
    screen = desk.reprise(*printed(screen, "--rewind"), status=75)
    desk.reprise(*printed(screen, "--rewind"))
    assert (desk.runbooks / "made").is_dir()


def test_a_new_answer_keeps_a_step_from_its_remaining_hosts(desk):
    list_hosts(desk, "a", "b")
    write_on_hosts(
        desk,
        """
step choose { ask count: int "How many?" }
step add on web when count > 0 {
  run `test $host = b -o -e HERE/ok; echo $host >> HERE/log`
  rollback anytime `true`
}
""",
    )
    desk.run("--answer", "count=3", status=1)
    (desk.runbooks / "ok").touch()
    desk.reprise("resume", "work", "--rerun", "choose", "--answer", "count=0", "--yes")
    assert log(desk) == ["b"]


def test_an_edited_default_counts_for_the_conditions_that_read_it(desk):
    text = """
input probe = false
phase look when probe { step count { output rows: int = 0 from `echo 900` } }
phase reset when rows > 100 { step wipe { run `echo wipe >> log` rollback `true` } }
step put { run `echo put >> log` rollback `echo unput >> log` }
step live { check `test -e ok` }
"""
    desk.write("work", text)
    desk.run(status=1)
    (desk.runbooks / "ok").touch()
    desk.write("work", text.replace("int = 0", "int = 500"))
    desk.reprise(*printed(desk.reprise("resume", "work", status=75), "--rewind"))
    assert log(desk) == ["put", "unput", "wipe", "put"]


def test_a_removed_host_is_rolled_back_inside_its_drain(desk):
    list_hosts(desk, "a", "b")
    write_on_hosts(
        desk,
        """
rolling web by 1 {
  step drain on web {
    run `echo drain-$host >> HERE/log`
    rollback at end `echo undrain-$host >> HERE/log`
  }
  step put on web { run `true` rollback `echo unput-$host >> HERE/log` }
}
step live { check `false` }
""",
    )
    desk.run(status=1)
    list_hosts(desk, "b")
    desk.reprise(*printed(desk.reprise("resume", "work", status=75), "--adopt"), status=1)
    desk.reprise("rollback", "work", "--yes")
    assert log(desk)[-3:] == ["drain-a", "unput-a", "undrain-a"]


def test_a_rewind_skips_a_phase_that_has_made_an_irreversible_change(desk):
    desk.write(
        "work",
        """
step choose { ask days: int "How many days?" }
phase purge when days > 0 {
  step drain { run `echo drain >> log` rollback at end `echo undrain >> log` }
  step mail { run `echo mail >> log` no rollback "it is sent" }
  step gate { check `test -e ok` }
  step wipe { run `echo wipe >> log` no rollback "it is gone" }
}
step last { run `echo last >> log` rollback `true` }
""",
    )
    desk.run("--answer=days=3", status=1)
    (desk.runbooks / "ok").touch()
    screen = desk.reprise("resume", "--rerun=choose", "--answer=days=0", status=1)
    screen = desk.reprise(*choices(screen)[0], status=75)
    assert "repeats" not in screen
    screen = desk.reprise(*choices(screen)[0])
    assert log(desk) == ["drain", "mail", "undrain", "last"]
    assert "purge/mail" in screen.partition("From before the correction")[2]


def remove_a_host_in_mid_upgrade(desk, drain, put=" on web"):
    name = "$host" if put else "$web"
    list_hosts(desk, "a", "b", "c")
    write_on_hosts(
        desk,
        f"""
rolling web by 1 {{
  step drain{drain} {{ run `echo drain-$web >> HERE/log` rollback at end `echo undrain-$web >> HERE/log` }}
  step put{put} {{ run `true` check `test {name} != b` rollback `echo unput-{name} >> HERE/log` }}
}}
""",
    )
    desk.run(status=1)
    list_hosts(desk, "a", "c")


@pytest.mark.parametrize("drain", ["", " on web"])
@pytest.mark.parametrize("choice, on_b", [(0, ["unput-b", "undrain-b"]), (1, [])])
def test_a_removed_host_is_put_back_only_if_its_work_is_undone(desk, drain, choice, on_b):
    remove_a_host_in_mid_upgrade(desk, drain)
    screen = desk.reprise("resume", "--adopt", "--yes", status=75)
    assert "repeats" not in screen
    desk.reprise(*choices(screen)[choice])
    assert log(desk) == ["drain-a", "undrain-a", "drain-b", *on_b, "drain-c", "undrain-c"]


@pytest.mark.parametrize("put", ["", " on web"])
def test_a_removed_host_stays_drained_after_a_choice_at_the_terminal(desk, put):
    remove_a_host_in_mid_upgrade(desk, " on web", put)
    assert answer(desk, ["resume"], ("Choose 1 to 3", lambda: "2")) == 0
    assert log(desk)[-3:] == ["drain-b", "drain-c", "undrain-c"]
