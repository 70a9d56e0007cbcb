"""Corrections to `shell`, secrets and rollbacks, and commands that are typed twice."""

import pytest
from test_corrections import printed, report_of


def edit(desk, old, new):
    file = desk.runbooks / "work.runbook"
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


def words(desk, name):
    return (desk.runbooks / name).read_text().split()


def test_a_keep_command_that_is_typed_again_retries_the_failed_action(desk):
    desk.write(
        "work",
        """for t in ["a", "b"] {
          step s { run `test ! -e "locked.$t"; echo "$t" >> log` rollback `true` }
        }""",
    )
    (desk.runbooks / "locked.b").touch()
    desk.run(status=1)
    edit(desk, "echo", "true; echo")
    desk.reprise("resume", "--adopt", "--accept=s", "--yes", status=1)
    (desk.runbooks / "locked.b").unlink()
    desk.reprise("resume", "--adopt", "--accept=s", "--yes")
    assert words(desk, "log") == ["a", "b"]


def test_an_item_that_was_finished_by_hand_is_accepted_beside_an_edit(desk):
    desk.write(
        "work",
        """for t in ["a", "b"] {
          step bill { run `echo "$t" >> log; test "$t" = a` no rollback "charged" }
        }
        step tell { run `ehco told >> log` no rollback "harmless" }""",
    )
    desk.run(status=1)
    edit(desk, "ehco", "echo")
    desk.reprise("resume", "--adopt", "--accept=bill", "--yes")
    assert words(desk, "log") == ["a", "b", "told"]


@pytest.fixture
def exported(desk):
    """The screen after an exported variable was corrected, which no step names."""
    desk.write(
        "work",
        """shell `export DB=app`
        step schema { run `printenv | grep ^D.= >> made` rollback `printenv | grep ^D.= >> dropped` }
        step go { confirm "Go?" }""",
    )
    desk.run(status=75)
    edit(desk, "=app", "=shop")
    return desk.reprise("resume", "--adopt", "--yes", status=75)


def test_a_corrected_environment_rewinds(desk, exported):
    desk.reprise(*printed(exported, "--rewind"), status=75)
    assert (words(desk, "made"), words(desk, "dropped")) == (["DB=app", "DB=shop"], ["DB=app"])


def test_a_kept_step_is_not_undone_in_another_environment_unasked(desk, exported):
    desk.reprise(*printed(exported, "--accept"), status=75)
    desk.reprise("rollback", "work", "--yes", status=75)
    assert not (desk.runbooks / "dropped").exists()


@pytest.mark.parametrize("fault, repeats", [("test -e", False), ("echo y", True)])
def test_a_function_concerns_only_the_code_that_calls_it(desk, fault, repeats):
    desk.write(
        "work",
        """shell ```
          note() { echo x >> log; }
          charge() { echo y >> log; }
          healthy() { test -e ready; }
        ```
        step first { run `note` rollback `true` }
        step bill { run `charge` check `healthy` no rollback "charged" }""",
    )
    desk.run(status=1)
    edit(desk, fault, "touch ready; " + fault)
    screen = desk.reprise("resume", "--adopt", status=75)
    assert ("repeats the action of bill" in screen) == repeats
    desk.reprise(*printed(screen, "--adopt"))
    assert words(desk, "log") == ["x", "y"] + ["y"] * repeats


@pytest.mark.parametrize("rewinds", [True, False])
def test_a_corrected_secret_is_used_or_named(desk, rewinds):
    desk.write(
        "work",
        """secret password from env "PW"
        step config { run `echo "$password" > conf` rollback `rm conf` }
        step login { check `test "$password" = rightpass` }""",
    )
    desk.environment["PW"] = "wrongpass"
    desk.run(status=1)
    desk.environment["PW"] = "rightpass"
    if rewinds:
        screen = desk.reprise("resume", "--rewind", "--yes", status=75)
        screen = desk.reprise(*printed(screen, "--rewind-to"), status=75)
        screen = desk.reprise(*printed(screen, "--rewind-to"))
    else:
        screen = desk.reprise("resume")
    assert words(desk, "conf") == ["rightpass" if rewinds else "wrongpass"]
    assert ("password has changed since config used it" in screen) != rewinds


