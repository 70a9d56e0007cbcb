import Foundation

@testable import Harness

/// Somebody at a desk who does what a page of the guide says, with hosts that `ssh web-1` and so on reach. The desk is
/// a machine of its own, made by `Fixtures/guide/machine`.
final class GuideReader {
  private static let fixtures = URL(filePath: Repository.endToEndTests)
    .appending(path: "Fixtures/guide").path
  private static let machine = fixtures + "/machine"

  private let hosts: [NamedHost]
  private let desk: Workplace
  private var terminals: [String: Terminal] = [:]
  /// Ids of runs and processes in the page, and what they are here.
  private var names: [String: String] = [:]

  /// Reads a page with the three hosts of the guide, which are made by the same script.
  static func read(_ pieces: [GuidePage.Piece], isolation: isolated (any Actor)? = #isolation)
    async throws
  {
    let command =
      #"ForceCommand exec \#(machine) "$(cat "$HOME/name")" "$HOME" "$SSH_ORIGINAL_COMMAND""#
    let options = LoopbackSSHD.Options(hostKeyTypes: ["ed25519"], configuration: [command])
    try await LoopbackSSHD.run(count: 3, options: options) { servers in
      let hosts = servers.enumerated().map { NamedHost(name: "web-\($0 + 1)", server: $1) }
      for host in hosts {
        try host.name.write(toFile: host.server.home + "/name", atomically: true, encoding: .utf8)
        let made = try await SpawnedProcess.shell(
          "'\(machine)' \(host.name) '\(host.server.home)' true")
        guard made.status == 0 else { throw TestFailure("\(host.name): \(made.text)") }
      }
      try await read(pieces, with: hosts)
    }
  }

  /// Reads a page with these hosts, and puts the runbooks that are there then into the usual form.
  static func read(
    _ pieces: [GuidePage.Piece], with hosts: [NamedHost],
    isolation: isolated (any Actor)? = #isolation
  ) async throws {
    let reader = try await GuideReader(hosts)
    for piece in pieces { try await reader.follow(piece) }
    try await reader.follow(.command("reprise format --check", terminal: "last", shown: []))
  }

  private init(_ hosts: [NamedHost]) async throws {
    self.hosts = hosts
    desk = try Workplace()
    var configuration = "Host *\n  User \(NSUserName())\n"
    for host in hosts {
      configuration += "Host \(host.name)\n  HostName \(host.address)\n  Port \(host.server.port)\n"
    }
    try desk.write("config", configuration)
    try desk.write("known_hosts", try hosts.map { try $0.knownHostsLine }.joined())
    try desk.write("servers.tsv", NamedHost.inventory(hosts))
    try await administer(
      """
      '\(Self.machine)' desk "$desk" 'mkdir -m 700 .ssh'; cd "$desk"
      install -o 1000 -m 600 config known_hosts home/ada/.ssh
      install -o 1000 -m 600 '\(hosts[0].server.identity)' home/ada/.ssh/id_ed25519
      """)
  }

  private func follow(_ piece: GuidePage.Piece) async throws {
    switch piece {
    case .file(let name, let text):
      try desk.write("file", text)
      // ssh takes the first value that it finds: what a page adds to ~/.ssh/config goes first.
      try await administer(
        """
        name='\(name)'; cd "$desk/home/ada"
        case $name in
          /*) for host in "$web_1" "$web_2" "$web_3"; do cp "$desk/file" "$host$name"; done ;;
          "~/"*) cat "${name#"~/"}" >>"$desk/file"; cat "$desk/file" >"${name#"~/"}" ;;
          *) if [ -d daily ]; then cd daily; else install -d -o 1000 ops; cd ops; fi
            # What somebody has copied is what the page says.
            if [ "${PWD##*/}" = daily ] && [ -e "$name" ]; then diff -B "$name" "$desk/file"; exit; fi
            install -d -o 1000 "$(dirname "$name")"
            install -o 1000 -m 644 "$desk/file" "$name" ;;
        esac
        """)
    case .event(let command): try await administer(command)
    case .command(let command, let terminal, let shown):
      try await type(command, at: terminal, shown)
    }
  }

  /// What root does on these machines.
  private func administer(_ command: String) async throws {
    let places = hosts.map { host in
      "\(host.name.replacing("-", with: "_"))='\(host.server.home)'; "
    }
    let done = try await SpawnedProcess.shell(
      "set -ea; desk='\(desk.directory)'; fixtures='\(Self.fixtures)'; \(places.joined())set +a; \(command)"
    )
    guard done.status == 0 else { throw TestFailure("\(command): \(done.text)") }
  }

  private func type(_ command: String, at place: String, _ shown: [String]) async throws {
    let terminal = try terminals[place] ?? Terminal(Self.machine, at: desk)
    terminals[place] = terminal
    guard await waitUntil(.seconds(120), { terminal.isReady }) else {
      throw TestFailure("no prompt for `\(command)`:\n\(terminal.lines.joined(separator: "\n"))")
    }
    let start = terminal.lines.count
    try terminal.type(names.reduce(command) { $0.replacing($1.key, with: $1.value) })

    var expected = shown[...]
    var isAnswered = false
    repeat {
      // What is typed after a question stands in the page behind it.
      let question = /(.*(?:\[y\/n\]|Enter: later|do nothing:)) +(\S+)/
      let end = expected.firstIndex { $0.wholeMatch(of: question) != nil }
      var part = Array(expected[..<(end.map { $0 + 1 } ?? expected.endIndex)])
      expected = expected.dropFirst(part.count)
      let answer = part.last?.wholeMatch(of: question)
      if let answer { part[part.count - 1] = String(answer.1) }
      // After an answer the question is gone from the screen.
      let text = ShownText((isAnswered ? ["…"] : []) + part, names)
      let goesOn = answer != nil || (part.count > 1 && part.last == "…")
      var found: [String: String]?
      await waitUntil(.seconds(120)) {
        let lines = terminal.lines.dropFirst(start)
        let isBack = lines.last == "$"
        if isBack || goesOn { found = text.names(in: isBack ? lines.dropLast() : lines) }
        return isBack || found != nil
      }
      guard let found else {
        let screen = terminal.lines.dropFirst(start).joined(separator: "\n")
        throw TestFailure(
          "$ \(command)\n\(screen)\n\nThe page shows:\n\(part.joined(separator: "\n"))")
      }
      names.merge(found) { $1 }
      if let answer { try terminal.type(String(answer.2)) }
      isAnswered = answer != nil
    } while !expected.isEmpty || isAnswered
  }
}

/// Lines of a page as a pattern for what a program prints.
private struct ShownText {
  private let expression: NSRegularExpression?
  private var unknown: [String] = []
  /// Ends a line on which the next word would not fit. Where a sentence wraps depends on the durations in it.
  private static let full = "\u{2028}"
  private static let end = "[\n\(full)]"

