import Foundation
import Testing

@testable import Harness

/// The reported environment, really running: one lab for all tests, in this order.
@Suite(
  "The lab", .serialized,
  .enabled(if: LabMachine.obstacle == nil, Comment(rawValue: LabMachine.obstacle ?? "")),
  WithLab())
struct LabTests {
  static let databaseHosts = ["db-master-01", "db-slave-01", "db-slave-02"]

  /// The members by role, as `patronictl` on that host has it.
  func members(_ role: String, seenFrom host: String) throws -> [String] {
    try LabMachine.on(
      host,
      """
      docker exec patroni patronictl -c /etc/patroni/patroni.yml list -f json |
        python3 -c 'import json, sys
      for member in json.load(sys.stdin):
          if member["Role"] == "\(role)": print(member["Member"])'
      """
    ).split(separator: "\n").map(String.init)
  }

  /// One query through a PgBouncer, as the site's programs make it.
  func query(
    _ sql: String, by proxy: String = "10.0.0.11",
    as user: (name: String, passwordVariable: String) = ("kb_app", "POSTGRES_APP_PASS")
  ) throws -> String {
    let password = try LabMachine.on(
      "install-01", ". /opt/keybuzz-installer/credentials/postgres.env; echo $\(user.passwordVariable)")
    return try LabMachine.on(
      "db-master-01",
      """
      docker exec -e PGPASSWORD=\(password) -e PGCONNECT_TIMEOUT=5 patroni \
        psql -h \(proxy) -p 6432 -U \(user.name) -d keybuzz -tAqc "\(sql)"
      """)
  }

  /// Waits inside the host until a line of bash succeeds.
  func wait(on host: String, seconds: Int, until line: String) throws {
    try LabMachine.on(host, "until \(line); do sleep 0.2; done", within: seconds)
  }

  /// The runbook for any Patroni cluster, which has to discover Docker and Raft here.
  func diagnoseAnyCluster() throws -> LabMachine.Outcome {
    let hosts = Self.databaseHosts.joined(separator: " ")
    try LabMachine.on("install-01", "printf '%s\\n' \(hosts) > /root/hosts.txt")
    return try LabMachine.run(
      "lab/exec", "install-01", Self.reprise, "run", "patroni/diagnose", "--inventory",
      "/root/hosts.txt", "--state", "/root/any-cluster", within: 180)
  }

  @Test("a healthy cluster has one Leader and two Replicas")
  func healthy() throws {
    let status = try LabMachine.must("lab/status", within: 60)
    let memory = try #require(status.firstMatch(of: /Memory: (\d+) MB/)?.1)
    #expect(try #require(Int(memory)) < 2048)
    for host in Self.databaseHosts {
      #expect(try members("Leader", seenFrom: host).count == 1)
      #expect(try members("Replica", seenFrom: host).count == 2)
      #expect(try LabMachine.on(host, "stat -c %u:%g /opt/keybuzz/postgres") == "999:999")
    }
  }

  @Test("a second up says who runs the lab")
  func secondUp() throws {
    let outcome = try LabMachine.run("lab/up", within: 30)
    #expect(outcome.status == 76)
    #expect(outcome.errors.contains("a lab is up already: started"), "\(outcome)")
  }

  @Test("what a machine lacks is named before anything is changed")
  func lackingMachine() throws {
    let room = try LabMachine.run(
      "unshare", "--mount", "bash", "-c",
      "mount -t tmpfs -o size=1m tmpfs /mnt && LAB_STATE=/mnt/lab lab/up; s=$?; ls /mnt; exit $s",
      within: 30)
    #expect(room.status == 69)
    #expect(room.errors.contains("little room: 0 GB free for /mnt/lab"), "\(room)")
    #expect(room.output == "")
    let groups = try LabMachine.run(
      "unshare", "--mount", "bash", "-c", "umount -l /sys/fs/cgroup; lab/check", within: 30)
    #expect(groups.status == 69)
    #expect(groups.errors.contains("no control groups"), "\(groups)")
  }

