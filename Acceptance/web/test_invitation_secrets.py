"""A copy of the state admits nobody: it has only the hashes of the invitations' secrets."""

import re

from served import ServedTest

OLD, GROUP = "a" * 32, "b" * 32


class InvitationSecrets(ServedTest):
    def test_nothing_that_is_stored_admits_anybody(self):
        place = self.place
        people = place.directory / "state/people"
        people.parent.mkdir(mode=0o700)
        # As 1.3.0 kept them.
        people.write_text(f"{OLD}\tread\taudit\n{GROUP}\tread\tgroup qa\tnever\tview@*\t#group\n")
        place.serve()
        self.assertNotIn(OLD, people.read_text())
        place.client(OLD).api("/runs")
        place.client(GROUP).api("/runs", status=401)
        place.invite("ada").api("/runs")
        words = re.findall(r"\w{32,}", people.read_text())
        self.assertGreaterEqual(len(words), 4)
        for word in words + [word[:32] for word in words]:
            place.client(word).api("/runs", status=401)
