import Foundation
import Glibc
import Testing

@testable import Harness

/// The examples as they stand, with real nginx, HAProxy and PostgreSQL. Each is killed, resumed and rolled
/// back; their pages in the guide show how they fail.
@Suite(
  "The examples", .serialized,
  .enabled(if: Machines.areKnown, "machines on this one need root and namespaces"), WithMachines())
struct ExampleTests {
  @Test(.timeLimit(.minutes(5)), arguments: Sample.of(GuidePage.examples, 3, for: "pages"))
  func itsPageShowsWhatHappens(_ name: String) async throws {
    let machines = try #require(Machines.current)
    try await GuideReader.read(
      GuidePage("daily").pieces + GuidePage(name).pieces, with: machines.hosts)
  }

  @Test(.timeLimit(.minutes(5)))
  func rollingRestartLosesNoRequest() async throws {
    let machines = try #require(Machines.current)
    let processes = try machines.onWeb("cat /run/nginx.pid")
    try machines.on(
      "lb-01",
      """
      until test -e /run/enough; do
        curl -fs "\(machines.address("lb-01"))/health" || echo lost
        sleep 0.02
      done >/run/answers 2>&1 &
      """)
    try await machines.runKilled("rolling-restart", at: "▶ restart on web-01") { () throws in
      #expect(try machines.on("web-01", "ls /srv") == "app\n")
    }
    try machines.on("lb-01", "touch /run/enough")
    let answers = try machines.on("lb-01", "sort -u /run/answers")
    #expect(answers == "all is well with 1.0\n")
    #expect(zip(processes, try machines.onWeb("cat /run/nginx.pid")).allSatisfy(!=))
    #expect(try machines.onWeb("ls /srv") == ["app\nready\n", "app\nready\n"])
    try await machines.rollBack("rolling-restart")
  }

  @Test(.timeLimit(.minutes(5)))
  func aRollbackLeavesABrokenServerDrained() async throws {
    let machines = try #require(Machines.current)
    try machines.on("web-02", "echo broken >/etc/nginx/conf.d/broken.conf")
    #expect(try await machines.reprise("run", "rolling-restart").status == 1)
    // Under systemd, the failed restart would have stopped it.
    try machines.on("web-02", "kill $(cat /run/nginx.pid); while [ -e /run/nginx.pid ]; do sleep 0.05; done")
    #expect(try await machines.reprise("rollback", "rolling-restart").status == 1)
    #expect(try machines.on("web-02", "ls /srv") == "app\n")
    try machines.on("web-02", "rm /etc/nginx/conf.d/broken.conf; nginx")
    _ = try await machines.reprise("resume", "rolling-restart")
    #expect(try machines.onWeb("ls /srv") == ["app\nready\n", "app\nready\n"])
  }

  @Test(.timeLimit(.minutes(5)))
  func aServerUnderMaintenanceGetsNoRequests() async throws {
    let machines = try #require(Machines.current)
    func served() throws -> [String] {
      let mark = "/health?" + UUID().uuidString
      try machines.on("lb-01", "for _ in 1 2 3 4; do curl -fs '\(machines.address("lb-01"))\(mark)'; done")
      return try machines.onWeb("grep -cF '\(mark)' /var/log/nginx/access.log || true")
    }
    let asked = try await machines.site.reprise("run", "maintenance", "--limit", "web-02")
    #expect(asked.status == 75 && !asked.errorText.contains("warning"), "\(asked.text) \(asked.errorText)")
    #expect(try served() == ["4\n", "0\n"])
    #expect(try await machines.reprise("resume", "maintenance", ["--approve", "work"]).status == 0)
    #expect(try served() == ["2\n", "2\n"])
  }

