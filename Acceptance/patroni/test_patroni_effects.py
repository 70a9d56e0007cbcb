"""Everyday mishaps during the procedures, judged by what the cluster does afterwards."""

import subprocess

import pytest
from lab_cluster import LAB, eventually, run, said
from pools import VARIANT, Bench, tell_haproxy
from procedures import update, verify_backup

pytestmark = pytest.mark.soak
HAPROXY = "/etc/haproxy/haproxy.cfg"


def test_the_leader_stays_where_clients_reach_it(cluster):
    with cluster.running(VARIANT):
        statistics = "$a listen stats\\n  mode http\\n  bind :7000\\n  stats uri /"
        port_in_a_rule = "s/ port 8008//; /option httpchk/a http-check connect port 8008 ssl"
        for edit in (f"/server pg2/d; {statistics}", port_in_a_rule):
            cluster.on("pg3", "sed", "-i", edit, HAPROXY)
            cluster.on("pg3", "systemctl", "restart", "haproxy")
            cluster.refuses(
                "pg2 is not a server of HAProxy's primary on pg3", "switchover", candidate="pg2"
            )
        cluster.list_in_inventory("pg1", "pg2")
        # Nothing tells this run about the HAProxy.
        text = said(
            cluster.start(
                "switchover", status=1, candidate="pg2", pgbouncers="pg3", max_pause="10s"
            )
        )
        assert "so pg1 is the leader again" in text
        assert cluster.leader() == "pg1"
        with Bench(cluster, ["pg3"]) as bench:
            cluster.start("switchover", haproxies="http://pg3:7000", pgbouncers="pg3")
            assert cluster.leader() == "pg3"
            bench.wait()


def test_the_running_haproxy_is_asked(cluster):
    """Its files name every member throughout."""
    reason = "pg2 is not a server of HAProxy's primary on pg3"
    with cluster.running(VARIANT):
        tell_haproxy(cluster, "pg3", "disable server primary/pg2")
        cluster.refuses(reason, "switchover", candidate="pg2")
        cluster.on("pg3", "sed", "-i.whole", "/server pg2/d", HAPROXY)
        cluster.on("pg3", "systemctl", "restart", "haproxy")
        cluster.on("pg3", "mv", f"{HAPROXY}.whole", HAPROXY)
        cluster.refuses(reason, "switchover", candidate="pg2")
        cluster.on("pg3", "systemctl", "reload", "haproxy")
        eventually(lambda: "primary,pg2" in tell_haproxy(cluster, "pg3", "show stat"))
        cluster.start("switchover", candidate="pg2")
        assert cluster.leader() == "pg2"


def test_a_leader_that_can_not_archive_hands_back(cluster):
    with cluster.running({}):
        cluster.on("pg3", "sed", "-i", "s/^.main./[other]/", "/etc/pgbackrest.conf")
        text = said(cluster.start("switchover", status=1, candidate="pg3"))
        assert "archiving worked before" in text
        assert "Check SELECT archived_count" in text and "Answer archived_count =" in text
        assert cluster.leader() == "pg1"
        cluster.assert_serves("pg1")


def test_a_rollback_to_a_leader_that_can_not_archive_fails(cluster):
    with cluster.running({}):
        cluster.start("switchover", candidate="pg2")
        cluster.on("pg1", "sed", "-i", "s/^.main./[other]/", "/etc/pgbackrest.conf")
        done = cluster.reprise("rollback", "switchover", "--yes", status=None)
        assert "archiving worked before" in said(done.stdout + done.stderr) and done.returncode
        cluster.on("pg1", "sed", "-i", "s/^.other./[main]/", "/etc/pgbackrest.conf")
        cluster.sql("pg1", "SELECT txid_current(), pg_switch_wal()")
        cluster.reprise("rollback", "switchover", "--yes")
        cluster.assert_serves("pg1")


def test_a_restart_hands_back_if_commits_hang(cluster):
    """As the leader, pg2 would wait for itself."""
    with cluster.running({}):
        cluster.edit("pg3", "$a tags: {nofailover: true}")
        cluster.configure(postgresql={"parameters": {"synchronous_standby_names": "pg2"}})
        eventually(lambda: cluster.sql("pg2", "SHOW synchronous_standby_names") == "pg2")
        assert "commits worked before" in said(cluster.start("restart", status=1))
        assert cluster.leader() == "pg1"
        cluster.assert_serves("pg1")


@pytest.mark.parametrize("listed", ["pg1 pg2", "pg2 pg3"])
def test_a_leader_outside_the_inventory_is_probed_too(cluster, listed):
    with cluster.running({}):
        cluster.on("pg3", "sed", "-i", "s/^.main./[other]/", "/etc/pgbackrest.conf")
        cluster.list_in_inventory(*listed.split())
        assert "archiving worked before" in said(
            cluster.start("switchover", status=1, candidate="pg3")
        )
        assert cluster.leader() == "pg1"
        cluster.assert_serves("pg1")


