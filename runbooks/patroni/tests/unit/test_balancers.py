"""Which members an HAProxy would send no client to."""

import pytest

from reprise_patroni.rollout import balancers

MEMBERS = [
    {"name": f"pg{n}", "role": role, "host": f"192.0.2.{n}", "api_url": f"http://192.0.2.{n}:8008"}
    for n, role in enumerate(("leader", "replica", "replica"), 1)
]


def proxy(*options):
    """With a server for each of the first members."""
    servers = [f"server pg{n} 192.0.2.{n}:5432 check {o}\n" for n, o in enumerate(options, 1)]
    return "listen rw\noption httpchk GET /primary\ndefault-server port 8008\n" + "".join(servers)


@pytest.mark.parametrize(
    ("configuration", "expected"),
    [
        (proxy("", "backup", "weight 10"), ""),
        (proxy("", ""), "pg3"),
        (proxy(""), "pg2 pg3"),
        (proxy("", "disabled"), "pg2 pg3"),
        (proxy("", "", "weight 0"), "pg3"),
        (proxy("") + proxy("", "", ""), ""),
        (proxy("").replace("192.0.2.1", "127.0.0.1"), ""),
        (proxy("", "").replace("/primary", "/replica"), ""),
    ],
)
def test_by_its_configuration(configuration, expected):
    assert sorted(balancers.unrouted(MEMBERS, "pg1", configuration, "")) == expected.split()


@pytest.mark.parametrize(
    ("third", "running", "expected"),
    [
        ("", "rw,c,2,MAINT,,1,192.0.2.3:5432", ["pg3"]),
        ("", "", ["pg3"]),
        ("disabled", "rw,c,2,DOWN,L7STS,1,192.0.2.3:5432", []),
    ],
)
def test_what_runs_counts_for_more_than_its_files(third, running, expected):
    statistics = f"""# pxname,svname,type,status,check_status,weight,addr
rw,a,2,UP,L7OK,1,192.0.2.1:5432
rw,b,2,UP 1/2,L7STS,1,192.0.2.2:5432
{running}"""
    configuration = proxy("", "", third) + statistics
    assert sorted(balancers.unrouted(MEMBERS, "pg1", configuration, "")) == expected


@pytest.mark.parametrize(
    ("leader", "third", "expected"),
    [
        ("L7OK", "DOWN,L7STS,1", []),
        ("L7OK", "MAINT,,1", ["pg3"]),
        ("L7OK", "DOWN,L7STS,0", ["pg3"]),
        ("L7OK", "DOWN,* L4TOUT,1", ["pg3"]),
        ("L4OK", "DOWN,L4CON,1", []),
    ],
)
def test_by_its_statistics(monkeypatch, leader, third, expected):
    page = f"""# pxname,svname,type,status,check_status,weight
rw,pg1,2,UP,{leader},1
rw,pg2,2,DOWN,L7STS,1
rw,pg3,2,{third}"""
    monkeypatch.setattr(balancers, "fetch", lambda _: page)
    assert sorted(balancers.unrouted(MEMBERS, "pg1", "", "http://127.0.0.1")) == expected
