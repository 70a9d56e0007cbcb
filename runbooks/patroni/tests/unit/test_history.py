"""Who has led, who would lead, and what each choice would lose."""

import os
import re

from recordings import recorded

from reprise_patroni.diagnosis.outlook import failover_of
from reprise_patroni.diagnosis.report import outputs_of
from reprise_patroni.examine import logs
from reprise_patroni.examine.log_events import events_of


def promoted(age, detail):
    return f"{age}\t1\t0\tpromoted\t{detail}"


def test_each_change_has_one_line_also_if_patroni_has_forgotten_it():
    history = {"promotions": [promoted(9000, "pg1"), promoted(300, "pg3")]}
    cluster = recorded(
        "healthy",
        pg1={**history, "events": []},
        pg2={**history, "events": [promoted(600, 3)]},
        pg3={**history, "events": [promoted(302, 4), promoted(30, 5)]},
    )
    assert re.findall(".*leader change.*", outputs_of(cluster)["overview"]) == [
        "  30 s ago, leader change to pg3",
        "  5 min ago, leader change from pg2 to pg3",
        "  10 min ago, leader change from pg1 to pg2",
    ]


def test_two_promotions_of_one_member_are_two_events():
    log = [(at, f"LOG:  selected new timeline ID: {n}") for at, n in ((10, 2), (90, 4))]
    assert [e.age for e in events_of(log, 100, "")] == [10, 90]


def test_a_copied_log_counts_from_the_members_own_start(tmp_path):
    (label := tmp_path / "backup_label.old").touch()
    now = int(label.stat().st_ctime)
    os.utime(label, (now - 100, now - 100))
    start = "LOG:  starting PostgreSQL"
    copied, own = [(now - 200, start), (now - 50, "theirs")], [(now - 2, start), (now + 9, start)]
    assert logs.own_lines(copied + own, tmp_path) == own
    label.unlink()
    assert logs.own_lines(copied + own, tmp_path) == copied + own


def test_the_priority_decides_between_replicas_that_keep_up():
    def heir(lag):
        cluster = recorded(
            "healthy", pg1={"unflushed": ["pg2\t0", f"pg3\t{lag}"]}, pg3={"priority": 2}
        )
        return failover_of(cluster).best.name

    assert (heir(500), heir(900_000)) == ("pg3", "pg2")


def test_a_loss_is_given_in_commits_where_they_are_known():
    member = recorded("healthy", pg1={"position": 999}).members[0]
    assert member.commits_in(100) == ""
    member.commits = ("500", "600", "900", "950")
    assert [member.commits_in(n) for n in (10, 50, 100, 900)] == [
        "0 commits",
        "1 commit",
        "2 commits",
        "at least 3 commits",
    ]
