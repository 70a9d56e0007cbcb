"""A command that fails before a `|` fails its pipeline, unless its reader had already finished."""

import pytest

FAILS = None
EVERY_SHELL = [
    ("cat missing | gzip > out", FAILS),
    ("sh -c 'echo half; exit 3' | gzip > out", FAILS),
    ("sh -c 'seq 99999; kill -9 $$' | gzip > out", FAILS),
    ("seq 9 | sh -c 'cat; exit 1' | cat > out", FAILS),
    ("gunzip -c missing | cat", FAILS),
    ('x=$(ls missing | tail -n 1); echo "$x"', FAILS),
    ('x=$(ls missing | head -n 1); echo "$x"', FAILS),
    ("df /missing | awk 'NR == 2 { exit $4 < 1 }'", FAILS),
    ("cat missing | sha256sum | cut -c1-16", FAILS),
    ("f() { false; echo on; }; f | cat", FAILS),
    ("for f in big missing; do cat $f; done | wc -l", FAILS),
    ("seq 3 | head -n 1 > out; cat missing | gzip > out", FAILS),
    ("cat big | grep -q absent", FAILS),
    ("cat big | sh -c 'exit 4'", FAILS),
    ("cat big | head -n 1", "1"),
    ("cat big | grep -qx 5; echo ok", "ok"),
    ("if cat big | grep -qx 5; then echo yes; else echo no; fi", "yes"),
    ("if python3 -c 'for i in range(10**6): print(i)' | grep -qx 5; then echo yes; fi", "yes"),
    ('if curl -s "file://$PWD/big" | grep -qx 5; then echo yes; fi', "yes"),
    ("x=$(cat big); if printf '%s\\n' \"$x\" | grep -qx 5; then echo yes; fi", "yes"),
    ("tr -dc a-z < /dev/urandom | head -c 32 | wc -c", "32"),
    ("yes | head -n 1", "y"),
    ("sort -rn big | cut -f1 | head -n 1", "200000"),
    ("while :; do echo 1; done | head -n 1", "1"),
    ("sh -c 'echo a; sleep 0.2; echo b' | awk '{ print; exit }'", "a"),
    ('echo "$(grep absent big | wc -l)"', "0"),
    ("cat missing | cat || true; echo ok", "ok"),
    ("{ cat missing || true; } | cat; echo ok", "ok"),
    # Whatever surrounds a pipeline keeps its meaning.
    ("sh -c 'exit 3' | sh -c 'cat; exit 4' || echo $?", "3"),
    ("false || echo $? | cat", "1"),
    ("! false | cat; ! true | cat; echo $?", "1"),
    ("if { false; echo on; } | grep on; then :; fi", "on"),
    ("cat <<END |\na | $(echo b | tr b c)\nEND\n  # Why.\n  tr a x", "x | c"),
    ("case b in a|b) echo a | tr a b ;; esac | tr b c", "c"),
    ("if false; then :; else false; fi | cat", FAILS),
    ("set -- a; for x do false | cat; done", FAILS),
    ("{ echo a | { cat; } } 2> /dev/null", "a"),
    ("x=`false | cat`", FAILS),
    ('IFS=1; echo "`echo a | tr a b`"', "b"),
    ("exec 7> seven 6> six; echo a | cat >&7; echo b >&6 | cat; cat seven six", "a\nb"),
    ("{ trap 'echo bye' EXIT; false; } | cat > out", FAILS),
    ("{ cat missing | cat; } < big > out", FAILS),
    ("set +e; { false; echo on; } | cat", "on"),
    ("false | cat & wait $!  # Never kill the dump.", FAILS),
    ("false | cat  # sh has no PIPESTATUS.", FAILS),
    ("eval 'exec 7> seven'; echo a | cat >&7; cat seven", "a"),
    ("echo() { printf '+%s\\n' \"$*\"; }; echo a | cat", "+a"),
    ("true | sleep 600 & echo waiting; kill $!; wait", "waiting"),
    ("echo a | sleep 600 & kill $!; wait; echo ended", "ended"),
    ("sleep 600 & clock=$!; false | cat & job=$!; kill $clock; wait $job", FAILS),
    ('false | cat & job=$!; kill -0 "$job" || :; wait "$job"', FAILS),
    ("true | sleep 600 & job=$!; stop() { kill $1; }; stop $job; wait; echo ended", "ended"),
    ("f() (set -x; echo a | cat); f 2>&1 | grep -c 'reprise_\\|_d=' || :", "0"),
    # Code that is handed to a shell has the rule too.
    ("env A=1 /bin/sh -c 'cat missing | gzip > out'", FAILS),
    ('f=missing; timeout 60 bash -o nounset -ec "cat \\"$f\\" | gzip > out" name', FAILS),
    ("f=missing; sh -c 'cat '$f' | gzip > out.'$f", FAILS),
    ("sh -c \"sh -c 'cat missing | gzip > out'\"", FAILS),
    ('x=`sh -c "cat missing | cat"`', FAILS),
    ("echo missing | xargs -I{} sh -c 'cat {} | gzip > out'", FAILS),
    ("env HOME=/var/lib/psql sh -c 'cat missing | gzip > out'", FAILS),
    ("docker() { shift 2; \"$@\"; }; docker exec mysql sh -c 'cat missing | gzip > out'", FAILS),
    ("psql() { echo \"$3\"; }; psql dash -c 'SELECT 1 | 2'", "SELECT 1 | 2"),
    ("su() { sh -c \"${2#-c}\"; }; su app -c'cat missing | gzip > out'", FAILS),
    ('first="cd / &&"; sh -c "$first true | pwd"', "/"),
    ("bash -O lastpipe -c 'echo a | read -r x; echo $x'", "a"),
    ("sh -c cat <<END\na | b\nEND", "a | b"),
    ("tee ./su <<END\na | b\nEND", "a | b"),
    ("sh <<'END'\ncat missing | gzip > out\nEND", FAILS),
    ("f=missing; env A=1 bash -es <<-END\n\tcd .\n\tcat $f |\n\tgzip > out\n\tEND", FAILS),
    ("sh <<END\nx=b; yes \\$x `echo a | tr a c` | head -n 1\nEND", "b c"),
    ("sh <<A\nsh <<B\nsh -c 'cat missing | gzip > out'\nB\nA", FAILS),
    ("cat <<END | sh\ncat missing | gzip > out\nEND", FAILS),
    ("sudo() { sh; }; sudo -iu app <<END\ncat missing | gzip > out\nEND", FAILS),
    ("sudo() { sh; }; sudo su - mysql <<END\ncat missing | gzip > out\nEND", FAILS),
    ("ssh() { sh; }; ssh db 'bash -s' <<END\ncat missing | gzip > out\nEND", FAILS),
    ("sudo() { cat; }; sudo -u app psql sh <<END\na | b\nEND", "a | b"),
    ("sh -e <<END\npsql() { :; }\npsql -Atc x\ncat missing | gzip > out\nEND", FAILS),
    ("runuser() { cat; }; runuser --user app -- cat <<END\na | b\nEND", "a | b"),
    ("bash -e <<END\nsqlite3() { :; }\nsqlite3 db .dump\ncat missing | gzip > out\nEND", FAILS),
    ("bash -e <<END\nexec 2> >(tee log)\ncat missing | rev > out\nEND", FAILS),
    ("sh -e <<END\npsql() { :; }\npsql -XqAtc x\ncat missing | gzip > out\nEND", FAILS),
    ("sh -e <<END\npsql() { :; }\npsql -1f x\ncat missing | split\nEND", FAILS),
    ("echo 'cat' > script; sh script <<END\na | b\nEND", "a | b"),
    ("sh 3<<END -c 'cat <&3'\na | b\nEND", "a | b"),
    ("cat <<END; echo : | sh\na | b\nEND", "a | b"),
    ("SHELL=/bin/sh flock -w 9 lock -c 'cat missing | gzip > out'", FAILS),
    ("flock lock echo -c 'a | b'", "-c a | b"),
    ("eval 'cat missing | gzip' > out", FAILS),
    ("(trap 'cat missing | cat || echo failed' EXIT)", "failed"),
    ("(trap 'echo $? | cat' EXIT; exit 3) || echo $?", "3\n3"),
    ("sh -c 'yes $0 | head -n 1' a | sh -c \"tr a b | awk '{ print \\$1 }'\"", "b"),
    ("exec 7> seven; f() { cat >&7; }; eval 'echo a | f'; cat seven", "a"),
    ("eval 'echo a | head -n' 1", "a"),
    ('x="echo a; echo b"; sh -c "$x | tr ab cd"', "a\nd"),
    ("echo a | xargs -I _ sh -c 'echo _ | cat'", "a"),
    ("echo sh -c 'a | b'", "sh -c a | b"),
    ("sh -c 'echo \"$0\"' 'a | b'", "a | b"),
    ("ssh() { shift; sh -c \"$*\"; }; ssh db sh -c 'true; echo a | cat'", "a"),
    ("su() { sh -c \"$3\"; }; su app -c 'cat missing | gzip > out'", FAILS),
    ("runuser() { echo \"$6\"; }; runuser -u app -- query -c 'a | b'", "a | b"),
]
BASH = [
    ("sh <<< 'cat missing | gzip > out'", FAILS),
    ("n=$LINENO; true |\n  cat\necho $((LINENO - n)) | cat", "2"),
    ("set -o pipefail; cat big | head -n 1", "1"),
    ("set -E; trap 'echo failed' ERR; cat big | head -n 1", "1"),
    ('set +e; (exit 3) | cat; echo "${PIPESTATUS[@]}" | cat', "3 0"),
    ("set +o pipefail; false | cat; echo ok", "ok"),
    ("f() { set +o pipefail; }; false | cat", FAILS),
    ('shopt -s lastpipe; echo a | read -r x; echo "$x"', "a"),
    ("shopt -s lastpipe; cat missing | while read -r x; do :; done", FAILS),
    ("shopt -s lastpipe; cat missing | gzip > out", FAILS),
    ('shopt -s lastpipe; yes | head -n 1; echo a | read -r x; echo "$x"', "y\na"),
    ("shopt -s extglob\ncase b.x in @(a|b).x|c) echo @(big|no) | cat ;; esac", "big"),
    ("if [[ a =~ (a|b) ]] then cat missing |& cat; fi", FAILS),
    ('f() { false | cat; }; export -f f; bash -c "f || echo failed"', "failed"),
    ("TIMEFORMAT=timed; time -p true | cat; { time echo a | cat > out; } 2>&1", "timed"),
    ("TMOUT=0.01; { sleep 0.1; echo a; } | cat", "a"),
    ("readonly TMOUT=0.000001; for n in 1 2 3 4 5; do true | cat; done; echo ok", "ok"),
    ("coproc job { echo a | tr a b > out; }; wait; cat out", "b"),
    ("sleep 600 & jobs -p | wc -l; kill $!", "1"),
]