  @Test(.timeLimit(.minutes(5)))
  func aCertificateIsRotatedAndComesBack() async throws {
    let machines = try #require(Machines.current)
    try machines.site.shell(
      """
      mkdir runbooks/tls
      openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=new \
        -out runbooks/tls/site.pem -keyout runbooks/tls/site.key 2>/dev/null
      """)
    func served() throws -> [String] {
      try ["web-01", "web-02"].map { host in
        try machines.on(
          host,
          "openssl s_client -connect \(machines.address(host)):443 </dev/null 2>/dev/null"
            + " | openssl x509 -noout -subject")
      }
    }
    try await machines.runKilled("rotate-certificate", at: "▶ tls/key on web-01")
    #expect(try served() == ["subject=CN = new\n", "subject=CN = new\n"])
    try await machines.rollBack("rotate-certificate")
    #expect(try served() == ["subject=CN = old\n", "subject=CN = old\n"])
  }

  @Test(.timeLimit(.minutes(5)))
  func aReleaseIsServedAndTakenBack() async throws {
    let machines = try #require(Machines.current)
    try machines.makeRelease()
    try machines.site.write("runbooks/console-password", "it's #open\n")
    let configuration = try machines.on("lb-01", "cat /etc/haproxy/haproxy.cfg")
    try await machines.runKilled(
      "release", "--input", "version=2.0", at: "▶ released/switch on web-01")
    #expect(try machines.versions() == ["2.0", "2.0"])
    let console = "curl -fsS -u \"admin:it's #open\" '\(machines.address("lb-01")):8406/;csv' | grep -c ^web,web-"
    #expect(try machines.on("lb-01", console) == "2\n")
    try await machines.rollBack("release")
    #expect(try machines.on("lb-01", "cat /etc/haproxy/haproxy.cfg") == configuration)
    #expect(try machines.versions() == ["1.0", "1.0"])
    #expect(try machines.on("web-01", "ls /srv/app") == "1.0\ncurrent\n")
  }

  @Test(.timeLimit(.minutes(5)))
  func aPlaybookOutlivesTheEngineAndIsTakenBack() async throws {
    let machines = try #require(Machines.current)
    let logins = machines.hosts.filter { $0.name.hasPrefix("web") }.map {
      "\($0.name) ansible_host=\($0.address) ansible_port=\($0.server.port) ansible_ssh_private_key_file=\($0.server.identity)\n"
    }
    try machines.site.write(
      "runbooks/ansible/hosts.ini",
      "[web]\n\(logins.joined())[web:vars]\nansible_ssh_args=-oUserKnownHostsFile=\(machines.site.directory)/known_hosts\n")
    _ = try machines.onWeb("mkdir /srv/app/2.0; echo all is well with 2.0 >/srv/app/2.0/health")
    try await machines.runKilled("playbook", "--input", "version=2.0", at: "▶ play")
    #expect(try machines.versions() == ["2.0", "2.0"])
    #expect(try await machines.site.reprise("logs", "playbook").text.ranges(of: "PLAY RECAP").count == 2)
    // The second server lacks this version.
    try machines.on("web-01", "mkdir /srv/app/3.0; echo all is well with 3.0 >/srv/app/3.0/health")
    let failed = try await machines.reprise("run", "playbook", ["--input", "version=3.0"])
    #expect(failed.status == 1 && failed.text.contains("is rolled back"), "\(failed.text) \(failed.errorText)")
    #expect(try machines.versions() == ["2.0", "2.0"])
    #expect(try machines.onWeb("ls /srv") == ["app\nready\n", "app\nready\n"])
  }

  @Test(.timeLimit(.minutes(5)))
  func aCanaryGoesFirstAndBackWhereItFails() async throws {
    let machines = try #require(Machines.current)
    try machines.makeRelease()
    let arguments = ["--input", "version=2.0", "--input", "watched=1s"]
    try await machines.runKilled("canary", arguments, at: "▶ watch on web-01") { () throws in
      #expect(try machines.versions() == ["2.0", "1.0"])
    }
    #expect(try machines.versions() == ["2.0", "2.0"])
    try await machines.rollBack("canary")
    #expect(try machines.versions() == ["1.0", "1.0"])
  }

