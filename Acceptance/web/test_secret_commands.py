"""An adoption compares the configured commands of secrets by their text."""

from configured import ConfiguredTest


class SecretCommands(ConfiguredTest):
    def test_two_commands_that_are_shown_with_one_number_differ(self):
        self.place.write("work", 'secret t from env "T" step s { check `test "${t#pass}" = 2590` }')
        self.configure("secret = t from command echo pass1002")
        self.run_in("prod", "work", status=1)
        self.configure("secret = t from command echo pass2590")
        self.place.reprise("resume", "work", "--adopt", "--yes")
