import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest
from served import eventually, free_port

PROGRAMS = Path("/usr/lib/postgresql/15/bin")


@pytest.fixture(scope="class")
def postgres(request):
    """Sets the class's `database` to the URL of an empty one, in a server of its own, `postmaster`."""
    if not (PROGRAMS / "initdb").exists():
        pytest.skip("needs PostgreSQL")
    with tempfile.TemporaryDirectory(prefix="postgres-") as directory:
        options = {"cwd": directory, "stdout": subprocess.DEVNULL}
        # The server refuses to run as root.
        if os.getuid() == 0:
            shutil.chown(directory, "postgres")
            options.update(user="postgres", group="postgres", extra_groups=[])
        initdb = [PROGRAMS / "initdb", *"-D data -U reprise -A trust -E UTF8 --locale=C -N".split()]
        subprocess.run(initdb, check=True, timeout=120, **options)
        port = str(free_port())
        url = f"postgres://reprise@127.0.0.1:{port}/postgres"
        settings = ["-D", "data", "-h", "127.0.0.1", "-p", port, "-k", directory]
        server = subprocess.Popen([PROGRAMS / "postgres", *settings], **options)
        try:
            is_ready = [PROGRAMS / "pg_isready", "-q", "-d", url]
            eventually(lambda: subprocess.run(is_ready).returncode == 0)
            request.cls.database, request.cls.postmaster = url, server
            yield
        finally:
            # Fast: it ends its connections.
            server.send_signal(signal.SIGINT)
            server.wait(timeout=60)