  @Test(.timeLimit(.minutes(5)))
  func aFullDiskGetsSpaceAndLosesNothing() async throws {
    let machines = try #require(Machines.current)
    try machines.on(
      "web-01", "for i in 1 2 3 4; do head -c 4500000 /dev/urandom >/var/log/a.$i.gz; done")
    let sums = "cd /var/log && cksum *.gz"
    let before = try machines.on("web-01", sums)
    try await machines.runKilled("free-disk", at: "▶ logs on web-01")
    #expect(try machines.onWeb("ls /var/log") == ["nginx\npostgresql\n", "nginx\npostgresql\n"])
    #expect(
      try machines.onWeb("ls -d /srv/*") == [
        "/srv/app\n/srv/old-logs\n/srv/ready\n", "/srv/app\n/srv/ready\n",
      ])
    try await machines.rollBack("free-disk")
    #expect(try machines.on("web-01", sums) == before)
  }

  @Test(.timeLimit(.minutes(5)))
  func somebodyWhoLeavesIsLockedOut() async throws {
    let machines = try #require(Machines.current)
    let expiryDay = Int(Date().timeIntervalSince1970) / 86_400 + 365
    try machines.on(
      "web-01",
      """
      useradd --create-home --uid 54321 --expiredate \(expiryDay) leaver
      install -d -o leaver -m 700 /home/leaver/.ssh
      install -o leaver -m 600 /dev/null /home/leaver/.ssh/authorized_keys
      install -o leaver -m 600 /dev/null /var/spool/cron/crontabs/leaver
      runuser -u leaver sleep 1000 >/dev/null 2>&1 &
      until pgrep -u leaver; do sleep 0.1; done
      """)
    let look =
      "getent shadow leaver | cut -d : -f 8; ls /home/leaver/.ssh /var/spool/cron/crontabs;"
      + " pgrep -cu leaver || true"
    let keys = "/home/leaver/.ssh:\nauthorized_keys\n\n/var/spool/cron/crontabs:\nleaver\n"
    #expect(try machines.on("web-01", look) == "\(expiryDay)\n\(keys)1\n")
    try await machines.runKilled("offboard", "--input", "person=leaver", at: "▶ keys on web-01")
    #expect(
      try machines.on("web-01", look) == "1\n/home/leaver/.ssh:\n\n/var/spool/cron/crontabs:\n0\n"
    )
    try await machines.rollBack("offboard")
    #expect(try machines.on("web-01", look) == "\(expiryDay)\n\(keys)0\n")
  }

  @Test(.timeLimit(.minutes(5)))
  func aReplicaTakesOverAndGivesBack() async throws {
    let machines = try #require(Machines.current)
    let look = "select pg_is_in_recovery(), (select count(*) from numbers)"
    try machines.sql("db-01", "create table numbers as select generate_series(1, 1000)")
    // Patroni keeps this file in each data directory that it manages.
    let marker = "/var/lib/postgresql/15/main/patroni.dynamic.json"
    try machines.on("db-02", "echo {} > \(marker)")
    let refused = try await machines.reprise("run", "switchover")
    #expect(refused.status == 1 && refused.text.contains("patronictl"), "\(refused.text)")
    #expect(try machines.sql("db-01", look) == "f|1000\n")
    try machines.on("db-02", "rm \(marker)")
    // With the old primary stopped and the new one not there yet.
    try await machines.runKilled("switchover", at: "▶ handover/lead on db-02")
    #expect(try machines.sql("db-02", look) == "f|1000\n")
    #expect(try machines.sql("db-01", look) == "t|1000\n")
    try machines.sql("db-02", "insert into numbers values (0)")
    try await machines.rollBack("switchover")
    #expect(try machines.sql("db-01", look) == "f|1001\n")
    #expect(await waitUntil(.seconds(20)) { (try? machines.sql("db-02", look)) == "t|1001\n" })
  }

  @Test(.timeLimit(.minutes(5)))
  func aMigrationIsUndoneFromItsBackup() async throws {
    let machines = try #require(Machines.current)
    try machines.sql("db-01", "create database app")
    try machines.sql("db-01", "create table people as select 'Ada' as name", in: "app")
    try machines.site.write("runbooks/migration.sql", "alter table people add born date;\n")
    try await machines.runKilled("migrate", at: "▶ migrate on db-01")
    #expect(try machines.sql("db-01", "select * from people", in: "app") == "Ada|\n")
    try await machines.rollBack("migrate")
    #expect(try machines.sql("db-01", "select * from people", in: "app") == "Ada\n")
    // The changed one is kept.
    let databases = "select count(*) from pg_database where datname ~ '^app-'"
    #expect(try machines.sql("db-01", databases) == "1\n")
  }

  @Test(.timeLimit(.minutes(5)))
  func triageWritesDownWhatIsWrong() async throws {
    let machines = try #require(Machines.current)
    let page = "\(machines.site.directory)/incident.md"
    try await machines.runKilled("triage", "--input", "page=\(page)", at: "▶ evidence")
    try machines.on("web-01", "echo backup.service >/run/failed-units")
    let failed = try await machines.reprise("run", "triage", ["--input", "page=\(page)"])
    #expect(failed.status == 1, "\(failed.text) \(failed.errorText)")
    let text = try String(contentsOfFile: page, encoding: .utf8)
    for words in [
      "found: backup.service", "on web-01 says why", "all is well with 1.0", "COMMAND",
    ] {
      #expect(text.contains(words), "\(words): \(text)")
    }
    try await machines.rollBack("triage")
  }
}

