"""Code reaches the hosts, and the interpreter, that the runbook names."""


def test_batches_grow_and_the_rollout_stops_past_its_tolerance(desk):
    hosts = desk.add_hosts("a", "b", "c", "d")
    desk.write_steps("""
      rolling db by 1, 2 {
        on failure continue up to 1
        step install on db { run `note $db; test "$host" = c` no rollback "a test" }
      }
    """)
    desk.run(status=1)
    assert [host.notes() for host in hosts] == [["a"], ["b c"], ["b c"], []]


def test_a_shell_check_follows_an_action_in_another_language(desk):
    [host] = desk.add_hosts("a")
    desk.write_steps("""
      step mixed on db {
        run ```
          #!/usr/bin/python3
          open("notes", "w").write("python")
        ```
        check `grep -q python notes`
        no rollback "a test"
      }
    """)
    desk.run()
    assert host.notes() == ["python"]
