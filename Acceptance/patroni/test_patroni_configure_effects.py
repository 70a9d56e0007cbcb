"""Everyday mishaps during patroni/configure, judged by what the cluster does afterwards."""

import json
import subprocess

import pytest
from lab_cluster import eventually, said

pytestmark = pytest.mark.soak
TRUST, THEIRS = "host all postgres 192.0.2.0/24 trust", "host shop app 198.51.100.0/24 reject"


def rules(cluster):
    return json.loads(cluster.rest("pg1", "/config"))["postgresql"]["pg_hba"]


def test_a_typo_stops_neither_commits_nor_archiving(cluster):
    with cluster.running({}):
        text = cluster.start("configure", status=1, set="synchronous_standby_names=pg_2")
        assert "every commit would hang" in said(text)
        assert "reprise run" in text and "reprise resume" not in text and '"$members"' not in text
        for change, reason in {
            "archive_command='pgbackrest --stanza=mian archive-push %p'": "archiving worked before",
            "default_transaction_read_only=on": "commits worked before",
        }.items():
            text = said(cluster.start("configure", status=1, set=change))
            assert reason in text and "its changes were rolled back" in text
            cluster.assert_serves("pg1")
        for number in range(3):
            cluster.sql("pg1", f"SELECT pg_create_physical_replication_slot('own{number}')")
            cluster.configure(slots={f"own{number}": {"type": "physical"}})
        eventually(lambda: cluster.sql("pg1", "SELECT count(*) FROM pg_replication_slots") == "5")
        cluster.refuses("would be 4, but 5 are in use", "configure", set="max_replication_slots=4")
        cluster.start("configure", set="default_transaction_read_only=on", may_stop="commits")
        assert cluster.sql("pg1", "SHOW transaction_read_only") == "on"


def test_a_colleague_edits_the_configuration_too(cluster):
    login = ("psql", "-XAtw", "-hpg1", "-Upostgres", "-cSELECT 1")
    with cluster.running({}):
        before = rules(cluster)
        said(cluster.start("configure", add_hba=TRUST, set="work_mem=8MB"))
        assert cluster.on("pg2", *login) == "1"
        cluster.configure(
            postgresql={"pg_hba": [*rules(cluster), THEIRS], "parameters": {"work_mem": "9MB"}}
        )
        done = cluster.reprise("rollback", "configure", "--yes", status=None)
        text = said(done.stdout + done.stderr)
        assert "partly rolled back" in text and "work_mem stays" in text
        assert rules(cluster) == [*before, THEIRS]
        cluster.on("pg2", *login, status=2)

        started = cluster.each("postmaster_start_time")
        command = cluster.command(
            *cluster.arguments("configure", {"set": "max_connections=120"}), "--json"
        )
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as engine:
            events = map(json.loads, engine.stdout)
            assert any(e.get("task", {}).get("step") == "apply/change/serving" for e in events)
            cluster.configure(postgresql={"parameters": {"max_connections": 150}})
            engine.communicate(timeout=300)
        assert engine.returncode == 1
        assert "somebody has changed max_connections" in said(
            cluster.reprise("show", "configure", status=None).stdout
        )
        assert cluster.each("postmaster_start_time") == started


@pytest.mark.parametrize(("name", "old"), [("work_mem", "4MB"), ("shop.cache", "")])
def test_a_rollback_has_patroni_repeat_a_failed_write(cluster, name, old):
    value = f"SELECT current_setting('{name}', true)"
    with cluster.running({}):
        cluster.start("configure", set=f"{name}=8MB", patience="20s")
        file = cluster.sql("pg3", "SHOW config_file")
        cluster.on("pg3", "sh", "-ec", f"chown root {file}; chmod 644 {file}")
        assert cluster.reprise("rollback", "configure", "--yes", status=None).returncode
        assert cluster.sql("pg3", value) == "8MB"
        cluster.on("pg3", "chown", "postgres", file)
        cluster.reprise("rollback", "configure", "--yes")
        assert cluster.sql("pg3", value) == old


