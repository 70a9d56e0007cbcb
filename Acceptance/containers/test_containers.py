"""Containers and pods as hosts, judged by the files in them."""

import hashlib
import os
import random
import re
import shlex
import signal
import subprocess
import uuid

import engines
import pytest
from peers import Host
from served import REPRISE, ROOT, ServedTest, eventually

SLOW = "echo started >>/srv/log; echo before; until test -e /srv/go; do sleep 0.1; done; echo after"


class Inventoried(ServedTest):
    def inventory(self, **columns):
        columns = {"name": "box", **columns}
        (self.place.runbooks / "h.tsv").write_text(
            "\t".join(columns) + "\n" + "\t".join(columns.values()) + "\n"
        )
        (self.place.runbooks / "site.runbook").write_text(
            'inventory "h.tsv" hosts boxes is "box"\n'
        )


class AnyEngine:
    @classmethod
    def setUpClass(cls):
        cls.engine = cls.enterClassContext(getattr(engines, cls.__name__.lower())())

    def start(self, without=(), **columns):
        self.name = "c" + uuid.uuid4().hex[:8]
        self.engine.start(self.name, without)
        self.place.environment.update(self.engine.environment)
        self.inventory(
            address=self.name,
            ansible_connection=self.plugin,
            ansible_kubectl_namespace="shop",
            **columns,
        )

    def sh(self, code):
        return self.engine.sh(self.name, code)

    def log(self):
        return self.sh("cat /srv/log 2>/dev/null || :")

    def test_an_action_outlives_the_engine_and_its_session(self):
        self.start()
        engine = self.place.spawn(REPRISE, "exec", "box", SLOW)
        eventually(self.log)
        sessions = subprocess.check_output(["pgrep", f"-P{engine.pid}"]).split()
        for pid in (engine.pid, *map(int, sessions)):
            os.kill(pid, signal.SIGKILL)
        engine.wait()
        resumed = self.place.spawn(REPRISE, "resume", stdout=subprocess.PIPE, text=True)
        eventually(
            lambda: self.place.reprise("history", "--events", "--json").count("hostGreeted") > 1
        )
        self.sh("touch /srv/go")
        self.assertEqual(resumed.wait(90), 0)
        self.assertIn("   before\n   after\n", resumed.stdout.read())
        self.assertEqual(self.log(), "started\n")

    def test_behind_ssh(self):
        machine = Host(self.place, "machine", "PATH=" + self.engine.environment["PATH"])
        self.start(reprise_via=f"127.0.0.1:{machine.port}")
        self.place.environment["PATH"] = "/usr/bin:/bin"
        self.place.kill_when(self.log, "exec", "box", "--identity=key", "--known-hosts=known", SLOW)
        self.sh("touch /srv/go")
        self.assertIn("   before\n   after\n", self.place.reprise("resume"))
        self.assertEqual(self.log(), "started\n")

    def test_a_replaced_container_is_a_doubt(self):
        self.start()
        self.place.kill_when(self.log, "exec", "box", SLOW)
        self.engine.remove(self.name)
        self.engine.start(self.name)
        self.sh("touch /srv/go")
        self.assertIn("in doubt", self.place.reprise("resume", status=75))
        self.assertEqual(self.log(), "")
        self.place.reprise("resume", "--rerun=command")
        self.assertEqual(self.log(), "started\n")

    def replace_between_steps(self, **options):
        """Returns the last lines of a run that must stop for it."""
        self.place.write(
            "r",
            """step a on boxes { run `touch /srv/a` check `test -e /srv/a` lasting rollback `:` }
            step wait { check `touch waits; test -e go` within 2m every 200ms }
            step b on boxes { run `echo b >>/srv/log` rollback `:` }""",
        )
        engine = self.place.spawn(REPRISE, "run", "r", stdout=subprocess.PIPE, text=True)
        eventually((self.place.runbooks / "waits").exists)
        self.engine.remove(self.name)
        self.engine.start(self.name, **options)
        (self.place.runbooks / "go").touch()
        self.assertNotEqual(engine.wait(90), 0)
        self.assertEqual(self.log(), "")
        return engine.stdout.read()

    def test_a_replacement_between_steps_stops_the_run(self):
        self.start()
        self.assertIn("If the container was replaced", self.replace_between_steps())
        self.place.reprise("resume", "r", "--override=lasting-check", status=73)
        self.place.reprise("resume", "r", "--override=reinstalled-host,lasting-check")
        self.assertEqual(self.log(), "b\n")

    def test_a_container_that_was_only_read_may_be_replaced(self):
        self.start()
        self.place.write(
            "r",
            """step before on boxes { check `test -d /srv` }
            step go { confirm "Go?" }
            step again on boxes { check `test -d /srv` }
            step wait { check `touch waits; test -e go` within 2m every 200ms }
            step after on boxes { run `echo after >>/srv/log` rollback `:` }""",
        )
        self.place.reprise("run", "r", status=75)
        self.engine.remove(self.name)
        self.engine.start(self.name)
        engine = self.place.spawn(REPRISE, "resume", "r", "--yes")
        eventually((self.place.runbooks / "waits").exists)
        self.engine.remove(self.name)
        self.engine.start(self.name)
        eventually(lambda: "hostLost" in self.place.reprise("history", "--events", "--json"))
        (self.place.runbooks / "go").touch()
        self.assertEqual((engine.wait(90), self.log()), (0, "after\n"))

    def test_files_arrive_whole_and_are_rolled_back(self):
        self.start()
        self.sh("echo old >/srv/conf; chmod 644 /srv/conf")
        # Ctrl-P Ctrl-Q detaches from a terminal.
        data = b"\x10\x11" + random.Random(1).randbytes(2 << 20)
        (self.place.runbooks / "data").write_bytes(data)
        self.place.write(
            "r",
            'step a on boxes { upload "data" to "/srv/data" } step b on boxes { write "/srv/conf" { line "new" } }',
        )
        self.assertIn("+new", self.place.reprise("plan", "r"))
        self.place.reprise("run", "r")
        self.assertEqual(
            self.sh("cat /srv/conf; sha256sum </srv/data").split(),
            ["old", "new", hashlib.sha256(data).hexdigest(), "-"],
        )
        self.place.reprise("rollback", "r", "--yes")
        self.assertEqual(self.sh("ls /srv; cat /srv/conf"), "conf\nold\n")

    def test_a_missing_tool_is_named(self):
        for without, words in (
            (("head", "setsid"), "lacks head, setsid"),
            (("sh",), "lacks /bin/sh"),
        ):
            self.start(without)
            self.assertIn(words, self.place.reprise("exec", "box", "--by=1", "id", status=69))


