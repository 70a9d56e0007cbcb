"""A rollback of patroni/configure on a member whose Patroni has missed the old value."""

from unittest import mock

import pytest

from reprise_patroni.configuration import command
from reprise_patroni.configuration.change import Change
from reprise_patroni.configuration.parameters import Parameters
from reprise_patroni.refusal import Refusal

NAME = "max_connections"


def dynamic(value):
    return {"postgresql": {"parameters": {NAME: value}}}


class Stale(command.Configuring):
    def __init__(self, running, file="200", dcs="100", writable=True):
        super().__init__(mock.Mock(), "")
        self.running, self.file, self.dcs, self.writable = running, file, dcs, writable
        self.reloads = 0

    def _get(self, path):
        return dynamic(self.dcs)

    def _change(self, method, path, body):
        self.reloads += 1
        if self.writable:
            self.file = self.dcs
            self.running = self.running or self.file

    def _parameters(self):
        if not self.running:
            raise Refusal("PostgreSQL is down")
        server = Parameters.__new__(Parameters)
        server.file = "postgresql.conf"
        server.settings = {NAME: {"context": "postmaster", "source": "", "reset_val": self.running}}
        server._controlled = {NAME: (100, lambda value: int(value) >= 25)}
        server._compute = lambda name, values: values.get(name, self.file) or "100"
        return server

    def roll_back(self, old="100"):
        with mock.patch.object(command, "RELOAD_SECONDS", 0):
            self.reload(Change.of(dynamic(old), {NAME: "200"}, [], []).dump(), "0")
        return self


@pytest.mark.parametrize("running", ["200", "100", None])
def test_the_file_gets_the_old_value_whatever_the_server_runs_with(running):
    assert Stale(running).roll_back().file == "100"


def test_no_restart_may_follow_while_the_file_can_not_be_written():
    with pytest.raises(Refusal, match="has not written max_connections.*patronictl restart"):
        Stale("200", writable=False).roll_back()


def test_a_member_that_has_the_old_value_is_not_reloaded():
    assert Stale("200", file="100").roll_back().reloads == 0


@pytest.mark.parametrize("old", ["10", "100"])
def test_a_value_that_patroni_ignores_is_not_awaited(old):
    assert Stale("200", file="100", dcs="10").roll_back(old).reloads == 0
