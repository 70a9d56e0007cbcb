"""The package under real systemd."""

import shutil
import subprocess

from served import HERE, REPRISE, ROOT, ServedTest


class Package(ServedTest):
    def test_runs_outlive_a_restart_and_an_upgrade(self):
        if subprocess.run([ROOT / "lab/patroni/lab", "check"]).returncode != 0:
            self.skipTest("needs namespaces")
        shared = self.place.directory
        for file in (HERE / "served.py", HERE / "installed.py", ROOT / "docs/guide/schedules.md"):
            shutil.copy(file, shared)
        subprocess.run([ROOT / ".ci/release/package", REPRISE, shared], check=True)
        inside = ["env", "REPRISE=reprise", "python3", "-B", "/mnt/installed.py"]
        # After an interruption this sends SIGTERM, on which lab/systemd shuts its machine down.
        machine = self.place.spawn(ROOT / "lab/systemd", shared, *inside, stdout=None)
        self.assertEqual(machine.wait(timeout=600), 0)