def result(desk, n):
    passed = (desk.runbooks / f"passed{n}").exists()
    return (desk.runbooks / f"printed{n}").read_text().strip() if passed else FAILS


@pytest.mark.parametrize(
    ("line", "cases"),
    [
        ("", EVERY_SHELL),
        ("#!/bin/dash -eu", EVERY_SHELL),
        ("#!/usr/bin/env busybox ash -eu", EVERY_SHELL),
        ("#!/bin/bash -eu", EVERY_SHELL + BASH),
    ],
    ids=["default", "dash", "busybox", "bash"],
)
def test_every_pipeline_comes_out_right(desk, line, cases):
    (desk.runbooks / "big").write_text("".join(f"{n}\n" for n in range(1, 200_001)))
    steps = [
        f"step s{n} {{ run ```\n{line}\nexec > printed{n}\n{code}\n: > passed{n}\n```\n".replace(
            "```\n\n", "```\n"
        )
        + 'no rollback "a test" on failure continue }'
        for n, (code, _) in enumerate(cases)
    ]
    desk.write("work", "\n".join(steps))
    desk.run(status=1)
    assert [(code, result(desk, n)) for n, (code, _) in enumerate(cases)] == cases


@pytest.mark.parametrize(
    "before",
    [
        'shell `dump() { false | gzip; }` step s { run `dump > out` no rollback "a test" }',
        "step s { require `false | cat` }",
        "step s { output size from `false | wc -c` }",
        'step s { write "HERE/data" { content `false | cat` } }',
        'step s { write "HERE/data" { content "" validate `false "$1" | cat` } }',
        'step s { write "HERE/other" { content "" } apply `false | cat` }',
        'secret key from command `{ echo half; false; } | cat` step s { check `test "$key"` }',
    ],
)
def test_the_rule_holds_for_every_piece_of_code(desk, before):
    data = desk.runbooks / "data"
    data.write_text("rows\n")
    drop = ' step drop { run `rm data` no rollback "a test" }'
    desk.write("work", before.replace("HERE", str(desk.runbooks)) + drop)
    desk.reprise("run", "work", status=65 if before.startswith("secret") else 1)
    assert data.read_text() == "rows\n"