  /// Times, durations, fingerprints and the ids of runs and processes are other ones each time.
  init(_ lines: [String], _ names: [String: String]) {
    let changing =
      #/
      (?<time> \d{4}-\d\d-\d\d | \d+:\d\d (?: :\d\d)? )
      | (?<took> [0-9.]+ (?: ms | [smh] ) \b (?: \x20 \d\d [sm] \b )? )
      | (?<key> SHA256:\S+ )
      | (?<id> \b (?: \d{4,7} | (?=[a-z]*\d) (?=\d*[a-z]) [0-9a-hjkmnp-tv-z]{4} ) \b )
      | (?<any> … )
      | (?<gap> \x20+ )
      /#
    var pattern = ""
    for line in lines {
      guard line != "…" else {
        pattern += "(?:.*\(Self.end))*"
        continue
      }
      var rest = line[...]
      while let match = rest.firstMatch(of: changing) {
        pattern += NSRegularExpression.escapedPattern(for: String(rest[..<match.range.lowerBound]))
        rest = rest[match.range.upperBound...]
        if match.time != nil {
          pattern += "[-0-9:]+"
        } else if match.took != nil {
          pattern += "[0-9.]+(?:ms|[smh])(?: \\d\\d[sm])?"
        } else if match.key != nil {
          pattern += "SHA256:[^ ]+"
        } else if let id = match.id.map(String.init) {
          if let name = names[id] {
            pattern += name
          } else if unknown.contains(id) {
            pattern += "\\k<n\(id)>"
          } else {
            pattern += "(?<n\(id)>[0-9a-z]+)"
            unknown.append(id)
          }
        } else {
          pattern += match.any == nil ? "(?: +|\(Self.full))" : ".*"
        }
      }
      pattern += NSRegularExpression.escapedPattern(for: String(rest)) + Self.end
    }
    expression = try? NSRegularExpression(pattern: "^" + pattern + "$")
  }

