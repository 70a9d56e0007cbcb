"""The key of `--identity` is offered first, and the agent's keys after it."""

import subprocess

import pytest
from served import eventually

STEP = "step s on db { check `true` }"


def new_key(desk, name):
    path = desk.directory / name
    subprocess.run(["ssh-keygen", "-q", "-ted25519", "-N", "", "-f", path], check=True)
    return path


@pytest.fixture
def add_to_agent(desk):
    socket = desk.directory / "agent"
    desk.spawn("ssh-agent", "-D", "-a", socket)
    desk.environment["SSH_AUTH_SOCK"] = str(socket)

    def add(*keys):
        command = ["ssh-add", "-q", *keys]
        eventually(lambda: subprocess.run(command, env=desk.environment).returncode == 0)

    return add


def test_a_full_agent_does_not_use_up_the_attempts(desk, transport, add_to_agent):
    desk.add_hosts("a")
    add_to_agent(*(new_key(desk, f"other-{number}") for number in range(7)))
    desk.write_steps(STEP)
    desk.run()


def test_the_agent_still_serves_a_host_that_refuses_the_named_key(desk, transport, add_to_agent):
    _, second = desk.add_hosts("a", "b")
    desk.login.remove(f"--identity={second.key}")
    add_to_agent(second.key)
    desk.write_steps(STEP)
    desk.run()