/// New machines for each test, so that what one leaves on them befalls no other.
private struct WithMachines: SuiteTrait, TestTrait, TestScoping {
  var isRecursive: Bool { true }

  func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? {
    test.isSuite || testCase != nil ? self : nil
  }

  func provideScope(
    for test: Test, testCase: Test.Case?, performing tests: @Sendable () async throws -> Void
  ) async throws {
    guard Machines.areKnown else { return try await tests() }
    if test.isSuite { return try await Machines.withDatabase(tests) }
    try await Machines.run("lb-01", "web-01", "web-02", "db-01", "db-02") { machines in
      Machines.current = machines
      defer { Machines.current = nil }
      try await tests()
    }
  }
}

/// The site of the examples: machines that `Fixtures/examples/machines` makes, an sshd for each, and a copy
/// of the examples in which only the inventory is another one.
private struct Machines {
  /// The tests run one after the other.
  nonisolated(unsafe) static var current: Machines?

  let site: Site
  let hosts: [NamedHost]
  private static let files = URL(filePath: Repository.endToEndTests)
  private static let script = "\(files.path)/Fixtures/examples/machines"

  static let areKnown =
    geteuid() == 0
    && (try? SpawnedProcess.shell("unshare --net --mount --pid --fork mount -t tmpfs none /mnt")
      .status) == 0

  /// Where the database lies with which all machines begin: to make one takes longer than all the rest.
  nonisolated(unsafe) private static var database = ""

  static func withDatabase(_ tests: () async throws -> Void) async throws {
    database = try LoopbackSSHD.makeDirectory()
    defer { try? FileManager.default.removeItem(atPath: database) }
    let made = try await SpawnedProcess.shell(
      "unshare --mount '\(script)' --database '\(database)'")
    guard made.status == 0 else { throw TestFailure("no database: \(made.text)") }
    try await tests()
  }

