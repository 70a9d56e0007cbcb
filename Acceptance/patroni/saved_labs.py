"""A scenario of the matrix is prepared once, and each of its cells boots a copy of that lab."""

import contextlib
import fcntl
import hashlib
import inspect
import json
import os
import shutil
import time
from pathlib import Path

from lab_cluster import LAB, ROOT, run

SAVED = ROOT / ".build/saved-labs"
# In seconds. Backups and certificates age.
LIFETIME = 6 * 3600


def origin(procedure):
    """A digest of what shapes the lab. The hosts' disks are overlays on this machine's packages."""
    classes = [Path(inspect.getfile(one)) for one in type(procedure).__mro__[:-1]]
    files = [*sorted(LAB.parent.rglob("*")), *classes, Path("/var/lib/dpkg/status")]
    variables = sorted(pair for pair in os.environ.items() if pair[0].startswith("LAB_"))
    contents = [file.read_bytes() for file in files if file.is_file()]
    return hashlib.sha256(b"".join(contents) + repr(variables).encode()).hexdigest()


def save(procedure, record):
    shutil.rmtree(record.parent, ignore_errors=True)
    with procedure.cluster.running(procedure.lab):
        procedure.prepare()
        run(LAB, "save", record.parent)
    attributes = {key: value for key, value in vars(procedure).items() if key != "cluster"}
    draft = record.with_suffix(".new")
    draft.write_text(json.dumps(attributes))
    draft.replace(record)


@contextlib.contextmanager
def prepared(name, procedure):
    """The procedure and its lab, as `prepare` left them."""
    SAVED.mkdir(parents=True, exist_ok=True)
    record = SAVED / name / f"{origin(procedure)}.json"
    with contextlib.ExitStack() as lab:
        with open(SAVED / f"{name}.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not record.exists() or time.time() - record.stat().st_mtime > LIFETIME:
                save(procedure, record)
            vars(procedure).update(json.loads(record.read_text()))
            lab.enter_context(procedure.cluster.running(procedure.lab, record.parent))
        yield