def test_a_new_member_needs_what_the_catalogs_use(cluster):
    library = "/usr/lib/postgresql/15/lib/hstore.so"
    with cluster.running({"LAB_SPARES": "1"}):
        cluster.list_in_inventory(*cluster.all_hosts)
        cluster.sql("pg1", "CREATE EXTENSION hstore")
        cluster.on("pg4", "mv", library, "/root/away")
        cluster.refuses("uses the library $libdir/hstore", "add-member", member="pg4")
        cluster.on("pg4", "mv", "/root/away", library)
        for host in cluster.hosts:
            cluster.on(host, "install", "-d", "-opostgres", "/srv/fast")
        cluster.sql("pg1", "CREATE TABLESPACE fast LOCATION '/srv/fast'")
        cluster.on("pg4", "tee", "/etc/fstab", input="tmpfs /srv/fast tmpfs noauto 0 0\n")
        cluster.refuses(
            "/srv/fast is in /etc/fstab, but is not mounted", "add-member", member="pg4"
        )
        cluster.sql("pg1", "DROP TABLESPACE fast")
        unreadable = "/var/lib/postgresql/15/main/notes"
        cluster.on("pg1", "install", "-m600", "/dev/null", unreadable)
        text = said(cluster.start("add-member", status=1, member="pg4", patience="5m"))
        assert "the clone keeps failing" in text and "Permission denied" in text


def test_a_new_member_has_no_older_extension(cluster):
    control = "/usr/share/postgresql/15/extension/pg_stat_statements.control"
    with cluster.running({"LAB_SPARES": "1"}):
        cluster.list_in_inventory(*cluster.all_hosts)
        cluster.sql("pg1", "CREATE EXTENSION pg_stat_statements")
        cluster.on("pg4", "sed", "-i", "s/1[.]10/1.9/", control)
        cluster.refuses("uses pg_stat_statements 1.10", "add-member", member="pg4")


def test_a_new_member_has_the_plugin_that_a_role_preloads(cluster):
    lib = "/usr/lib/postgresql/15/lib"
    with cluster.running({"LAB_SPARES": "1"}):
        cluster.list_in_inventory(*cluster.all_hosts)
        for host in cluster.hosts:
            cluster.on(host, "install", "-Dt", f"{lib}/plugins", f"{lib}/auto_explain.so")
        cluster.sql("pg1", "CREATE ROLE x; ALTER ROLE x SET local_preload_libraries = auto_explain")
        cluster.refuses("uses the library $libdir/plugins/auto_explain", "add-member", member="pg4")


def test_an_upgrade_needs_even_what_a_replica_has_always_lacked(cluster):
    with cluster.running({"LAB_POSTGRES": "14"}):
        cluster.sql("pg1", "CREATE EXTENSION hstore")
        # Version 14 is mounted read-only.
        for version in (14, 15):
            library = f"/usr/lib/postgresql/{version}/lib/hstore.so"
            cluster.on("pg3", "mount", "--bind", "/dev/null", library)
        cluster.refuses("uses the library $libdir/hstore", "upgrade", version="15")
        share = cluster.sql("pg3", "SELECT setting FROM pg_config WHERE name = 'SHAREDIR'")
        cluster.on("pg3", "mount", "-t", "tmpfs", "tmpfs", f"{share}/extension")
        cluster.on("pg3", "mv", "/usr/share/postgresql/15/extension/hstore.control", "/root")
        cluster.refuses("15/bin: hstore", "upgrade", version="15")


def test_a_clone_whose_source_is_lost_starts_again(cluster):
    copying = "SELECT pid FROM pg_stat_progress_basebackup WHERE backup_streamed > 0"
    with cluster.running({"LAB_SPARES": "1"}):
        cluster.list_in_inventory(*cluster.all_hosts)
        cluster.edit("pg2", "s/checkpoint: fast/&, max-rate: 1M/")
        inputs = {"member": "pg4", "like": "pg2", "patience": "3m"}
        command = cluster.command(*cluster.arguments("add-member", inputs), "--reconnect-for=5s")
        with subprocess.Popen(command, stdin=subprocess.DEVNULL):
            eventually(lambda: cluster.sql("pg1", copying))
            run(LAB, "lose", "pg1")
        text = said(cluster.reprise("show", "add-member", status=None).stdout)
        assert "the clone's source 192.0.2.11 is lost" in text
        cluster.reprise("resume", "add-member", "--without=pg1", "--yes")
        assert cluster.sql("pg4", "SELECT status FROM pg_stat_wal_receiver") == "streaming"


