import Foundation
import Testing

@testable import Harness

/// Where the commands of a page run, and who decides that.
@Suite struct PagePlaceTests {
  private let place: Workplace

  init() throws { place = try Workplace() }

  /// Drafts the page, in which `TOUCH` is a block that creates `runbooks/made`. Returns what `new` says.
  @discardableResult private func draft(_ page: String) async throws -> String {
    try place.write("page.md", page.replacing("TOUCH", with: "\n```sh\ntouch made\n```\n"))
    let made = try await place.reprise("new", "r", "--from", "page.md", "--yes")
    try #require(made.status == 0, "\(made.errorText)")
    return made.errorText
  }

  private func exists(_ name: String) -> Bool {
    FileManager.default.fileExists(atPath: "\(place.directory)/runbooks/\(name)")
  }

  @Test(arguments: [
    ("On gandalf:TOUCH", "gandalf"), ("Mark it on the new primary:TOUCH", "new primary"),
    ("On your server, run:TOUCH", "your server"), ("## On the replicas\nTOUCH", "the replicas"),
    ("Log in to gandalf.\n\n## Mark\nTOUCH", "gandalf"), ("Host: gandalf\nTOUCH", "gandalf"),
    ("TOUCH\nThat must be done on the standby.", "the standby"),
    ("Use `ssh 127.0.0.9` first.\nTOUCH", "127.0.0.9"), ("Sur le serveur :TOUCH", "serveur"),
    ("~~~sh\n# inside the container\ntouch made\n~~~", "the container"),
    ("~~~sh\ntouch made # as deploy\n~~~", "as deploy"), ("As postgres:TOUCH", "As postgres"),
    ("Switch to the deploy user.\nTOUCH", "deploy user"), ("This needs root.\nTOUCH", "needs root"),
    ("Do this on gandalf.\nTOUCH", "gandalf"), ("Log into production.\nTOUCH", "production"),
    ("## Primary\nTOUCH", "Primary"), ("**db1:**TOUCH", "db1"),
    ("From `$APP_HOME`:TOUCH", "APP_HOME"),
    ("On\u{A0}the\u{A0}primary:TOUCH", "primary"),
    ("From /srv/cache:TOUCH", "/srv/cache"), ("Im Verzeichnis /srv/cache:TOUCH", "/srv/cache"),
    ("In the top directory of the checkout:TOUCH", "top directory"),
    ("All work is done in `/srv/app`.\n## A\n\n    uptime\n## B\nTOUCH", "/srv/app"),
    ("~~~\nada@127.0.0.9:~$ touch made\n~~~", "ada@127.0.0.9"),
    ("~~~sh\nssh <host>\ntouch made\n~~~", "not in the inventory"),
  ])
  func nothingRunsUntilTheAuthorHasChosen(_ page: String, _ words: String) async throws {
    let told = try await draft("```sh\ntouch first\n```\n\n" + page)
    #expect(told.contains("before it can run") && told.contains(words), "\(told)")
    let refused = try await place.reprise("run", "r", "--yes")
    #expect(refused.status == 1 && refused.text.contains("choose-place"), "\(refused.text)")
    #expect(!exists("first") && !exists("made"))

    _ = try await place.shell("sed -i '/step choose-place/,/}$/d' runbooks/r.runbook")
    let ran = try await place.reprise("run", "r", "--yes")
    #expect(exists("first") && exists("made"), "\(ran.text) \(ran.errorText)")
  }

  @Test func theRollbackWaitsForTheSameChoice() async throws {
    try await draft("## Do\nOn the primary:\n\n    touch a\n## Rollback\nTOUCH")
    let refused = try await place.reprise("run", "r-rollback", "--yes")
    #expect(refused.status == 1 && refused.text.contains("On the primary"), "\(refused.text)")
    #expect(!exists("made"))
  }

  @Test(arguments: [
    "Restart the server, as follows:TOUCH", "On your laptop:TOUCH",
    "Find the root cause in time:TOUCH",
    "Go to the work directory:\n~~~sh\ncd HERE\ntouch made\n~~~",
  ])
  func asksNothingWithoutADoubt(_ page: String) async throws {
    try await draft(page.replacing("HERE", with: place.directory + "/runbooks"))
    let ran = try await place.reprise("run", "r", "--yes")
    #expect(ran.status == 0 && exists("made"), "\(ran.text)")
  }

  @Test(arguments: [
    ("Restart the cache, which puts more load on your server:", true),
    ("On each node, run:", true), ("On your laptop:", false),
    ("On the server that holds the lock:", false), ("On h2:", false),
  ])
  func onlyWordsForAnyHostAreAnsweredByOn(_ sentence: String, _ runs: Bool) async throws {
    try await Site.run(hosts: 2) { site in
      let command = "echo ${SSH_CONNECTION:-} >> \(site.directory)/marks/"
      try site.write("page.md", "    \(command)a\n\n\(sentence)\n\n    \(command)b\n")
      try site.shell("\(RepriseProcess.binary) new r --from page.md --on h1 --yes")
      let ran = try await site.reprise("run", "r", "--yes")
      #expect(site.marks == (runs ? ["a", "b"] : []), "\(ran.text) \(ran.errorText)")
      for mark in site.marks {
        #expect(site.mark(mark)?.hasSuffix(" \(site.servers[0].port)\n") == true)
      }
    }
  }

