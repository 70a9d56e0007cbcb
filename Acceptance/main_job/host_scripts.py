"""The file actions' own scripts, run without an engine under each shell that a host may have."""

import os
import shutil
import subprocess
from pathlib import Path

ACTIONS = Path(__file__).resolve().parents[2] / "Sources/Resources/Actions"
PARTS = """files acl inode history write plain sshd hba edit turn merge compare undo line login
    carry stash"""
SHELLS = ["dash", "bash", "busybox"]
# One for each awk, where the shell's part is the same in all cases.
AWK_SHELLS = ["dash", "busybox"]


def edit(line, matching="", section="", verb="set"):
    """One edit as `reprise_edits` has it."""
    return "\n".join([verb, section and f"[{section}", matching, line])


class HostScripts:
    """BusyBox comes with its own tools, as on Alpine."""

    def __init__(self, directory, shell):
        self.directory, self.shell, self.path = directory, shell, os.environ["PATH"]
        self.library = directory / "library"
        self.library.write_text("".join((ACTIONS / f"{p}.sh").read_text() for p in PARTS.split()))
        if shell == "busybox":
            tools = directory / "tools"
            tools.mkdir()
            subprocess.run([shutil.which("busybox"), "--install", "-s", tools], check=True)
            self.shell, self.path = tools / "sh", f"{tools}:{self.path}"

    def call(self, code, host="a", step="t1", edits=(), status=0, **values):
        """Each host has its own file history. `values` lack their prefix `reprise_`."""
        values = {
            **dict.fromkeys(["mode", "owner", "closed", "idle", "to"], ""),
            **{"run": "r1", "key": step, "mark": f"{step}@{host}", "done": "yes"},
            **{"edits": "\n".join(edits), "edit_count": len(edits), **values},
        }
        environment = {f"reprise_{name}": str(value) for name, value in values.items()}
        environment.update(PATH=self.path, host=host, HOME=str(self.directory / host))
        done = subprocess.run(
            [self.shell, "-euc", f". {self.library}; {code}"],
            env=environment,
            capture_output=True,
            text=True,
            timeout=60,
        )
        assert done.returncode == status, done
        return done.stdout + done.stderr
