"""The shipped examples pass `reprise test --image`, with systemd, nginx, HAProxy and PostgreSQL."""

import shutil

import engines
import pytest
from engine_machine import run
from served import ROOT
from throwaway import Bench

EXAMPLES = ROOT / "runbooks/examples"
pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def bench():
    with engines.podman() as engine:
        archive = run(ROOT / "lab/examples-image", timeout=1800).strip()
        # The engine has a /var/cache of its own.
        engine.load(shutil.copy(archive, engine.machine.state))
        yield Bench(engine, "examples")


@pytest.mark.parametrize(
    "name", sorted({file.stem for file in EXAMPLES.glob("*.runbook")} - {"site"})
)
def test_every_example_passes(bench, name):
    options = [f"--runbooks={EXAMPLES}", "--image=examples", "--exhaustive"]
    said = bench.reprise(name, *options, status=0)
    print(said)
    assert " throwaway host" in said


def test_the_release_passes_with_two_balancers_and_its_template(bench):
    said = bench.reprise("release", f"--runbooks={EXAMPLES}", "--image=examples", status=0)
    print(said)
    assert "on 4 throwaway hosts" in said


def test_rows_and_grants_of_postgresql_are_compared(bench):
    bench.write("runbooks/hosts.csv", "name,address,role\ndb-1,127.0.9.1,db\n")
    steps = """hosts db where role == "db"
    shell `sql() { runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 -c "$1" app; }`
    step rows on db { run `sql "update people set name = 'Eve'"` rollback `sql "update people set name = '%s'"` }
    step grant on db { run `sql 'grant select on people to public'` rollback `sql '%s'` }"""
    bench.test(steps % ("Ada", "revoke all on people from public"), "--stops=0", status=0)
    failure = bench.test(steps % ("ada", "select"), "--stops=0", status=1)
    assert "- Ada\n    + ada" in failure and "postgres:/app/acl/" in failure
    bench.hosts(1)


def test_a_stopped_service_an_acl_and_a_forgotten_reload_are_found(bench):
    failure = bench.test(
        """step stop on web { run `systemctl stop cron` rollback `true` }
        step share on web { run `setfacl -m u:ada:r /etc/motd` rollback `true` }
        step page on web {
          run ```
            echo 'server { listen 80; server_name new; return 200 fresh; }' >/etc/nginx/conf.d/new.conf
            systemctl reload nginx
          ```
          check `curl -fsH 'Host: new' localhost` says "fresh" within 10s
          rollback `rm /etc/nginx/conf.d/new.conf`
        }""",
        "--stops=0",
        status=1,
    )
    blamed = {line.split(":")[0] for line in failure.splitlines() if not line.startswith(" ")}
    assert blamed == {"stop", "share", "page"}


def test_a_database_that_cannot_be_dumped_is_named(bench):
    bench.write("runbooks/hosts.csv", "name,address,role\ndb-1,127.0.9.1,db\n")
    steps = """hosts db where role == "db"
    step hide on db { run `chmod 0 /usr/lib/postgresql/*/bin/pg_dump` no rollback "a test" }"""
    assert "PostgreSQL on db-1 may have changed" in bench.test(steps, status=1)
    bench.hosts(1)


def test_a_database_counts_as_compared_only_if_it_was_dumped_at_both_ends(bench):
    bench.write("runbooks/hosts.csv", "name,address,role\ndb-1,127.0.9.1,db\n")
    steps = """hosts db where role == "db"
    step harden on db {
      run ```
        cp /etc/postgresql/15/main/pg_hba.conf /root
        echo 'local all all reject' >/etc/postgresql/15/main/pg_hba.conf
        pg_ctlcluster 15 main reload
      ```
      rollback `cat /root/pg_hba.conf >/etc/postgresql/15/main/pg_hba.conf; rm /root/pg_hba.conf`
    }"""
    assert "service:postgres/login" in bench.test(steps, "--stops=0", status=1)
    bench.hosts(1)
    steps = """step look on web {
      run `pg_ctlcluster 15 main start` rollback `pg_ctlcluster 15 main stop` }"""
    # The server is not enabled, so a boot stops it.
    names = ["/var/lib/postgresql", "port:tcp/5432", "service:postgresql*"]
    options = [f"--ignore={name}" for name in names]
    notes = " ".join(bench.test(steps, "--stops=0", *options, status=0).split())
    assert "PostgreSQL" not in notes and "were down, or can't be dumped on web-1" in notes