  /// What the ids of the page are in `lines`; nil where these are not what the page shows.
  func names(in lines: ArraySlice<String>) -> [String: String]? {
    let lines = lines.filter { !$0.isEmpty }
    let text = zip(lines, lines.dropFirst() + [""]).map { line, next in
      let word = next.prefix { $0 != " " }
      let isFull = !word.isEmpty && line.count <= 80 && line.count + 1 + word.count > 80
      return line + (isFull ? Self.full : "\n")
    }.joined()
    let all = NSRange(text.startIndex..., in: text)
    guard let match = expression?.firstMatch(in: text, range: all), match.range == all else {
      return nil
    }
    return Dictionary(
      uniqueKeysWithValues: unknown.compactMap { id in
        Range(match.range(withName: "n" + id), in: text).map { (id, String(text[$0])) }
      })
  }
}

/// A shell at a terminal, and the lines that stand there now.
private final class Terminal {
  private let terminal: TypedTerminal
  private var looked = ContinuousClock.now
  private var sent = ""
  private var screen: [String] = []

  init(_ machine: String, at desk: Workplace) throws {
    let programs = URL(fileURLWithPath: RepriseProcess.binary).deletingLastPathComponent().path
    terminal = try TypedTerminal(
      """
      PROGRAMS='\(programs)' exec '\(machine)' desk '\(desk.directory)' \
      'cd ops 2>/dev/null || cd daily 2>/dev/null; PS1="$ " exec bash --norc --noediting -i'
      """, in: desk)
  }

  var isReady: Bool { lines.last == "$" }

  func type(_ line: String) throws { try terminal.type(line + "\r") }

  var lines: [String] {
    // Whoever waits for something asks all the time.
    guard looked.duration(to: .now) > .milliseconds(50) else { return screen }
    looked = .now
    let now = terminal.shown
    if now != sent { (sent, screen) = (now, Self.lines(after: now)) }
    return screen
  }

  /// Carries out what moves the cursor and erases, as far as reprise uses it.
  private static func lines(after text: String) -> [String] {
    var lines: [[Unicode.Scalar]] = [[]]
    var (row, column) = (0, 0)
    var rest = text.unicodeScalars[...]
    while let scalar = rest.popFirst() {
      switch scalar {
      case "\r": column = 0
      case "\n":
        row += 1
        if row == lines.count { lines.append([]) }
      case "\u{1B}":
        guard rest.popFirst() == "[" else { continue }
        let count = rest.prefix { !$0.properties.isAlphabetic }
        rest = rest.dropFirst(count.count)
        let order = rest.popFirst()
        if order == "A" { row = max(0, row - (Int(String(count)) ?? 1)) }
        if order == "K" || order == "J" { lines[row] = Array(lines[row].prefix(column)) }
        if order == "J" { lines.removeLast(lines.count - row - 1) }
      default:
        lines[row] += Array(repeating: " ", count: max(0, column + 1 - lines[row].count))
        lines[row][column] = scalar
        column += 1
      }
    }
    return lines.map { line in
      let end = line.lastIndex { $0 != " " }.map { $0 + 1 } ?? 0
      return String(String.UnicodeScalarView(line[..<end]))
    }
  }
}