def test_exec_has_the_rule_or_refuses(desk):
    (host,) = desk.add_hosts("db")
    command = ("exec", "--inventory=runbooks/hosts.txt", *desk.login, "db", "--")
    desk.reprise(*command, "sh", "-c", "cat missing | gzip > out", status=1)
    desk.reprise(*command, "touch ran; x=`echo \\`cat missing | cat\\``", status=64)
    job = "touch ran; cat missing | gzip & trap 'kill $!' TERM; wait $!"
    desk.reprise(*command, job, status=64)
    assert not (host.home / "ran").exists()


def test_bash_judges_a_job_that_may_be_killed(desk):
    code = "cat missing | gzip > out & job=$!; trap 'kill $job' TERM; wait $job"
    desk.write("work", f'shell is "bash" step s {{ run `{code}` no rollback "a test" }}')
    desk.run(status=1)


@pytest.mark.parametrize("reader", ["cat", "psql -hlocalhost app", "dd status=none", "sqlite3 db"])
def test_a_bar_that_may_be_data_is_refused(desk, reader):
    code = f"touch ran; bash -e <<END\n{reader}\n1 | sort\nEND"
    desk.write("work", f'step s {{ run ```\n{code}\n```\nno rollback "a test" }}')
    assert "data for a command above it" in desk.reprise("run", "work", status=65)
    assert not (desk.runbooks / "ran").exists()


