"""Setting a member's container aside and bringing it back, against a stand-in for Docker."""

import subprocess
import tempfile
import unittest
from pathlib import Path

LIB = Path(__file__).resolve().parents[2] / "lib"
# A container is a file in $1 with its origin and whether it runs. After $2 changes, the host loses its power.
HOST = """
. ../patroni/lib/boot.sh; . ./host.sh; cd "$1"
left=$2 reprise_run=r image=site base=/base config=/config
systemctl() { :; }
stop_patroni() { docker stop; }
docker() {
  case $1 in
    rm | rename | create | stop) left=$((left - 1)); if [ "$left" -lt 0 ]; then exit 137; fi ;;
  esac
  case $* in
    'container inspect '*) test -e "$3" ;;
    *State.Running*) cut -d ' ' -f 2 patroni ;;
    inspect*Labels*) cut -d ' ' -f 1 patroni ;;
    rm*) rm patroni ;;
    rename*) test ! -e "$3" && mv "$2" "$3" ;;
    create*) test ! -e patroni && echo "${3#*=} false" >patroni ;;
    stop) sed -i s/true/false/ patroni ;;
  esac
}
"""
PLACEHOLDER = "r false"


class Containers(unittest.TestCase):
    def prepare(self, containers: dict[str, str]) -> None:
        self.host = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, state in containers.items():
            (self.host / name).write_text(state + "\n")

    def call(self, function: str, changes: int = 99) -> int:
        command = ["sh", "-euc", HOST + function, "sh", str(self.host), str(changes)]
        return subprocess.run(command, cwd=LIB, check=False, timeout=60).returncode

    def boot(self) -> None:
        """The site's unit makes a container if the name is free."""
        if not (self.host / "patroni").exists():
            (self.host / "patroni").write_text("unit true\n")

    def containers(self) -> dict[str, str]:
        return {file.name: file.read_text().strip() for file in self.host.iterdir()}

    def test_no_power_loss_leaves_a_running_container_or_loses_the_old_one(self) -> None:
        for changes, status in ((0, 137), (1, 137), (2, 0)):
            with self.subTest(changes=changes):
                self.prepare({"patroni": "old false"})
                self.assertEqual(self.call("set_container_aside", changes), status)
                self.boot()
                self.assertEqual(self.call("set_container_aside"), 0)
                self.boot()
                expected = {"patroni": PLACEHOLDER, "patroni-r": "old false"}
                self.assertEqual(self.containers(), expected)

    def test_the_rollback_can_be_cut_off_and_repeated(self) -> None:
        for changes, status in ((0, 137), (1, 137), (2, 0)):
            with self.subTest(changes=changes):
                self.prepare({"patroni": PLACEHOLDER, "patroni-r": "old false"})
                self.assertEqual(self.call("bring_container_back", changes), status)
                self.boot()
                self.assertEqual(self.call("bring_container_back"), 0)
                self.assertEqual(self.containers(), {"patroni": "old false"})

    def test_a_placeholder_is_not_taken_for_the_old_container(self) -> None:
        self.prepare({})
        self.assertEqual(self.call("set_container_aside; set_container_aside"), 0)
        self.assertEqual(self.containers(), {"patroni": PLACEHOLDER})
        self.assertEqual(self.call("bring_container_back"), 0)
        self.assertEqual(self.containers(), {})

    def test_docker_is_awaited_only_after_a_boot(self) -> None:
        starting = """sleep() { :; }; tries=0
            docker() { tries=$((tries + 1)); test "$tries" -gt 3; }"""
        self.prepare({})
        for is_young, status in (("true", 0), ("false", 2)):
            code = f"{starting}; has_just_booted() {{ {is_young}; }}; need_docker"
            self.assertEqual(self.call(code), status)
