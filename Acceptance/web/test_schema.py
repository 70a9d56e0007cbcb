"""schemathesis against the description that the server publishes."""

import os
import subprocess

from remote import end_commands
from served import HERE, ROOT, ServedTest

VERSION = "4.32.5"
TOOLS = ROOT / f".build/schemathesis-{VERSION}"


def install():
    if not (TOOLS / "installed").exists():
        subprocess.run(["/usr/bin/python3", "-m", "venv", "--clear", TOOLS], check=True)
        pip = [TOOLS / "bin/pip", "install", "--quiet", "--disable-pip-version-check"]
        subprocess.run([*pip, f"schemathesis=={VERSION}"], check=True)
        (TOOLS / "installed").touch()


class Schema(ServedTest):
    def test_the_server_keeps_to_its_description(self):
        install()
        place = self.place
        place.write("work", 'step a { run `echo hi` rollback `true` }\nstep go { confirm "Go?" }')
        place.reprise("run", "work", status=75)
        self.addCleanup(end_commands, place)
        place.serve()
        tokens = [place.invite(f"tester{number}").token for number in range(12)]
        examples = "100" if os.environ.get("REPRISE_SOAK") else "5"
        done = subprocess.run(
            [
                *(
                    TOOLS / "bin/schemathesis",
                    "--no-color",
                    "run",
                    f"{place.url}/api/v1/openapi.yaml",
                ),
                *(f"--url={place.url}/api/v1", "--checks=all", "--seed=1", "--request-timeout=60"),
                *(f"--max-examples={examples}", "--phases=coverage,fuzzing"),
                "--suppress-health-check=all",
            ],
            cwd=place.directory,
            env={
                **os.environ,
                "NO_PROXY": "127.0.0.1",
                "SCHEMATHESIS_HOOKS": str(HERE / "schema_hooks.py"),
                "PYTHONDONTWRITEBYTECODE": "1",
                "TOKENS": " ".join(tokens),
                "RUN": place.runs()[0]["run"],
            },
            capture_output=True,
            text=True,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"Tested: 32\b")
