"""`line … before` puts a rule above the one that would win over it."""

import pytest

RULE = "host app ada ::1/128 trust\n"
LOCAL = "local all all peer\n"
REJECT = "host all all all reject\n"


def prepare(desk, text, options):
    file = desk.runbooks / "pg_hba.conf"
    file.write_text(text)
    desk.write("work", f'step s {{ write "{file}" {{ line "{RULE.strip()}" {options} }} }}')
    return file


@pytest.mark.parametrize(
    ("old", "options", "new"),
    [
        (LOCAL + REJECT, 'before "reject"', LOCAL + RULE + REJECT),
        (REJECT + REJECT, 'before "^host"', RULE + REJECT + REJECT),
        (LOCAL + REJECT + RULE, 'before "reject"', LOCAL + RULE + REJECT),
        (RULE + LOCAL + REJECT, 'before "reject"', RULE + LOCAL + REJECT),
        (
            "host app md5\n" + LOCAL + REJECT,
            'matching " app " before "^host"',
            RULE + LOCAL + REJECT,
        ),
        (REJECT + RULE, f'before "reject" line "{REJECT.strip()}"', RULE + REJECT),
        (REJECT, 'before "^host" line "host b" before "^host"', RULE + "host b\n" + REJECT),
        (REJECT + "host app md5\n", 'matching " app " before "^host"', RULE + REJECT),
    ],
)
def test_the_line_is_placed_once_and_undone(desk, old, options, new):
    file = prepare(desk, old, options)
    desk.run()
    assert file.read_text() == new
    desk.reprise("rollback", "work", "--yes")
    assert file.read_text() == old
    file.write_text(new)
    desk.run()
    assert file.read_text() == new


def test_without_its_place_the_file_stays_as_it_is(desk):
    file = prepare(desk, LOCAL, 'before "reject"')
    assert "matches the pattern of `before`" in desk.reprise("run", "work", status=1)
    assert file.read_text() == LOCAL
