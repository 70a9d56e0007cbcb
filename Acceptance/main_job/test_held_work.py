"""Work is held back while an outcome is unknown, or while another run has the lock."""

from served import REPRISE, eventually


def test_a_doubt_keeps_the_other_branch_from_starting_a_step(desk):
    hosts = crashed, other = desk.add_hosts("a", "b")
    desk.write_steps("""
      parallel {
        step lost on db where name == "a" { run `note begun; gate long` rollback `true` }
        phase other {
          step long on db where name == "b" { run `note begun; gate long` rollback `true` }
          step next on db where name == "b" { run `note next` rollback `true` }
        }
      }
    """)
    desk.kill_when(lambda: all(host.notes() for host in hosts), "run", "work", *desk.login)
    crashed.crash()

    engine = desk.spawn(REPRISE, "resume")
    eventually(lambda: ("lost", "inDoubt") in desk.history("attempt", "step", "state"))
    other.open("long")
    assert engine.wait(90) == 75
    assert other.notes() == ["begun"]


def test_an_action_that_a_slow_shutdown_ends_is_not_rolled_back(desk):
    systemctl, boot = desk.directory / "bin/systemctl", desk.directory / "boot"
    systemctl.write_text("#!/bin/sh\necho stopping\n")
    systemctl.chmod(0o755)
    boot.write_text("first\n")
    desk.environment["REPRISE_BOOT_ID_FILE"] = str(boot)
    # The second branch outlasts the wait after an ordinary signal.
    steps = """
      on failure rollback
      parallel {
        step boot { run `echo x >> starts; kill -TERM $$` check `true` rollback `rm starts` }
        phase meanwhile {
          step wait { check `test -e starts` for 4s within 10s }
          step tell { check `touch waited` }
        }
      }
    """
    desk.write("work", steps)
    desk.kill_when((desk.runbooks / "waited").exists, "run", "work")

    boot.write_text("second\n")
    assert "boot is in doubt" in desk.reprise("resume", "work", status=75)
    desk.reprise("resume", "work", "--accept=boot")
    assert (desk.runbooks / "starts").read_text() == "x\n"


def test_a_run_that_a_host_refuses_a_lock_blocks_no_later_run(desk):
    (host,) = desk.add_hosts("a")
    desk.write_steps("""
      lock "work" on db
      step long on db { run `note begun; gate long` rollback `true` }
    """)
    holder = desk.start(f"--state={desk.directory}/other")
    eventually(host.notes)
    desk.run(status=76)

    host.open("long")
    assert holder.wait(90) == 0
    desk.run()
    assert host.notes() == ["begun", "begun"]