def test_an_update_that_loses_a_library_restarts_nothing(cluster):
    procedure = update.Procedure(cluster)
    if reason := procedure.unavailable():
        pytest.skip(reason)
    with cluster.running({}):
        procedure.prepare()
        cluster.sql(procedure.former, "CREATE EXTENSION hstore")
        started = cluster.each("postmaster_start_time")
        apt, packages = " ".join(update.APT), " ".join(procedure.packages(procedure.new))
        install = f"{apt} update; {apt} install {packages}; rm /usr/lib/postgresql/15/lib/hstore.so"
        # The later runs find the library missing from the start.
        for command, *options in ([install], ["true"], ["true", "--limit=pg2"]):
            text = said(cluster.start("update", *options, status=1, install=command))
            assert "uses the library $libdir/hstore" in text
            assert cluster.each("postmaster_start_time") == started


def test_a_reboot_that_loses_a_tablespace_stops_the_run(cluster):
    with cluster.running({}):
        for host in cluster.hosts:
            cluster.on(host, "mount", "--mkdir", "-ttmpfs", "tmpfs", "/srv/fast")
            cluster.on(host, "chown", "postgres", "/srv/fast")
        cluster.sql("pg1", "CREATE TABLESPACE fast LOCATION '/srv/fast'")
        text = cluster.start("restart", "--limit=pg2", status=1, reboot="true", patience="40s")
        assert "/srv/fast is empty or missing" in said(text)
        cluster.assert_serves("pg1")


def test_without_the_root_role_no_member_is_stopped(cluster):
    script = """etcdctl user add root:lab; etcdctl user grant-role root root; etcdctl user add patroni:lab
        etcdctl role add own; etcdctl role grant-permission own --prefix readwrite /service/
        etcdctl user grant-role patroni own; etcdctl auth enable"""
    with cluster.running({}):
        for host in cluster.hosts:
            cluster.edit(host, "s/^etcd3:/&\\n  username: patroni\\n  password: lab/")
        for host in reversed(cluster.hosts):
            cluster.on(host, "systemctl", "stop", "patroni")
        cluster.on("pg1", "sh", "-ec", script)
        for host in cluster.hosts:
            cluster.on(host, "systemctl", "start", "patroni")
            eventually(lambda: cluster.rest("pg1", "/primary"))
        assert cluster.leader() == "pg1"
        cluster.refuses("lacks the root role", "remove-member", member="pg3")


def test_a_backup_has_all_that_its_catalog_lists(cluster):
    with cluster.running({}):
        procedure = verify_backup.Procedure(cluster)
        procedure.prepare()
        procedure.sql("CREATE MATERIALIZED VIEW totals AS SELECT generate_series(1, 999) n")
        procedure.sql("CREATE INDEX sums ON totals (n); CHECKPOINT")
        # Each page that is left has the right checksum.
        for name, damage, words in (
            ("sums", "truncate -s 16k", "bt_index_check"),
            ("totals", "rm", "totals is missing"),
        ):
            file = "/var/lib/postgresql/15/main/" + procedure.sql(
                f"SELECT pg_relation_filepath('{name}')"
            )
            cluster.on("pg1", *damage.split(), file)
            procedure.backrest("--type=full", "backup")
            text = said(cluster.start("verify-backup", status=1))
            assert "DAMAGED" in text and words in text and "reprise rollback" not in text
            assert "Rollback and more" not in text
            assert "Ran SELECT" in text and "STATEMENT" not in text


def test_a_worse_summary_fails_the_run(cluster):
    """The service probes begin after the question, so they excuse what is lost before it."""

    def exclude(host, is_excluded):
        cluster.edit(host, "$a tags: {nofailover: true}" if is_excluded else "/^tags:/d")
        eventually(lambda: ("tags" in cluster.status(host)) == is_excluded)

    with cluster.running({}):
        arguments = cluster.arguments("configure", {"set": "work_mem=8MB"})
        cluster.reprise(*(one for one in arguments if one != "--yes"), status=75)
        exclude("pg2", True)
        exclude("pg3", True)
        done = cluster.reprise("resume", "configure", "--yes", status=1)
        assert "before this run: A failover would NOT work" in said(done.stdout + done.stderr)
        assert cluster.sql("pg1", "SHOW work_mem") == "8MB"
        exclude("pg2", False)
        cluster.configure(
            paused_pools=1, reprise={"paused_pools": {"run": "x", "was": "null", "is": "1"}}
        )
        done = cluster.reprise("resume", "configure", status=1)
        forget = "patronictl edit-config -s paused_pools=null"
        assert forget in said(done.stdout + done.stderr)
        cluster.on("pg2", *forget.split(), "--force")
        done = cluster.reprise("resume", "configure")
        text = said(done.stdout + done.stderr)
        assert text.count("A failover would work now") == 1 and "NOT work" not in text
