"""Whether a new version can share the archive with the old one. pgBackRest keeps them apart itself."""

from __future__ import annotations

import os
import re
import tempfile

from reprise_patroni.refusal import Refusal
from reprise_patroni.system import attempt

# A new version starts at timeline 1, so this is the first history that its replicas ask for.
NEXT_HISTORY = "00000002.history"
FETCH_SECONDS = 60


def require_no_old_timeline(restore_command: str, data_dir: str) -> None:
    """Runs the command as PostgreSQL would."""
    if not restore_command.strip() or "pgbackrest" in restore_command:
        return
    with tempfile.TemporaryDirectory(prefix="reprise-") as directory:
        path = f"{directory}/{NEXT_HISTORY}"
        values = {"f": NEXT_HISTORY, "p": path, "r": "0" * 24, "%": "%"}
        command = re.sub("%([fpr%])", lambda found: values[found[1]], restore_command)
        done = attempt("timeout", str(FETCH_SECONDS), "sh", "-c", command, cwd=data_dir)
        if done.returncode == 0 and os.path.isfile(path):
            raise Refusal(
                "the new version's replicas would follow an old timeline from the archive:"
                " point archive_command and restore_command at a new location first",
                "restore_command",
                f"it finds {NEXT_HISTORY}",
            )