  static func run(
    _ names: String..., isolation: isolated (any Actor)? = #isolation,
    body: (Machines) async throws -> Void
  ) async throws {
    let addresses = names.indices.map { "127.0.1.\($0 + 1)" }
    // A session on a host goes on in its machine.
    let enter =
      #"exec nsenter --net --mount --pid --target "$(cat ~/machine)" -- sh -c "$SSH_ORIGINAL_COMMAND""#
    let configuration = addresses.map { "ListenAddress \($0)" } + ["ForceCommand \(enter)"]
    try await Site.run(hosts: names.count, configuration: configuration) { site in
      let hosts = zip(zip(names, addresses), site.servers).map {
        NamedHost(name: $0.0, address: $0.1, server: $1)
      }
      let log = "\(site.directory)/machines.log"
      let process = try SpawnedProcess(
        "/usr/bin/unshare",
        [
          "--net", "--pid", "--fork", "--kill-child", script, database, site.directory,
        ]
          + zip(names, addresses).map { "\($0)=\($1)" }, log: log)
      defer { process.end() }
      try site.shell("cp -R '\(files.path)/../../runbooks/examples/.' runbooks")
      for host in hosts {
        guard
          await waitUntil(
            .seconds(300),
            { FileManager.default.fileExists(atPath: "\(site.directory)/\(host.name)") })
        else {
          throw TestFailure("\(host.name) does not serve: \(try site.shell("cat '\(log)'"))")
        }
        try site.shell("cp \(host.name) '\(host.server.home)/machine'")
      }
      try site.write("runbooks/servers.tsv", NamedHost.inventory(hosts))
      try site.write("known_hosts", try hosts.map { try $0.knownHostsLine }.joined())
      try await body(Machines(site: site, hosts: hosts))
    }
  }

  func address(_ name: String) -> String { hosts.first { $0.name == name }?.address ?? "" }

  /// What a line of shell prints on a machine; throws where it fails.
  @discardableResult
  func on(_ host: String, _ line: String) throws -> String {
    try site.write("line", "set -eu\ncd /\n\(line)\n")
    return try site.shell(
      "nsenter --net --mount --pid --target \"$(cat \(host))\" -- sh \"$PWD/line\"")
  }

  func onWeb(_ line: String) throws -> [String] {
    try ["web-01", "web-02"].map { try on($0, line) }
  }

  @discardableResult
  func sql(_ host: String, _ query: String, in database: String = "postgres") throws -> String {
    try on(
      host, "runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 -d \(database) -c \"\(query)\"")
  }

  /// releases/2.0.tar.gz
  func makeRelease() throws {
    try site.write("runbooks/releases/health", "all is well with 2.0\n")
    try site.shell("cd runbooks/releases && tar -czf 2.0.tar.gz health")
  }

  /// What the web servers say that they serve.
  func versions() throws -> [String] {
    try ["web-01", "web-02"].map { host in
      let health = try on(host, "curl -fsS \(address(host))/health")
      return String(health.split(separator: " ").last?.dropLast() ?? "")
    }
  }

  func reprise(_ verb: String, _ name: String, _ arguments: [String] = []) async throws
    -> RepriseProcess.Result
  {
    try await site.start([verb, name, "--yes"] + arguments).wait(.seconds(120))
  }

  /// Runs a runbook, kills its engine as soon as it says `moment`, and resumes it.
  func runKilled(
    _ name: String, _ arguments: [String], at moment: String, meanwhile: () throws -> Void = {}
  ) async throws {
    let process = try site.start(["run", name, "--yes"] + arguments)
    await waitUntil(.seconds(60)) { process.outputSoFar.contains(moment) || !process.isRunning }
    process.kill()
    let killed = try await process.wait()
    #expect(killed.status == 128 + 9, "\(killed.text) \(killed.errorText)")
    try meanwhile()
    let resumed = try await reprise("resume", name)
    #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
  }

  func runKilled(
    _ name: String, _ arguments: String..., at moment: String, meanwhile: () throws -> Void = {}
  ) async throws {
    try await runKilled(name, arguments, at: moment, meanwhile: meanwhile)
  }

  func rollBack(_ name: String) async throws {
    let undone = try await reprise("rollback", name)
    #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
  }
}
