"""A typical job in reprise, Ansible and pyinfra: replace a file, reload if it changed, check.

Each host has a directory of its own. Its "service" reloads by appending app.conf to `loaded`, which
afterwards proves what was written, and that it was reloaded exactly once.
"""

import json
import os
import pwd
import shlex
import shutil
import statistics
import subprocess
import sys
import sysconfig
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import rows
from contestants import Site, Taken
from loopback import ADDRESS, Server


def content(host: str) -> str:
    return f"name = {host}\nworkers = 8\n"


def reload_command(directory: str) -> str:
    return f"cat {directory}/app.conf >>{directory}/loaded"


def check_command(directory: str) -> str:
    return f"grep -q 'workers = 8' {directory}/loaded"


def measure(server: Server, user: str, hosts: int, rounds: int) -> list[rows.Row]:
    contestants: dict[str, Callable[[Site], Taken]] = {
        "reprise": reprise,
        "reprise with `run`": without_safeguards,
        "Ansible": ansible,
        "Ansible with Mitogen": partial(ansible, has_mitogen=True),
        "pyinfra": pyinfra,
    }
    seconds = race(Site(server, user, hosts, "job"), user, rounds, contestants)
    work, floor = f"{hosts} hosts: write a file, reload, check", seconds["reprise with `run`"]
    return [
        rows.compared("job", work, seconds["reprise"], name, seconds[name], goal)
        for name, goal in (("Ansible", "0.5"), ("Ansible with Mitogen", ""), ("pyinfra", "0.7"))
    ] + [
        rows.compared(
            "job", "the same as one `run`, with no backup", floor, "pyinfra", seconds["pyinfra"]
        )
    ]


def measure_through_sudo(server: Server, user: str, hosts: int, rounds: int) -> list[rows.Row]:
    """The files are root's, and so are all directories above them, as in /etc."""
    site = Site(server, user, hosts, "sudo")
    site.on_host = server.home_of(user).with_name("etc")
    site.on_host.mkdir()
    contestants: dict[str, Callable[[Site], Taken]] = {
        "reprise": partial(reprise, as_root=True),
        "pyinfra": partial(pyinfra, as_root=True),
    }
    # Root's backups belong on the hosts' filesystem, and go with it.
    variables = site.directory / "variables"
    variables.write_text(f"XDG_STATE_HOME={site.on_host}/state\n")
    # The rule expires, in case this process is killed.
    expiry = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + 120 * rounds))
    rule = Path("/etc/sudoers.d", user)
    try:
        rule.write_text(
            f"Defaults:{user} !fqdn, env_file={variables}\n{user} ALL=(root) NOTAFTER={expiry} NOPASSWD: ALL\n"
        )
        seconds = race(site, "root", rounds, contestants)
    finally:
        rule.unlink(missing_ok=True)
    work = f"{hosts} hosts: write a file, reload, check, through sudo"
    return [rows.compared("sudo", work, seconds["reprise"], "pyinfra", seconds["pyinfra"], "0.7")]


def verified(
    site: Site, owner: str, expected: Callable[[str], str], contestant: Callable[[Site], Taken]
) -> Taken:
    account = pwd.getpwnam(owner)
    for host in site.names:
        directory = site.on_host / host
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        (directory / "app.conf").write_text("workers = 4\n")
        for path in (directory, directory / "app.conf"):
            os.chown(path, account.pw_uid, account.pw_gid)
    os.sync()
    taken = contestant(site)
    for host in site.names:
        for name in ("app.conf", "loaded"):
            path = site.on_host / host / name
            rows.require(str(path), path.read_text(), expected(host))
    return taken


def race(
    site: Site,
    owner: str,
    rounds: int,
    contestants: dict[str, Callable[[Site], Taken]],
    expected: Callable[[str], str] = content,
) -> dict[str, list[float]]:
    turns = (partial(verified, site, owner, expected, one) for one in contestants.values())
    results = rows.in_turn(rounds, *turns)
    print(f"\nthe job on {site.hosts} hosts as {owner}, processor time")
    for name, series in zip(contestants, results):
        in_all = statistics.median(taken.processor_in_all or 0 for taken in series)
        print(f"  {name:<24} {in_all:6.2f} s with sshd and its shells")
    return {name: [taken.seconds for taken in series] for name, series in zip(contestants, results)}


def reprise(site: Site, as_root: bool = False, source: str = "") -> Taken:
    directory = f"{site.on_host}/$host"
    site.write_body(
        "job",
        f"""step configure on all {{
          {'as "root"' if as_root else ""}
          write "{directory}/app.conf" {{ content {source or json.dumps(content("$host"))} }}
          apply `{reload_command(f'"{directory}"')}`
          check `{check_command(f'"{directory}"')}`
        }}
        """,
    )
    return site.reprise("job")