SUBSTITUTIONS = [
    ("x=$(false; echo on); echo $x", FAILS),
    ("f() { cd missing; pwd; }; x=$(f); echo $x", FAILS),
    ("x=$(y=$(false; echo on); echo $y)", FAILS),
    ("x=$(set +e; false; echo on); echo $x", "on"),
    ("set +e; (false; echo on); x=$(false; echo too); echo $x", "on\ntoo"),
    ("if x=$(false; echo on); then echo $x; fi", "on"),
    ("false || echo $?; : last; echo $_", "1\nlast"),
    ("f() { x=$(cd missing; pwd); echo $x; }; f | cat", FAILS),
    ("(trap : EXIT; x=$(false; echo on))", FAILS),
    ("g() { :; }; f() { echo on > t; trap 'rm t' RETURN; g; cat t; }; f", "on"),
    ("set -u +e; (false; echo on)", "on"),
    ('set -a; : "$(seq 40000)"; /bin/echo on', "on"),
    ("{ set -x; true; set +x; } 2> trace; wc -l < trace", "2"),
    ("yes | head -n 1; cat missing | gzip > out", FAILS),
]


@pytest.mark.parametrize("is_old", [False, True])
def test_bash_stops_inside_a_substitution(desk, is_old):
    if is_old:
        # Before 4.4, bash lacks the option for this.
        (desk.directory / "old").write_text("shopt() { return 1; }")
        desk.environment["BASH_ENV"] = str(desk.directory / "old")
    steps = [
        f"step s{n} {{ run `exec > printed{n}; {code}; : > passed{n}` "
        + 'no rollback "a test" on failure continue }'
        for n, (code, _) in enumerate(SUBSTITUTIONS)
    ]
    desk.write("work", 'shell is "bash"\n' + "\n".join(steps))
    desk.run(status=1)
    assert [(code, result(desk, n)) for n, (code, _) in enumerate(SUBSTITUTIONS)] == SUBSTITUTIONS
