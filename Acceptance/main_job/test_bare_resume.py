"""Which run a `resume` without a name continues."""


def test_a_one_off_command_is_not_preferred_to_a_stopped_runbook(desk):
    (host,) = desk.add_hosts("db-1")
    desk.write_steps("step ready on db { check `test -e ~/fixed.open` }")
    where = ("all", "--inventory=runbooks/hosts.txt", *desk.login)
    desk.reprise("exec", *where, "echo restart >> ~/notes; false", status=1)
    desk.reprise("resume", status=1)
    assert host.notes() == ["restart"] * 2

    desk.run(status=1)
    desk.reprise("exec", *where, "echo again >> ~/notes; false", status=1)
    host.open("fixed")
    command, work, _ = (run["run"] for run in desk.json("runs"))
    choices = desk.reprise("resume", status=64)
    assert command in choices and work in choices
    assert host.notes().count("again") == 1
    desk.reprise("resume", work)
