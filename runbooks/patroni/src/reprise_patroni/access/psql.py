"""Statements with a time limit: over a connection of their own, or in a session that stays open."""

from __future__ import annotations

import contextlib
import os
import select
import subprocess
import threading
import time
import uuid

from reprise_patroni.refusal import Refusal

ANSWER_SECONDS = 5
MOST_BYTES = 64 << 20
SEPARATOR = "\x1f"
PSQL = ("psql", "-XAqw", "-Pfooter=off", f"-F{SEPARATOR}")
Row = dict[str, str]


class Unanswered(Refusal):
    """The command may still take effect."""


def ask(
    login: dict[str, str], text: str, seconds: float = ANSWER_SECONDS, *options: str
) -> list[Row]:
    try:
        done = subprocess.run(
            (*PSQL, "-c", text, *options),
            env={**login, "LC_ALL": "C", "PGCONNECT_TIMEOUT": "3"},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=seconds,
        )
    except subprocess.TimeoutExpired:
        raise Unanswered(f"no answer within {seconds:.0f} s", text) from None
    if done.returncode:
        raise Refusal(reason_in(done.stderr), text)
    return rows_in(done.stdout)


class Session:
    """It can be handed to a forked process, and ends when its last owner does."""

    def __init__(self, login: dict[str, str]) -> None:
        (source, self.input), (self.output, sink) = os.pipe(), os.pipe()
        self.process = subprocess.Popen(
            PSQL,
            env={**login, "LC_ALL": "C", "PGCONNECT_TIMEOUT": "3"},
            stdin=source,
            stdout=sink,
            stderr=sink,
            start_new_session=True,
        )
        os.close(source)
        os.close(sink)
        self.lock = threading.Lock()

    def ask(self, text: str, seconds: float = ANSWER_SECONDS) -> list[Row]:
        # The first mark ends what is left of an answer that came too late.
        mark = uuid.uuid4().hex + "\n"
        with self.lock:
            with contextlib.suppress(BrokenPipeError):
                os.write(self.input, f"\\echo {mark}{text};\n\\echo {mark}".encode())
            parts = self._read(mark.encode(), text, seconds).split(mark)
        if len(parts) < 3:
            raise Refusal(reason_in(parts[-1]) or "the session has ended", text)
        if parts[1].startswith(("ERROR:", "FATAL:")):
            raise Refusal(reason_in(parts[1]), text)
        return rows_in(parts[1])

    def _read(self, mark: bytes, text: str, seconds: float) -> str:
        said, deadline = bytearray(), time.monotonic() + seconds
        waiting = select.poll()
        waiting.register(self.output, select.POLLIN)
        while not (said.endswith(mark) and said.count(mark) == 2) and len(said) < MOST_BYTES:
            if not waiting.poll(max(0, deadline - time.monotonic()) * 1000):
                raise Unanswered(f"no answer within {seconds:.0f} s", text)
            if not (chunk := os.read(self.output, 1 << 16)):
                break
            said += chunk
        return said.decode(errors="replace")

    def close(self) -> None:
        os.close(self.input)
        os.close(self.output)
        self.process.kill()
        self.process.wait()


def reason_in(errors: str) -> str:
    return " ".join(errors.strip().partition("\n")[0].rpartition(" failed: ")[2].split())[:300]


def rows_in(text: str) -> list[Row]:
    heading, *rows = (line.split(SEPARATOR) for line in text.rstrip("\n").split("\n"))
    return [dict(zip(heading, row)) for row in rows]
