"""The package under real systemd."""

import shutil
import subprocess

import pytest
from served import HERE, REPRISE, ROOT, ServedTest

PREVIOUS_RELEASE = "bb1162c0"


def previous_package():
    """Built once, by that release's own scripts."""
    clone = ROOT / ".build/releases" / PREVIOUS_RELEASE
    if not (clone / ".build/packages/SHA256SUMS").exists():
        if not clone.exists():
            subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
        subprocess.run(["git", "checkout", "--quiet", PREVIOUS_RELEASE], cwd=clone, check=True)
        subprocess.run(["make", "package"], cwd=clone, check=True)
    return next(clone.glob(".build/packages/*.deb"))


class Package(ServedTest):
    def setUp(self):
        super().setUp()
        if subprocess.run([ROOT / "lab/patroni/lab", "check"]).returncode != 0:
            self.skipTest("needs namespaces")
        self.shared = self.place.directory
        subprocess.run([ROOT / ".ci/release/package", REPRISE, self.shared], check=True)

    def follow(self, script):
        for file in ("served.py", "service.py", script):
            shutil.copy(HERE / file, self.shared)
        inside = ["env", "REPRISE=reprise", "python3", "-B", f"/mnt/{script}"]
        # After an interruption this sends SIGTERM, on which lab/systemd shuts its machine down.
        machine = self.place.spawn(ROOT / "lab/systemd", self.shared, *inside, stdout=None)
        self.assertEqual(machine.wait(timeout=600), 0)

    def test_runs_outlive_a_restart_and_an_upgrade(self):
        shutil.copy(ROOT / "docs/guide/schedules.md", self.shared)
        self.follow("installed.py")

    @pytest.mark.soak
    def test_the_previous_release_is_upgraded_in_mid_run(self):
        (self.shared / "previous").mkdir()
        shutil.copy(previous_package(), self.shared / "previous")
        self.follow("upgraded.py")
