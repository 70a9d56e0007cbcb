"""`job.py` with a template that lists all hosts: against Ansible, and for ten times the hosts."""

from functools import partial

import job
import rows
from contestants import Site, Taken
from loopback import ADDRESS, Server

TEMPLATE: str = """name = {{ inventory_hostname }}
workers = 8
{% for peer in groups['all'] %}
peer = {{ peer }} {{ hostvars[peer].ansible_host }}
{% endfor %}
"""


def content(site: Site, host: str) -> str:
    return job.content(host) + "".join(f"peer = {peer} {ADDRESS}\n" for peer in site.names)


def make_site(server: Server, user: str, hosts: int, name: str) -> Site:
    site = Site(server, user, hosts, name)
    (site.directory / "hosts.conf.j2").write_text(TEMPLATE)
    return site


def reprise(site: Site) -> Taken:
    return job.reprise(site, source='from template "hosts.conf.j2"')


def ansible(site: Site) -> Taken:
    return job.ansible(site, template="hosts.conf.j2")


def against_ansible(server: Server, user: str, hosts: int, rounds: int) -> list[rows.Row]:
    site = make_site(server, user, hosts, "template")
    expected = partial(content, site)
    seconds = job.race(site, user, rounds, {"reprise": reprise, "Ansible": ansible}, expected)
    work = f"{hosts} hosts: a template that lists them all, reload, check"
    ours, theirs = seconds["reprise"], seconds["Ansible"]
    return [rows.compared("template", work, ours, "Ansible", theirs, "0.15")]


def growth(server: Server, user: str, hosts: int, rounds: int) -> list[rows.Row]:
    """The engine's time includes that of the process which renders. The goal is the output's growth."""

    def run(site: Site) -> float:
        return job.verified(site, user, partial(content, site), reprise).processor

    sites = [make_site(server, user, count, f"growth-{count}") for count in (hosts, 10 * hosts)]
    few, many = rows.in_turn(rounds, *(partial(run, site) for site in sites))
    small, large = (sum(len(content(site, host)) for host in site.names) for site in sites)
    work = f"that template on {10 * hosts} hosts: the engine's processor time"
    return [rows.compared("growth", work, many, f"{hosts} hosts", few, f"{large / small:.0f}")]