def without_safeguards(site: Site) -> Taken:
    """The floor: the same commands in one script, which overwrites the file in place."""
    directory = f'"{site.on_host}/$host"'
    write = f'printf {content("%s")!r} "$host" >{directory}/app.conf'
    commands = [write, reload_command(directory), check_command(directory)]
    site.write_body("plain", site.step("configure", "; ".join(commands)))
    return site.reprise("plain")


def ansible(site: Site, has_mitogen: bool = False, template: str = "") -> Taken:
    host = "{{ inventory_hostname }}"
    directory = f"{site.on_host}/{host}"
    module, source = (
        ("template", {"src": template}) if template else ("copy", {"content": content(host)})
    )
    play = {
        "tasks": [
            {module: {"dest": f"{directory}/app.conf", **source}, "notify": "load"},
            {"meta": "flush_handlers"},
            {"command": check_command(directory), "changed_when": False},
        ],
        "handlers": [{"name": "load", "shell": reload_command(directory)}],
    }
    return playbook(site, play, has_mitogen)


def playbook(site: Site, play: dict[str, object], has_mitogen: bool = False) -> Taken:
    """With pipelining, a fork for each host, and neither facts nor interpreter discovery."""
    play = {"hosts": "all", "gather_facts": False, **play}
    # By default, hosts with one address would share one connection. Mitogen goes by the arguments.
    sockets = {name: site.directory / f"{name}.socket" for name in site.names}
    inventory = {
        "hosts": {
            name: {
                "ansible_control_path": str(path),
                "ansible_ssh_extra_args": f"-oControlPath={path}",
            }
            for name, path in sockets.items()
        },
        "vars": {
            "ansible_host": ADDRESS,
            "ansible_port": site.server.port,
            "ansible_user": site.user,
            "ansible_python_interpreter": "/usr/bin/python3",
            "ansible_ssh_common_args": shlex.join(site.server.client_options),
        },
    }
    (site.directory / "play.json").write_text(json.dumps([play]))
    (site.directory / "inventory.json").write_text(json.dumps({"all": inventory}))
    plugins = f"{sysconfig.get_path('purelib')}/ansible_mitogen/plugins/strategy"
    strategy = f"strategy = mitogen_linear\nstrategy_plugins = {plugins}\n" if has_mitogen else ""
    (site.directory / "ansible.cfg").write_text(
        f"[defaults]\nforks = {site.hosts}\nhome = {site.directory}/ansible\ntimeout = 60\n"
        f"{strategy}[ssh_connection]\npipelining = True\n"
    )

    def disconnect() -> None:
        for path in sockets.values():
            command = ["ssh", "-F", os.devnull, "-S", str(path), "-O", "exit", ADDRESS]
            subprocess.run(command, capture_output=True, check=False)

    command = ["env", "LC_ALL=C.UTF-8", "ansible-playbook", "-i", "inventory.json", "play.json"]
    return site.served(command, "ansible.log", then=disconnect)


def pyinfra(site: Site, as_root: bool = False) -> Taken:
    directory = f"{site.on_host}/{{host.name}}"
    return deploy(
        site,
        f"config.SUDO = {as_root}\n"
        f"written = files.put(StringIO(f{content('{host.name}')!r}), f'{directory}/app.conf')\n"
        f"server.shell(f{reload_command(directory)!r}, _if=written.did_change)\n"
        f"server.shell(f{check_command(directory)!r})\n",
    )


def deploy(site: Site, operations: str) -> Taken:
    """Runs pyinfra on all hosts at once, and with `-y`, which skips its preview of the changes."""
    login = {
        "ssh_hostname": ADDRESS,
        "ssh_port": site.server.port,
        "ssh_user": site.user,
        "ssh_key": site.server.identity,
        "ssh_known_hosts_file": site.server.known_hosts,
        "ssh_strict_host_key_checking": "yes",
        "ssh_config_file": os.devnull,
        "ssh_allow_agent": False,
        "ssh_look_for_keys": False,
    }
    (site.directory / "inventory.py").write_text(
        f"servers = {[(name, login) for name in site.names]!r}\n"
    )
    (site.directory / "deploy.py").write_text(
        "from io import StringIO\n"
        "from pyinfra import config, host\n"
        "from pyinfra.operations import files, server\n" + operations
    )
    program = str(Path(sys.executable).with_name("pyinfra"))
    command = [program, "-y", "--parallel", str(site.hosts), "inventory.py", "deploy.py"]
    return site.served(command, "pyinfra.log")