  @Test(arguments: [
    ("On h1:\n\n    ssh h1\nTOUCH", true), ("On h2:\n\n    ssh h1\nTOUCH", false),
    ("On h2:\n\n    root@h1:~# uptime", false), ("    ssh h1\n\nOn each node, run:TOUCH", false),
    ("    ssh h1\n\nRepeat on the servers:TOUCH", false),
    ("    ssh h1\n\nBack on your own computer:TOUCH", false),
    ("All commands run on the primary.\n\n    ssh h1\n    exit\nTOUCH", false),
    ("As postgres:\n\n    su - postgres\nTOUCH", true),
    ("As postgres:\n\n    sudo -i\nTOUCH", false),
    ("In /srv/app:\n\n    cd /srv/app\nTOUCH", true), ("In /srv/app:\n\n    cd /tmp\nTOUCH", false),
  ])
  func aCommandSettlesOnlyTheWordsThatItCarriesOut(_ page: String, _ isSettled: Bool) async throws {
    try place.write("runbooks/hosts.tsv", "name\taddress\nh1\t127.0.0.8\nh2\t127.0.0.9\n")
    try place.write("runbooks/site.runbook", #"inventory "hosts.tsv""#)
    #expect(try await draft(page).contains("before it can run") != isSettled)
  }

  @Test(arguments: ["bin/stamp", "stamp"])
  func aProgramWithoutArgumentsKeepsItsDirectory(_ program: String) async throws {
    try place.write("runbooks/app/bin/stamp", "#!/bin/sh\ntouch made\n")
    try await draft("~~~console\n$ chmod +x app/bin/stamp\n$ cd app\n$ \(program)\n~~~")
    let ran = try await place.shell("PATH=$PWD/runbooks/app/bin:$PATH \"$reprise\" run r")
    #expect(exists("app/made") && !exists("made"), "\(ran.text)")
  }

  @Test(arguments: [
    ("It works best from inside /srv/cache:\n\n`find . -delete`", "from inside /srv/cache"),
    ("Dort, wo die Bilder liegen:\n\n`find . -delete`", "wo die Bilder liegen"),
    ("## In /srv/cache\nIt is slow.\n~~~sql\nselect 1;\n~~~", "In /srv/cache"),
    ("Beside the pictures:\n~~~sh\nvi list\n~~~", "Beside the pictures"),
    ("~~~sh\n# beside the pictures\nvi list\n~~~", "beside the pictures"),
    ("~~~sh\ncd /tmp\nuptime\nvi list\n~~~", "cd /tmp"),
    ("~~~sh\ncd /tmp\nuptime\n~~~\n1. Delete the old files.", "cd /tmp"),
    ("~~~sh\ncd \"$(dirname /tmp/a)\"\n~~~\n~~~sh\nuptime\nrm list\n~~~", "dirname /tmp/a"),
  ])
  func aManualStepShowsItsDirectoryAndThePagesWords(_ page: String, _ words: String) async throws {
    try await draft(page)
    let asked = try await place.reprise("run", "r")
    let question = asked.text.components(separatedBy: "uptime").last ?? ""
    #expect(asked.status == 75 && question.contains(words), "\(asked.text)")
  }

  @Test func aManualStepOfAHistoryShowsItsDirectory() async throws {
    try place.write("typed", "cd /srv/cache\nvi list\n")
    try await place.reprise("new", "r", "--from", "typed", "--yes")
    let asked = try await place.reprise("run", "r")
    #expect(asked.status == 75 && asked.text.contains("cd /srv/cache"), "\(asked.text)")
  }

  @Test(arguments: [
    "1. Run ~`touch made`~.", "1. ~Run `touch made`~", "~Mark it:~TOUCH", "~~Mark it:~~TOUCH",
    "## ~~Mark it~~\nTOUCH", "~~Do these:~~\n\n1. Run `touch made`.",
    "<del>\n\nMark it.\n\nNow:TOUCH\n</del>",
    "1. <span style=\"text-decoration: line-through;\">Run `touch made`.</span>",
  ])
  func whatIsStruckOutDoesNotRun(_ page: String) async throws {
    try await draft("It takes ~5 to ~10 minutes:\n\n    touch first\n\n" + page)
    let ran = try await place.reprise("run", "r", "--yes")
    #expect(ran.status == 0 && exists("first") && !exists("made"), "\(ran.text)")
  }
}