  @Test("exec keeps arguments, streams and the way a command ends")
  func exec() throws {
    let arguments = try LabMachine.must(
      "lab/exec", "install-01", "printf", "%s|", "a b", "", "'\"$x")
    #expect(arguments == "a b||'\"$x|")
    #expect(try LabMachine.must("lab/exec", "install-01", "cat", input: "through") == "through")
    #expect(
      try LabMachine.run("lab/exec", "install-01", "sh", "-c", "exit 7", within: 10).status == 7)
    #expect(try LabMachine.run("lab/exec", "install-01", "no-such", within: 10).status == 127)
    #expect(try LabMachine.on("install-01", "test -r Package.swift && pwd") != "")
    #expect(
      try LabMachine.on("install-01", "touch Package.swift 2>&1 || true").contains("Read-only"))
    let ended = try LabMachine.run("lab/exec", "install-01", "sh", "-c", "kill -9 $$", within: 10)
    #expect(ended.status == 137)
  }

  @Test("a caller's blocked signals neither reach a command nor cost it its input")
  func execUnblocks() throws {
    let mask = try LabMachine.must(
      "perl", "-MPOSIX=:signal_h", "-e",
      "sigprocmask(SIG_BLOCK, POSIX::SigSet->new(SIGTERM)); exec @ARGV",
      "lab/exec", "install-01", "sh", "-c", "cat; grep SigBlk /proc/self/status", input: "kept\n")
    #expect(mask == "kept\nSigBlk:\t0000000000000000")
  }

  @Test("a signal reaches the command; killing exec kills it")
  func execSignals() throws {
    let polite = try LabMachine.start(
      [
        "lab/exec", "install-01", "bash", "-c",
        "trap 'echo told > /tmp/told; kill $!; exit 42' TERM; sleep 60 & echo > /tmp/ready; wait",
      ], within: 30)
    try wait(on: "install-01", seconds: 10, until: "[[ -e /tmp/ready ]]")
    // timeout passes the signal on and ends as its command does.
    kill(polite.process.processIdentifier, SIGTERM)
    _ = try polite.end()
    #expect(try LabMachine.on("install-01", "cat /tmp/told") == "told")
    let killed = try LabMachine.start(["lab/exec", "install-01", "sleep", "61"], within: 30)
    try wait(on: "install-01", seconds: 10, until: "pgrep -fx 'slee[p] 61' >/dev/null")
    kill(-killed.process.processIdentifier, SIGKILL)
    _ = try killed.end()
    try wait(on: "install-01", seconds: 10, until: "! pgrep -fx 'slee[p] 61' >/dev/null")
  }

  @Test("install-01 reaches all hosts as root by key, by the addresses of servers.tsv")
  func keys() throws {
    let names = try LabMachine.on(
      "install-01",
      #"""
      awk -F'\t' '$10 == "patroni-node" || $9 == "internal-haproxy" { print $4 }' \
        /opt/keybuzz-installer/servers.tsv |
        while read -r address; do ssh -n -o BatchMode=yes "root@$address" hostname; done
      """#)
    #expect(
      names == (Self.databaseHosts + ["haproxy-01", "haproxy-02"]).joined(separator: "\n"))
  }

  @Test("the proxies serve from containers, and nothing of PostgreSQL is on their hosts")
  func proxies() throws {
    for (host, address) in [("haproxy-01", "10.0.0.11"), ("haproxy-02", "10.0.0.12")] {
      #expect(
        try LabMachine.on(
          host, "for name in psql pg_isready haproxy pgbouncer; do command -v $name; done; true")
          == "")
      #expect(
        try LabMachine.on(host, "docker ps --format '{{.Names}}' | sort")
          == "haproxy\npgbouncer")
      _ = try query("create table if not exists written (at int)", by: address)
    }
    _ = try query("insert into written values (16432)")
    #expect(try query("select at from written", by: "10.0.0.12") == "16432")
    // Option B then meets a superuser's pool that has served before, as at a site in use.
    #expect(try query("select current_user", as: ("kb_admin", "POSTGRES_SUPERPASS")) == "kb_admin")
    try LabMachine.on("install-01", "nc -z -w 2 10.0.0.10 5432")
    try LabMachine.on("install-01", "! grep -w 10.0.0.10 /opt/keybuzz-installer/servers.tsv")
  }

  @Test("a replica whose power was cut rejoins after power-on, as a newly booted host")
  func power() throws {
    let replica = try #require(try members("Replica", seenFrom: "db-master-01").first)
    let before = try LabMachine.on(replica, "cat /proc/sys/kernel/random/boot_id")
    try LabMachine.must("lab/power-cut", replica)
    #expect(try LabMachine.run("lab/exec", replica, "true", within: 10).status == 1)
    try LabMachine.must("lab/power-on", replica, within: 120)
    #expect(try LabMachine.on(replica, "cat /proc/sys/kernel/random/boot_id") != before)
    try wait(on: "install-01", seconds: 90, until: Self.threeMembers)
  }

  @Test("a pulled cable cuts a host off until it is plugged in")
  func cable() throws {
    let knock = "nc -z -w 1 10.0.0.122 22"
    try LabMachine.must("lab/cut-network", "db-slave-02")
    try LabMachine.on("install-01", "! \(knock)")
    try LabMachine.must("lab/join-network", "db-slave-02")
    try wait(on: "install-01", seconds: 10, until: knock)
    let cut = try LabMachine.start(["lab/cut-network", "db-slave-02", "for", "3s"], within: 20)
    try wait(on: "install-01", seconds: 10, until: "! \(knock)")
    #expect(try cut.end().status == 0)
    try wait(on: "install-01", seconds: 10, until: knock)
    try wait(on: "install-01", seconds: 60, until: Self.threeMembers)
  }

  @Test(
    "a run outlives a failover of the cluster that holds its state, behind PgBouncer",
    .enabled(if: Sample.isWhole, "make soak"))
  func stateInTheCluster() throws {
    let steps = (1...8).map { step in
      """
        step s\(step) {
          run `for i in $(seq 20); do echo "\(step) $i" >> /root/failover/done; sleep 0.25; done`
          no rollback "a test"
        }
      """
    }
    try LabMachine.on(
      "install-01",
      """
      mkdir -p /root/failover
      cat > /root/failover/count.runbook <<'EOF'
      runbook count "Count" {
      \(steps.joined(separator: "\n"))
      }
      EOF
      """)
    let password = try LabMachine.on(
      "install-01", ". /opt/keybuzz-installer/credentials/postgres.env; echo $POSTGRES_SUPERPASS")
    let run = try LabMachine.start(
      [
        "lab/exec", "install-01", "env", "PGPASSWORD=\(password)", Self.reprise, "run",
        "/root/failover/count.runbook", "--state", "postgres://kb_admin@10.0.0.11:6432/keybuzz",
      ], within: 300)
    try wait(on: "install-01", seconds: 60, until: "grep -qs '^2 ' /root/failover/done")
    let leader = try #require(try members("Leader", seenFrom: "db-master-01").first)
    try LabMachine.must("lab/power-cut", leader)
    let ended = try run.end()
    #expect(ended.status == 0, "\(ended)")
    let numbers = (1...8).flatMap { step in (1...20).map { "\(step) \($0)" } }
    #expect(
      try LabMachine.on("install-01", "cat /root/failover/done")
        == numbers.joined(separator: "\n"), "each was counted once, in order")
    try LabMachine.must("lab/power-on", leader, within: 120)
    try wait(on: "install-01", seconds: 90, until: Self.threeMembers)
  }

  @Test(
    "the guard refuses an install script only if it would wipe another host of the inventory",
    arguments: [
      ("echo Temporal: 10.0.0.129", 0), ("ssh root@10.0.0.129 wipe", 1),
      ("NODES=(\n db-master-01:10.0.0.120\n haproxy-02:10.0.0.12\n)", 1),
      ("NODES=(db-master-01 temporal-db-01)", 1),
    ])
  func guarded(line: String, status: Int) throws {
    let scripts = "/opt/keybuzz-installer/scripts/03_postgresql_ha"
    try LabMachine.on(
      "install-01", "cd \(scripts) && cp 04_*.sh edited.sh && echo '\(line)' >> edited.sh")
    let outcome = try LabMachine.run(
      "lab/exec", "install-01", Self.reprise, "run", "precheck", "--input",
      "installer=\(scripts)/edited.sh",
      "--state", "/root/guarded", within: 120)
    #expect(outcome.status == status, "\(outcome)")
    #expect(outcome.output.contains("le script nomme") == (status == 1), "\(outcome)")
  }

  @Test("the lab is snapshot while it runs")
  func snapshot() throws {
    try LabMachine.must("lab/snapshot", "healthy", within: 60)
  }

  @Test("correct leaves a paused cluster untouched")
  func paused() throws {
    try LabMachine.must("lab/break", "paused", within: 240)
    let look = "docker inspect -f '{{.State.StartedAt}}' patroni; ls /opt/keybuzz"
    let before = try Self.databaseHosts.map { try LabMachine.on($0, look) }
    let outcome = try LabMachine.run(
      "lab/exec", "install-01", Self.reprise, "run", "correct", "--yes", "--state", "/root/paused",
      within: 180)
    #expect(outcome.status == 1 && outcome.output.contains("changé (paused)"), "\(outcome)")
    #expect(try Self.databaseHosts.map { try LabMachine.on($0, look) } == before)
    try LabMachine.must(
      "lab/exec", "install-01", Self.reprise, "close", "correct", "--state", "/root/paused")
  }

  @Test("the install script leaves a Leader that nobody can clone, and says so")
  func installed() throws {
    try LabMachine.must("lab/break", "replicas-cannot-clone", within: 240)
    #expect(try LabMachine.run("lab/status", within: 60).status == 1)
    let log = try LabMachine.on(
      "install-01", "cat /opt/keybuzz-installer/logs/postgres_patroni_*.log")
    #expect(log.contains("CLUSTER NON OPÉRATIONNEL (1/3 nœuds)"))
    #expect(log.contains("/opt/keybuzz/postgres/status/STATE: No such file or directory"))
    // Its REST API listens only on the private address.
    let diagnosis = try LabMachine.must(
      "lab/exec", "install-01", Self.reprise, "run", "diagnose", "--state", "/root/installed",
      within: 180)
    #expect(diagnosis.contains("replicas-cannot-clone"), "\(diagnosis)")
  }

  static let reprise = RepriseProcess.binary

  @Test("Option B, killed while it repairs and resumed, cures the cluster")
  func killedAndResumed() throws {
    try LabMachine.must("lab/break", "no-bootstrap-section", within: 240)
    let found = try diagnoseAnyCluster()
    #expect(found.status == 1 && found.output.contains("no-bootstrap-section"), "\(found)")
    let state = ["--state", "/root/killed"]
    let killed = try LabMachine.start(
      ["lab/exec", "install-01", Self.reprise, "run", "bootstrap-config", "--yes"] + state,
      within: 120)
    try LabMachine.must(
      "bash", "-c", "until grep -q '▶ .*repair/config' \(killed.output.path); do sleep 0.05; done",
      within: 120)
    kill(-killed.process.processIdentifier, SIGKILL)
    #expect(try killed.end().status == 137)
    let resumed = try LabMachine.start(
      ["lab/exec", "install-01", Self.reprise, "resume", "--yes"] + state, within: 300
    ).end()
    try #require(resumed.status == 0, "\(resumed)")
    try LabMachine.must("lab/status", within: 60)
    let report = try LabMachine.on(
      "install-01", "sed -n '/begin option-b/,/end option-b/p' /opt/keybuzz-installer/RAPPORT_*.md")
    #expect(report.split(separator: "\n").count < 30 && !report.contains("**Cause**"), "\(report)")
    #expect(report.contains("✅ TERMINÉ AVEC SUCCÈS"))
    #expect(report.contains("**cause**\u{202F}: no-bootstrap-section"))
    for test in 1...5 {
      #expect(report.contains(try Regex("- ..Test \(test) : .*: ✅")), "test \(test): \(report)")
    }
    try LabMachine.on(
      "install-01", "grep -q SUCCÈS /opt/keybuzz-installer/rapports/bootstrap-config-*.md")
    let guide = try LabMachine.on(
      "install-01", "cat /opt/keybuzz-installer/GUIDE_COMPLET_INSTALLATION_KEYBUZZ.md")
    #expect(guide.hasPrefix("# Guide complet d'installation KeyBuzz"))
    #expect(guide.contains("## 5. Sauvegardes"))
    #expect(guide.contains("<!-- reprise: begin option-b -->"))
  }

  @Test("restore brings the healthy cluster back, with what it held")
  func restore() throws {
    try LabMachine.must("lab/restore", "healthy", within: 240)
    try LabMachine.must("lab/status", within: 60)
    #expect(try query("select at from written") == "16432")
  }

  /// On install-01: all three members run, one as leader and two as replicas that stream.
  static let threeMembers = """
    ssh -o BatchMode=yes root@10.0.0.120 \
      docker exec patroni patronictl -c /etc/patroni/patroni.yml list |
      awk '/Leader.*running/ { l++ } /Replica.*streaming/ { r++ } END { exit !(l == 1 && r == 2) }'
    """
}
