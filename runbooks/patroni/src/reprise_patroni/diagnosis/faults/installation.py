"""A member's configuration, programs and disks."""

from __future__ import annotations

from reprise_patroni.diagnosis.cluster import Cluster, MemberFacts
from reprise_patroni.diagnosis.rules import Rules
from reprise_patroni.diagnosis.states import CHOWN, ownership

RULES = Rules()
rule = RULES.add
FULL_PERCENT = 95


@rule("Give each member its own `name`, then start Patroni.")
def duplicate_name(m: MemberFacts, c: Cluster) -> object:
    twins = c.where(lambda other: other.member_name == m.member_name)
    return m.member_name and len(twins) > 1 and f"it is named {m.member_name}"


@rule("Install PostgreSQL or fix `postgresql.bin_dir`, then restart Patroni.")
def binaries_missing(m: MemberFacts, c: Cluster) -> object:
    if m.missing_program:
        return f"{m.missing_program} was not found"
    # Our own search may fail only because a stopped unit does not show its PATH.
    is_missed = m.control_error == "FileNotFoundError" and not m.serves
    return is_missed and m.logged(
        "Error when calling pg_controldata: FileNotFound|No such file.*'(pg_ctl|pg_controldata|postgres|initdb|pg_basebackup)'"
    )


@rule("Find the other process with `ss -ltnp` and stop it, then start Patroni.")
def port_in_use(m: MemberFacts, c: Cluster) -> object:
    return not m.serves and m.logged("Address already in use")


@rule(
    "Make the device writable for Patroni's user, or change `watchdog.mode`. Until then this "
    "member can't become the leader.",
    explains=False,
)
def watchdog_unusable(m: MemberFacts, c: Cluster) -> object:
    return m.watchdog_missing and f"the required watchdog {m.watchdog_missing} is not writable"


@rule("Run Patroni as the user of PostgreSQL, and give that user any file that root has created.")
def runs_as_root(m: MemberFacts, c: Cluster) -> object:
    return not m.postgres and m.logged('"root" execution|cannot be run as root')


@rule(CHOWN)
def data_owner(m: MemberFacts, c: Cluster) -> object:
    return m.has_foreign_data and ownership(m)


@rule("Run `chmod 700` on the data directory.")
def data_permissions(m: MemberFacts, c: Cluster) -> object:
    return m.data == "database" and m.data_mode & 0o027 and f"{m.data_dir} has mode {m.data_mode:o}"


@rule("Fix the setting in Patroni's configuration or postgresql.auto.conf, or install the library.")
def bad_parameter(m: MemberFacts, c: Cluster) -> object:
    error = m.logged(
        "FATAL.*(could not (access file|load library)|contains errors|invalid value for parameter"
        '|(requires|cannot be enabled when|cannot be summarized when) "?wal_level)'
    )
    return not m.serves and m.state != "running" and error


@rule(
    "Fix the line now: PostgreSQL runs with its old settings, and would not start again.",
    explains=False,
)
def invalid_settings(m: MemberFacts, c: Cluster) -> object:
    return "; ".join(m.invalid_settings)


@rule("Enlarge the volume, or remove files that are not PostgreSQL's. Never delete from pg_wal.")
def disk_full(m: MemberFacts, c: Cluster) -> object:
    text = f"the data or WAL volume is {m.disk_percent}% full, with {m.disk_free:,} bytes free"
    if m.disk_percent >= FULL_PERCENT or m.has_full_disk:
        return text
    return not m.serves and m.logged("No space left on device$|Disk quota exceeded")