def test_a_token_that_is_always_new_is_no_correction(desk):
    desk.write(
        "work",
        """secret token from command `echo "token-$$"`
        step fetch { run `test "$token"; echo fetched >> log` rollback `echo undone >> log` }
        step go { confirm "Go?" }
        step use { run `test "$token"; echo used >> log` rollback `echo undone >> log` }""",
    )
    desk.run(status=75)
    assert "changed since fetch used it" in desk.reprise("resume", "--approve=go")
    assert "fromBeforeCorrection" not in report_of(desk)
    desk.reprise("rollback", "work", "--yes")
    assert words(desk, "log") == ["fetched", "used", "undone", "undone"]


def test_a_typo_in_both_action_and_rollback_has_a_way_out(desk):
    desk.write("work", "step stop { run `tuoch stopped` rollback anytime `tuoch started` }")
    desk.run(status=1)
    edit(desk, "tuoch", "touch")
    screen = desk.reprise("resume", "--adopt", status=75)
    assert "stop is undone with its old rollback" in screen
    desk.reprise(*printed(screen, "--rewind"), status=1)
    desk.reprise(*printed(desk.reprise("resume", "--adopt", status=75), "--skip-rollback"))
    assert (desk.runbooks / "stopped").exists()


def test_going_back_to_a_rolled_back_phase_offers_the_edit(desk):
    desk.write(
        "work",
        "phase p { on failure rollback step s { run `tuoch made` rollback anytime `rm -f made` } }",
    )
    screen = desk.reprise("run", "work", status=1)
    edit(desk, "tuoch", "touch")
    screen = desk.reprise(*printed(screen, "--rewind-to"), status=75)
    desk.reprise(*printed(screen, "--rewind-to"))
    assert (desk.runbooks / "made").exists()


def test_a_rewind_takes_an_answer_to_a_question_that_it_repeats(desk):
    desk.write(
        "work",
        """input v = 1
        step fetch { run `echo "$v" > pkg` rollback `rm pkg` }
        step n { ask workers: int "How many?" }
        step install { run `echo "$v" "$workers" > installed` rollback `rm installed` }
        step ok { check v == 2 }""",
    )
    desk.run("--answer=workers=2", status=1)
    desk.reprise("resume", "--rewind", "--input=v=2", "--answer=workers=5", "--yes")
    assert words(desk, "installed") == ["2", "5"]


def test_a_script_that_may_have_read_a_corrected_input_is_named(desk):
    (desk.runbooks / "deploy.sh").write_text('echo "$version" > deployed\n')
    desk.write(
        "work",
        """input version = "v2"
        step plain { run `true` rollback `true` }
        step deploy { run `sh deploy.sh` rollback `rm deployed` }
        step ok { check version == "v3" }""",
    )
    desk.run(status=1)
    correction = ("resume", "--adopt", "--input=version=v3")
    assert "--rewind-to deploy" in desk.reprise(*correction, status=75)
    desk.reprise(*correction, "--rewind-to=deploy", "--yes")
    assert words(desk, "deployed") == ["v3"]


def test_a_function_whose_name_a_step_computes_is_corrected(desk):
    desk.write(
        "work",
        """input service = "web"
        shell `web_deploy() { echo v2 > live; }`
        step deploy { run `"${service}_deploy"` rollback `rm live` }
        step go { confirm "Go?" }""",
    )
    desk.run(status=75)
    edit(desk, "v2", "v3")
    desk.reprise("resume", "--rewind", "--yes", status=75)
    assert words(desk, "live") == ["v3"]
