"""A failed check of patroni/configure quotes the values that it has found, but no secret."""

from unittest import mock

import pytest

from reprise_patroni.configuration.change import Change
from reprise_patroni.configuration.command import Configuring
from reprise_patroni.refusal import Refusal


def refusal(command, name, in_dcs="8MB", restarts=False):
    row = {"shown": "4MB", "source": "configuration file", "vartype": "string"}
    server = mock.Mock(settings={name: row}, stale=list)
    server.needing_restart = lambda values: [name] if restarts else []
    commands = Configuring(mock.Mock(), "")
    commands._get = lambda path: {"postgresql": {"parameters": {name: in_dcs}}}
    commands._parameters, commands._waiting = lambda: server, lambda *_: [name]
    with pytest.raises(Refusal) as raised:
        getattr(commands, command)(Change.of({}, {name: "8MB"}, [], []).dump())
    return raised.value.asked, raised.value.answer


@pytest.mark.parametrize("command", ["reloaded", "effective", "restored"])
def test_the_value_that_the_server_runs_with(command):
    quoted = refusal(command, "shared_buffers", restarts=command != "reloaded")
    assert quoted == ("SHOW shared_buffers", "shared_buffers = '4MB'")


def test_a_colleagues_value():
    assert refusal("wanted", "work_mem", "9MB") == ("GET /config", "work_mem = '9MB'")
    assert refusal("wanted", "work_mem", None) == ("GET /config", "work_mem is not set")
    assert refusal("wanted", "archive_command", "x")[1] == "archive_command is not shown"


def test_a_command_from_a_members_file_is_withheld():
    assert refusal("reloaded", "archive_command")[1] == "archive_command is not shown"
