"""Steps that run on every balancer, or on the engine's machine, for each server."""

import re
import shlex

from fleet import SHELL

ROLLOUT = """
hosts lb is "lb-1", "lb-2"
hosts web is "web-1", "web-2"
rolling web by 1 {
  step drain on lb for web {
    run `test ! -e ~/broken && note out $host`
    rollback at end anytime `note in $host`
  }
  step restart on web { run `note restart` rollback `note back` }
}
"""
WHOLE = ["out web-1", "in web-1", "out web-2", "in web-2"]


def prepare(desk):
    hosts = desk.add_hosts("lb-1", "lb-2", "web-1", "web-2")
    desk.write("work", f'inventory "hosts.txt"\n{SHELL}{ROLLOUT}')
    return hosts


def test_a_resume_repeats_only_the_balancer_that_failed(desk):
    first, second, server, _ = prepare(desk)
    (second.home / "broken").touch()
    text = desk.reprise("run", "work", *desk.login, status=1)
    assert "✗ drain on lb-2 for web-1" in text and server.notes() == []
    tasks = [row for row in desk.json("show", "work") if row.get("step") == "drain"]
    assert [(row["host"], row["delegate"], row["state"]) for row in tasks] == [
        ("web-1", "lb-1", "done"),
        ("web-1", "lb-2", "failed"),
    ]
    (second.home / "broken").unlink()
    desk.reprise("resume", "work")
    assert first.notes() == second.notes() == WHOLE


def test_the_printed_command_goes_on_without_a_lost_balancer(desk):
    first, second, _, server = prepare(desk)
    second.disconnect()
    text = desk.reprise("run", "work", *desk.login, "--reconnect-for=1s", status=69)
    command = re.search(r"reprise (resume \w+ .*--without lb-2.*)", text)[1]
    desk.reprise(*shlex.split(command))
    assert first.notes() == WHOLE and server.notes() == ["restart"]


def test_a_step_for_a_group_runs_here_and_logs_in_nowhere(desk):
    rows = "".join(f"web-{number},127.0.0.1,1,i-{number}\n" for number in range(40))
    (desk.runbooks / "hosts.txt").write_text("name,address,port,instance\n" + rows)
    desk.write_steps("step leave for db { run `echo $host_instance >> left` rollback `true` }")
    assert "runs on this machine" in desk.reprise("plan", "work")
    desk.run()
    left = (desk.runbooks / "left").read_text().split()
    assert sorted(left) == sorted(f"i-{number}" for number in range(40))
