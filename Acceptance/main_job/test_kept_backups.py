"""A correction does not lose the backup of what a step without a rollback has destroyed."""

import pytest
from test_edits import choices, fail_at_the_gate, text, write

BACKUP = 'step backup { run `cp "$table" "$table.$suffix"` rollback `rm "$table.$suffix"` }'
PURGE = 'step purge { run `: > "$table"` no rollback "there is a backup" }'
STEPS = f"""input notice = "old" input table = "orders" input suffix = "bak"
step banner {{ write "HERE/banner" {{ content "$notice" }} }}
{BACKUP}
{PURGE}
step report {{ run `echo "$notice $suffix" > report` rollback `rm report` }}
step ready {{ check `test -e ready` }}"""
SHAPES = {
    "plain": STEPS,
    "no rollback": STEPS.replace('rollback `rm "$table.$suffix"`', 'no rollback "a copy"'),
    "unless": STEPS.replace("step purge {", 'step purge { unless `test ! -s "$table"`'),
    "block": STEPS.replace(
        BACKUP,
        """phase save {
          rollback tidy { step remove { run `rm "$table.$suffix"` } }
          step backup { run `cp "$table" "$table.$suffix"` }
        }""",
    ),
}


def purged(desk, steps):
    for table in ("orders", "users"):
        (desk.runbooks / table).write_text(f"all {table}")
    fail_at_the_gate(desk, steps)


@pytest.mark.parametrize(
    "shape, correction",
    [
        ("plain", "notice=new"),
        ("plain", "suffix=old"),
        ("plain", "table=users"),
        ("no rollback", "table=users"),
        ("unless", "notice=new"),
        ("block", "suffix=old"),
    ],
)
def test_the_first_printed_command_keeps_the_backup(desk, shape, correction):
    purged(desk, SHAPES[shape])
    closing = desk.reprise(*choices(desk.reprise("resume", "--input", correction, status=75))[0])
    assert (text(desk, "orders.bak"), text(desk, "users")) == ("all orders", "all users")
    assert "backup" in closing.partition("From before the correction")[2]
    notice = "new" if correction == "notice=new" else "old"
    assert text(desk, "banner") == notice
    assert text(desk, "report") == f"{notice} {'old' if correction == 'suffix=old' else 'bak'}"


def test_the_backup_stays_if_its_code_is_edited(desk):
    purged(desk, STEPS)
    write(desk, STEPS.replace("cp ", "cp -p "))
    desk.reprise(*choices(desk.reprise("resume", status=75))[0])
    assert text(desk, "orders.bak") == "all orders"


def test_keeping_the_purge_takes_a_word_about_the_backup(desk):
    purged(desk, STEPS)
    words = ["resume", "--rewind", "--input=notice=new", "--accept=purge", "--yes"]
    assert "discard the result of backup" in " ".join(desk.reprise(*words, status=75).split())
    assert text(desk, "orders.bak") == "all orders"
    desk.reprise(*words, "--rerun=backup")
    assert text(desk, "orders.bak") == ""


def test_a_rollback_still_undoes_the_kept_backup(desk):
    purged(desk, SHAPES["block"])
    desk.reprise(*choices(desk.reprise("resume", "--input=notice=new", status=75))[0])
    desk.reprise("rollback", "work", "--yes", status=None)
    assert [text(desk, name) for name in ("orders.bak", "banner", "report")] == [None] * 3


def test_a_corrected_purge_that_is_still_to_come_gets_its_own_backup(desk):
    tell = 'step tell { run `true` no rollback "a message" }'
    purged(desk, STEPS.replace(PURGE, tell) + PURGE)
    desk.reprise(*choices(desk.reprise("resume", "--input=table=users", status=75))[0])
    assert (text(desk, "users.bak"), text(desk, "users")) == ("all users", "")


HALFWAY = STEPS.replace(': > "$table"`', ': > "$table"; test -e ready`')


def test_the_backup_stays_if_the_purge_has_failed_halfway(desk):
    purged(desk, HALFWAY)
    desk.reprise(*choices(desk.reprise("resume", "--input=notice=new", status=75))[0])
    assert (text(desk, "orders.bak"), text(desk, "banner")) == ("all orders", "new")


def test_a_command_that_takes_such_a_backup_again_says_so(desk):
    purged(desk, HALFWAY)
    screen = desk.reprise("resume", "--input=suffix=old", status=75)
    assert "discard the result of backup" in " ".join(screen.split())