class Docker(AnyEngine, Inventoried):
    plugin = "community.docker.docker"

    def test_patronis_former_container_is_taken_from_compose(self):
        for name, label in (("composed", "com.docker.compose.project=db"), ("plain", "a=b")):
            self.engine.start(f"{name}.before-r1", more=[f"--label={label}"])
            self.engine.client("kill", f"{name}.before-r1")
            script = f"""discover() {{ patroni_manager=docker patroni_container={name}; }}
                reprise_run=r1; . {ROOT}/runbooks/patroni/lib/images.sh
                retire_composed_twin; retire_composed_twin; former_container"""
            environment = {**os.environ, **self.engine.environment}
            left = subprocess.check_output(["sh", "-euc", script], env=environment, text=True)
            kept = {
                "composed": "image reprise-before-r1:composed",
                "plain": "container plain.before-r1",
            }
            self.assertEqual(left.strip(), kept[name])
        self.assertNotIn("composed", self.engine.client("ps", "--all", "--format={{.Names}}"))

    def test_a_user_without_a_home(self):
        self.start(user="nobody")
        self.assertIn("   nobody\n", self.place.reprise("exec", "box", "id -un"))

    def test_with_its_state_on_a_volume_lasting_checks_are_repeated(self):
        self.start()
        self.engine.remove(self.name)
        self.engine.start(self.name, more=["--volume=home:/root"])
        self.assertIn("lasting-check", self.replace_between_steps(more=["--volume=home:/root"]))

    def recreate(self):
        self.engine.remove(self.name)
        self.engine.start(self.name, more=[f"--volume={self.name}:/srv"])

    def test_backups_on_a_volume_outlive_the_container(self):
        self.start()
        self.recreate()
        self.sh(
            "cd /srv; umask 022; mkdir tree; echo old | tee conf lines tree/a; ln -s /srv /link"
        )
        (self.place.runbooks / "tree").mkdir()
        for name in "ab":
            (self.place.runbooks / "tree" / name).write_text("new\n")
        self.place.write(
            "r",
            """step a on boxes { write "/srv/conf" { content "new" } }
            step b on boxes { write "/link/lines" { line "new" } }
            step c on boxes { write "/srv/lines" { line "newer" } }
            step d on boxes { upload "tree/" to "/srv/tree/" }""",
        )
        self.place.reprise("run", "r")
        self.recreate()
        self.assertIn("/srv/.reprise-kept-0/", self.place.reprise("stash", "r"))
        self.place.reprise("rollback", "r", "--yes")
        self.assertEqual(
            self.sh("cd /srv; grep -r . * | sort; ls -A").split(),
            ["conf:old", "lines:old", "tree/a:old", "conf", "lines", "tree"],
        )

    def test_a_stash_of_a_volume_leaves_its_backups(self):
        self.start()
        self.engine.remove(self.name)
        self.engine.start(self.name, more=[f"--volume={self.name}:/srv/app"])
        self.sh("umask 022; echo old >/srv/app/conf")
        self.place.write("r", 'step a on boxes { write "/srv/app/conf" { content "new" } }')
        self.place.write("clear", 'step a on boxes { stash "/srv/app/*" to "/aside" }')
        self.place.reprise("run", "r")
        self.assertIn("lost with the container", self.place.reprise("run", "clear", status=1))
        self.assertEqual(self.sh("cat /srv/app/conf").strip(), "new")
        step = 'step a on boxes { stash "/srv/app/*" to "/srv/app/.reprise-stash" }'
        self.place.write("clear", step)
        self.place.reprise("run", "clear")
        self.place.reprise("stash", "clear", "--purge", "--yes")
        self.assertEqual(self.sh("find /srv/app -path '*/was/conf' -exec cat {} +"), "old\n")

    def replace_after(self, steps, status):
        self.start()
        self.recreate()
        self.sh("umask 022; mkdir /srv/data /data; echo old | tee /srv/conf /srv/data/f /data/f")
        last = 'step q { confirm "Go?" } step z on boxes { run `echo z >/srv/log` rollback `rm /srv/log` }'
        self.place.write("r", steps + last)
        self.place.reprise("run", "r", status=75)
        self.recreate()
        self.place.reprise("resume", "r", "--yes", status=status)
        self.assertEqual(self.log(), "" if status else "z\n")

    def test_a_replacement_that_loses_nothing_stops_nothing(self):
        (self.place.runbooks / "tree").mkdir()
        (self.place.runbooks / "tree/a").write_text("new\n")
        self.replace_after(
            """step a on boxes { write "/srv/conf" { content "new" } }
            step b on boxes { upload "tree/" to "/srv/tree/" }
            step c on boxes { stash "/srv/data/*" }
            step d on boxes { run `echo d >/srv/d` check `test -e /srv/d` lasting rollback `rm /srv/d` }""",
            status=0,
        )
        self.place.reprise("rollback", "r", "--yes")
        self.assertEqual(self.sh("cd /srv; grep -r . . | sort"), "./conf:old\n./data/f:old\n")

    def test_one_change_that_may_be_lost_stops_the_run(self):
        kept = 'step a on boxes { write "/srv/conf" { content "new" } }'
        for change in (
            'write "/data/f" { content "new" }',
            'stash "/data/*" to "/srv/aside"',
            'write "/srv/more" { content "new" } apply `touch /data/built`',
            "run `touch /data/made` check `true` rollback `:`",
        ):
            self.replace_after(f"{kept} step b on boxes {{ {change} }}", status=73)

    def test_another_user_keeps_backups_on_the_volume_too(self):
        def recreate():
            self.recreate()
            # The image has only BusyBox. Like sudo, this clears the environment.
            sudo = '#!/bin/sh\nfor code; do :; done; exec env -i PATH=/bin nsenter -F -S 65534 -G 65534 sh -c "$code"'
            self.sh(f"echo {shlex.quote(sudo)} >/bin/sudo; chmod 755 /bin/sudo")

        self.start()
        recreate()
        self.sh("umask 022; echo old >/srv/conf; chown -R nobody:nogroup /srv")
        self.place.write("r", 'step a on boxes { write "/srv/conf" { content "new" } as "nobody" }')
        self.place.reprise("run", "r")
        recreate()
        self.place.reprise("rollback", "r", "--yes")
        self.assertEqual(self.sh("cat /srv/conf"), "old\n")

    def test_a_write_that_changed_nothing_is_compared_again(self):
        for path, status in (("/etc/passwd", 0), ("/data/f", 73)):
            content = f"content `cat {path} 2>/dev/null || echo old`"
            self.replace_after(f'step a on boxes {{ write "{path}" {{ {content} }} }}', status)
            if status == 0:
                self.place.reprise("rollback", "r", "--yes")
                self.assertEqual(self.log(), "")

    def foreign_volume(self):
        self.start()
        self.recreate()
        self.sh("umask 022; echo old >/srv/conf; chown -R nobody /srv")

    def test_roots_backup_on_another_users_volume_outlives_the_container(self):
        self.foreign_volume()
        self.place.write(
            "r",
            """step a on boxes { write "/srv/conf" { content "new" } }
            step b on boxes { write "/srv/conf" { line "more" } }
            step c on boxes { write "/srv/added" { content "new" } }
            step q { confirm "Go?" }
            step z on boxes { check `grep -q more /srv/conf` }""",
        )
        for is_replaced in (False, True):
            self.place.reprise("run", "r", status=75)
            # Programs such as pg_basebackup must be able to read all that they could before.
            self.assertEqual(self.sh("find /srv -mindepth 1 ! -perm -004"), "")
            if is_replaced:
                self.recreate()
            self.place.reprise("resume", "r", "--yes")
            self.place.reprise("rollback", "r", "--yes")
            self.assertEqual(
                self.sh("cd /srv; ls -A; cat conf; stat -c %U conf"), "conf\nold\nnobody\n"
            )

    def test_that_backup_is_removed_by_gc_and_is_never_a_link(self):
        self.foreign_volume()
        self.place.write("r", 'step a on boxes { write "/srv/conf" { content "new" } }')
        self.place.reprise("run", "r")
        self.place.reprise("gc", "--older-than=0")
        self.assertEqual(self.sh("ls -A /srv"), "conf\n")
        self.sh("echo old >/srv/conf")
        self.place.reprise("run", "r")
        self.recreate()
        self.sh("cd /srv; ln -sf /etc/passwd .reprise-*.old")
        self.place.reprise("rollback", "r", "--yes", status=1)
        self.assertEqual(self.sh("cat /srv/conf").strip(), "new")

    def test_a_new_container_asks_about_later_edits_and_gc_finds_the_copies(self):
        self.foreign_volume()
        self.place.write("r", 'step a on boxes { write "/srv/conf" { content "new" } }')
        self.place.reprise("run", "r")
        self.recreate()
        self.sh("echo edited >/srv/conf")
        self.place.reprise("rollback", "r", "--yes", status=75)
        self.place.reprise("close", "r")
        self.place.reprise("gc", "--older-than=0")
        self.assertEqual(self.sh("ls -A /srv; cat /srv/conf"), "conf\nedited\n")

    def test_an_uploaded_directory_warns_that_its_old_files_are_all_that_would_remain(self):
        def warns(*words):
            return "once the container is replaced" in self.place.reprise(*words, warnings=True)

        self.foreign_volume()
        (self.place.runbooks / "tree").mkdir()
        (self.place.runbooks / "tree/conf").write_text("new\n")
        for owner, action, is_apart in (
            ("nobody", 'upload "tree/" to "/srv/"', True),
            ("nobody", 'write "/srv/conf" { content "new" }', False),
            ("root", 'upload "tree/" to "/srv/"', False),
        ):
            self.sh(f"chown {owner} /srv")
            self.place.write("r", f"step a on boxes {{ {action} }}")
            said = [warns("plan", "r", "--json"), warns("run", "r")]
            if is_apart:
                self.assertEqual(self.sh("cat /srv/.reprise-*.conf.old"), "old\n")
            said.append(warns("rollback", "r", "--yes"))
            self.assertEqual(said, [is_apart, is_apart, False], action)
            self.assertEqual(self.sh("ls -A /srv"), "conf\n")

    def test_zombies_do_not_grow_with_the_steps(self):
        self.start()
        step = "on boxes { run `sleep 0.2` check `true` rollback `:` timeout 1m }"
        self.place.write("r", "\n".join(f"step s{n} {step}" for n in range(30)))
        self.place.reprise("run", "r")
        zombies = self.sh("cat /proc/[0-9]*/status | grep -c '^State:.Z' || :")
        self.assertLessEqual(int(zombies), 12)

    def test_a_rerun_does_not_hide_a_replacement(self):
        self.start()
        self.place.write(
            "r",
            f"""step a on boxes {{ run `touch /srv/a` rollback `:` }}
            step b on boxes {{ run `{SLOW}` rollback `:` if interrupted rerun }}""",
        )
        self.place.kill_when(self.log, "run", "r")
        self.engine.remove(self.name)
        self.engine.start(self.name)
        self.sh("touch /srv/go")
        self.assertIn("lacks the steps so far", self.place.reprise("resume", status=73))
        self.assertEqual(self.log(), "")

    def test_a_restart_is_a_doubt(self):
        self.start()
        engine = self.place.spawn(REPRISE, "exec", "box", SLOW)
        eventually(self.log)
        self.engine.client("restart", self.name)
        self.assertEqual((engine.wait(90), self.log()), (75, "started\n"))

    def test_the_guide(self):
        page = (ROOT / "docs/guide/containers.md").read_text()
        name, text, command, shown = re.search(
            r"(?s)`(\S+)`:\n\n```ini\n(.*?)```.*?\$ reprise (.*?)\n…\n(.*?)…", page
        ).groups()
        for container in ("cart", "shop-search-1"):
            self.engine.start(container)
        self.place.environment.update(self.engine.environment)
        (self.place.directory / name).write_text(text)
        self.assertIn(shown, self.place.reprise(*shlex.split(command)))