def test_patroni_3_repeats_a_failed_write_at_the_advised_restart(cluster):
    with cluster.running({"LAB_PATRONI": "3.3.2"}):
        cluster.start("configure", set="work_mem=8MB", patience="20s")
        file = cluster.sql("pg3", "SHOW config_file")
        cluster.on("pg3", "sh", "-ec", f"chown root {file}; chmod 644 {file}")
        done = cluster.reprise("rollback", "configure", "--yes", status=1)
        assert "run patronictl restart for this member" in said(done.stdout + done.stderr)
        cluster.on("pg3", "chown", "postgres", file)
        cluster.rest("pg3", "/restart", "POST", {})
        cluster.reprise("resume", "configure")
        assert {cluster.sql(host, "SHOW work_mem") for host in cluster.hosts} == {"4MB"}


def test_a_failed_write_is_repeated_before_the_restart_for_an_extension(cluster):
    name, hosts = "pg_stat_statements.max", ("pg2", "pg3", "pg1")
    with cluster.running({}):
        loaded = {"shared_preload_libraries": "pg_stat_statements", name: 1000}
        cluster.configure(postgresql={"parameters": loaded})
        for host in hosts:
            eventually(lambda host=host: cluster.status(host).get("pending_restart"))
            cluster.rest(host, "/restart", "POST", {})
        cluster.leader()
        cluster.start("configure", reset=name, patience="90s")
        assert {cluster.sql(host, f"SHOW {name}") for host in hosts} == {"5000"}
        file = cluster.sql("pg1", "SHOW config_file")
        cluster.on("pg1", "sh", "-ec", f"chown root {file}; chmod 644 {file}")
        started = cluster.each("postmaster_start_time")
        done = cluster.reprise("rollback", "configure", "--yes", status=1)
        assert f"Patroni has not written {name}" in said(done.stdout + done.stderr)
        assert cluster.each("postmaster_start_time") == started
        cluster.on("pg1", "chown", "postgres", file)
        cluster.reprise("rollback", "configure", "--yes")
        assert {cluster.sql(host, f"SHOW {name}") for host in hosts} == {"1000"}


def test_tls_stays_on_for_a_role_that_needs_it(cluster):
    certify = """cd /var/lib/postgresql/15/main
        openssl req -x509 -newkey rsa -nodes -subj /CN=pg -keyout server.key -out server.crt
        chown postgres server.*"""
    client = ("psql", "-XAtw", "host=pg1 user=tls dbname=postgres")
    own = ["hostssl all tls all trust", "host all tls all reject"]
    with cluster.running({}):
        for host in cluster.hosts:
            cluster.on(host, "sh", "-ec", certify)
        cluster.sql("pg1", "CREATE ROLE tls LOGIN")
        cluster.configure(postgresql={"parameters": {"ssl": "on"}, "pg_hba": own + rules(cluster)})
        eventually(lambda: cluster.sql("pg1", "SHOW ssl") == "on")
        cluster.on("pg3", "systemd-run", *client, "-cSELECT pg_sleep(900)")
        eventually(lambda: cluster.sql("pg1", "SELECT 1 FROM pg_stat_activity WHERE usename='tls'"))
        cluster.refuses("would lock out tls from", "configure", set="ssl=off")
        assert cluster.on("pg3", *client, "-cSELECT 1") == "1"


def test_a_consumer_that_has_left_fails_no_rollback(cluster):
    senders = "SELECT state FROM pg_stat_replication WHERE application_name = 'feed'"
    login = "host=pg1 user=replicator password=lab-replication-password application_name=feed"
    with cluster.running({}):
        cluster.on("pg3", "mkdir", "/tmp/feed")
        cluster.on("pg3", "systemd-run", "--unit=feed", "pg_receivewal", "-D/tmp/feed", "-d", login)
        eventually(lambda: cluster.sql("pg1", senders) == "streaming")
        cluster.start("configure", set="work_mem=8MB")
        assert "the consumer feed" in json.dumps(cluster.events("configure"))
        cluster.on("pg3", "systemctl", "stop", "feed")
        cluster.reprise("rollback", "configure", "--yes")
        assert {cluster.sql(host, "SHOW work_mem") for host in cluster.hosts} == {"4MB"}
