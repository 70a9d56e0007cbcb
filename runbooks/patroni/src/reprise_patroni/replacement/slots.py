"""From version 17, pg_upgrade keeps logical slots, but only if they have nothing left to send.

Its --check skips that on a running server, so it would fail only after writes have stopped.
"""

from __future__ import annotations

from reprise_patroni.access.member import Member
from reprise_patroni.refusal import require
from reprise_patroni.system import wait_for

CONFIRMATION_SECONDS = 30
SLOTS = "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary"


def require_consumers(member: Member, seconds: float = CONFIRMATION_SECONDS) -> None:
    """Writes go on until the shutdown, so a slot that is drained now needs its consumer too."""
    idle = member.column(f"{SLOTS} AND NOT active")
    require(
        not idle,
        f"no consumer reads the logical slots {', '.join(idle)}, and pg_upgrade refuses a slot"
        " that has changes left: start the consumers, or drop the slots",
    )
    position = member.execute("SELECT pg_current_wal_flush_lsn()")
    query = f"{SLOTS} AND (confirmed_flush_lsn >= '{position}') IS NOT TRUE"
    wait_for(lambda: not member.column(query), seconds)
    behind = member.column(query)
    require(
        not behind,
        f"the consumers of the logical slots {', '.join(behind)} have not caught up within"
        f" {seconds:g} seconds, and pg_upgrade refuses a slot that has changes left",
    )