class Podman(AnyEngine, Inventoried):
    plugin = "containers.podman.podman"


@pytest.mark.soak
class Kubernetes(AnyEngine, Inventoried):
    plugin = "kubernetes.core.kubectl"


class Inventory(Inventoried):
    def test_a_value_that_could_be_code_an_option_or_another_place_is_refused(self):
        self.place.write("r", "step s on boxes { check `:` }")
        for plugin, column, value in (
            ("docker", "address", "a;id"),
            ("docker", "user", "$(id)"),
            ("docker", "ansible_docker_host", "--privileged"),
            ("docker", "ansible_docker_extra_args", "--config /elsewhere"),
            ("podman", "reprise_via", "-oProxyCommand=id"),
            ("podman", "reprise_via", "box"),
            ("kubectl", "ansible_kubectl_namespace", "a --as=admin"),
            ("kubectl", "ansible_kubectl_server", "other"),
            ("local", "address", "router"),
        ):
            self.inventory(ansible_connection=plugin, **{column: value})
            self.assertIn("of host `box`", self.place.reprise("hosts", "r", status=65))

    def test_a_local_host_is_this_machine(self):
        self.inventory(ansible_connection="local")
        said = self.place.reprise(
            "exec", "box", "touch", self.place.runbooks / "here", warnings=True
        )
        self.assertIn("run on this machine", said)
        self.assertTrue((self.place.runbooks / "here").exists())

    def test_a_missing_client_is_named(self):
        self.inventory(ansible_connection="podman")
        self.place.environment["PATH"] = str(self.place.directory)
        self.assertIn(
            "podman is not installed", self.place.reprise("exec", "box", "--by=1", "id", status=69)
        )
